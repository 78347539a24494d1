package io.raftkv.resp;

/** A value does not have the expected type. If the value is an error reply, the message is its text. */
public final class RespTypeException extends IllegalArgumentException {
    private static final long serialVersionUID = 1L;

    RespTypeException(String expected, RespValue actual) {
        super(
                actual instanceof RespValue.Error error
                        ? error.message()
                        : "expected " + expected + ", got " + brief(actual.toString()));
    }

    private static String brief(String text) {
        return text.length() <= 200 ? text : text.substring(0, 200) + "...";
    }
}

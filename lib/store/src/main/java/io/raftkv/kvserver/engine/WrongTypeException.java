package io.raftkv.kvserver.engine;

/** A command was used on a value of another type. */
public final class WrongTypeException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** Has no stack trace, because it is a reply and not a defect. */
    @SuppressWarnings("StaticAssignmentOfThrowable") // The exception has no stack trace that could mislead.
    public static final WrongTypeException INSTANCE = new WrongTypeException();

    private WrongTypeException() {
        super("the value has another type", null, false, false);
    }
}

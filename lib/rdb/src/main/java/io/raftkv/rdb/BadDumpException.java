package io.raftkv.rdb;

/** A payload that DUMP did not create, or whose value RaftKV does not support. */
public final class BadDumpException extends Exception {
    private static final long serialVersionUID = 1L;

    private boolean isTooLarge;

    /** @param message the text of the error reply */
    BadDumpException(String message) {
        super(message, null, false, false); // A reply, not a defect: no stack trace.
    }

    static BadDumpException tooLarge(long maxBytes) {
        BadDumpException e =
                new BadDumpException("ERR the value in this payload would take more than " + maxBytes + " bytes");
        e.isTooLarge = true;
        return e;
    }

    /** Returns whether the payload may be sound, and only needs more memory than allowed. */
    public boolean isTooLarge() {
        return isTooLarge;
    }

    static BadDumpException format() {
        return new BadDumpException("ERR Bad data format");
    }

    static BadDumpException footer() {
        return new BadDumpException("ERR DUMP payload version or checksum are wrong");
    }
}

package io.raftkv.service;

/** A call of a service has failed. {@link #mayHaveHappened} says whether a command must be taken as executed. */
public final class ServiceException extends RuntimeException {
    /** No reply has arrived in time. The message has the last obstacle. */
    public static final String TIMEOUT = "TIMEOUT";
    /** The request is malformed, too large or not allowed. Another attempt fails too. */
    public static final String REFUSED = "ERR";
    /** The query has thrown an exception, or the reply could not be encoded, kept or decoded. A command was executed once. */
    public static final String NO_RESULT = "NORESULT";
    /** The session of the client has expired while the outcome of the command was open. */
    public static final String NO_SESSION = "NOSESSION";
    /** The client has too many open calls, or too many callbacks that have not returned. */
    public static final String BUSY = "BUSY";
    /** The client was closed. */
    public static final String CLOSED = "CLOSED";
    /** The calling thread was interrupted. */
    public static final String INTERRUPTED = "INTERRUPTED";

    private static final long serialVersionUID = 1L;

    private final String code;
    private final boolean mayHaveHappened;

    ServiceException(String code, String text, boolean mayHaveHappened) {
        super(text);
        this.code = code;
        this.mayHaveHappened = mayHaveHappened;
    }

    static ServiceException refusal(String why) {
        return new ServiceException(REFUSED, why, false);
    }

    /** Returns one of the constants of this class. */
    public String code() {
        return code;
    }

    /** Returns whether the command was executed once, or may still be. If not, it is safe to submit the command again. */
    public boolean mayHaveHappened() {
        return mayHaveHappened;
    }
}

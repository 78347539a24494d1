package io.raftkv.kvserver.engine;

/** Ends a write that has reached a limit which Redis does not have. The write then changes nothing. Scripts cannot catch it. */
@SuppressWarnings("StaticAssignmentOfThrowable") // Without a stack trace, and compared by identity.
public final class LimitException extends RuntimeException {
    /** The write takes more steps than its {@link Meter} allows. */
    public static final LimitException STEPS = new LimitException("ERR too many steps");

    /** The write needs more memory than its {@link Meter} allows. */
    public static final LimitException BYTES = new LimitException("OOM too many bytes");

    /** The sessions have no room for the result of the write, or may have none. Its sender repeats it later. */
    public static final LimitException RESULT = new LimitException("BUSY no room for the result");

    /** A try has met something that only the log may do, see {@link PageEngine#forTry}. */
    public static final LimitException CHANGE = new LimitException("ERR the write needs the log");

    private static final long serialVersionUID = 1L;

    /** @param error the reply to the write */
    public LimitException(String error) {
        super(error, null, false, false);
    }
}

package io.raftkv.kvclient;

/**
 * A call failed. {@link #code()} returns the reason, and {@link #mayHaveHappened()} whether a write may have been executed.
 *
 * <p>Threads: immutable.
 */
public final class KvException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** The servers do not accept the password of this client, or one side does not accept the certificate of the other. */
    public static final String NO_ACCESS = "NOACCESS";

    /** No coordinator and no KV server accepts a connection. */
    public static final String UNREACHABLE = "UNREACHABLE";
    /** The deadline passed without a reply. */
    public static final String TIMEOUT = "TIMEOUT";
    /**
     * The connection broke after the command was sent, and {@link KvClientConfig#writes} does not allow a retry. A write across hash slots and a
     * transaction never allow one.
     */
    public static final String CONNECTION_LOST = "CONNECTIONLOST";
    /**
     * A write was sent, its reply was lost, and its session had expired when the write was repeated. It was executed once or not at
     * all.
     */
    public static final String SESSION_EXPIRED = "SESSIONEXPIRED";
    /** The write was executed once. Its reply was lost, and the shard no longer had the reply when the write was repeated. */
    public static final String REPLY_DROPPED = "REPLYDROPPED";
    /** The command was not sent, because it needs a connection of its own, or does not fit a transaction. The message says what to use instead. */
    public static final String REFUSED = "REFUSED";
    /** A transaction was not executed, because the keys that it had read changed in each run until the deadline. */
    public static final String CONFLICT = "CONFLICT";
    /** The reply has a type that the command never returns. */
    public static final String UNEXPECTED_REPLY = "UNEXPECTEDREPLY";
    /** Too many calls are open in this client, or too many callbacks block. Wait for some of them, or raise {@link KvClientConfig#maxInFlight}. */
    public static final String BUSY = "BUSY";
    /** The client was closed. */
    public static final String CLOSED = "CLOSED";
    /** The calling thread was interrupted. */
    public static final String INTERRUPTED = "INTERRUPTED";

    private final String code;
    private final boolean mayHaveHappened;

    KvException(String code, String message, boolean mayHaveHappened) {
        super(message);
        this.code = code;
        this.mayHaveHappened = mayHaveHappened;
    }

    /** Creates a copy whose stack trace also shows the calling thread. */
    KvException(KvException original) {
        super(original.getMessage(), original);
        this.code = original.code;
        this.mayHaveHappened = original.mayHaveHappened;
    }

    /** Returns a constant of this class, or the first word of the server's error reply, such as {@code WRONGTYPE}. */
    public String code() {
        return code;
    }

    /**
     * Returns whether a write may have been executed, or may still be. If false, the command has no effect and never will, so the
     * caller may repeat it.
     */
    public boolean mayHaveHappened() {
        return mayHaveHappened;
    }
}

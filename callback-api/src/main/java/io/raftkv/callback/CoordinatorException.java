package io.raftkv.callback;

import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import org.jspecify.annotations.Nullable;

/**
 * A request to the coordinator failed. {@link #code()} returns the reason, and {@link #mayHaveHappened()} whether the request may
 * have been executed.
 *
 * <p>Threads: immutable.
 */
public final class CoordinatorException extends RuntimeException {
    /** The coordinator does not accept the password of this client, or one side does not accept the certificate of the other. */
    public static final String NO_ACCESS = "NOACCESS";

    /** No node of the coordinator accepted a connection within a second, or before the deadline. Nothing was sent. */
    public static final String UNREACHABLE = "UNREACHABLE";
    /** The deadline passed without a reply. */
    public static final String TIMEOUT = "TIMEOUT";
    /** The client was closed before the reply arrived. */
    public static final String CLOSED = "CLOSED";
    /** A lock was closed, or is no longer certain to be held. */
    public static final String LOST = "LOST";
    /** The waiting thread was interrupted. */
    public static final String INTERRUPTED = "INTERRUPTED";
    /** The coordinator had no leader until the deadline, for example because a majority of its nodes is missing. */
    public static final String NO_LEADER = "NOLEADER";
    /** Too many requests are open, in this client or at the coordinator. */
    public static final String BUSY = "BUSY";
    /** The node is new, and has not received the users of the cluster. */
    public static final String LOADING = "LOADING";
    /** The session has ended. Connect a new client. */
    public static final String SESSION_EXPIRED = "SESSIONEXPIRED";
    /** The slot belongs to a newer leader, or the writer does not lead in the given epoch, or does not hold the given token. */
    public static final String FENCED = "FENCED";
    /** The slot does not have the version that the write demands. */
    public static final String CHANGED = "CHANGED";
    /** Servers or nodes that the request needs have not registered yet. */
    public static final String NOT_READY = "NOTREADY";
    /** The address belongs to another server id. */
    public static final String ADDRESS_BOUND = "ADDRESSBOUND";
    /** The coordinator does not allow this change at present. */
    public static final String REFUSED = "REFUSED";
    /** The shard map has no such group. */
    public static final String NO_SUCH_GROUP = "NOSUCHGROUP";

    private static final long serialVersionUID = 1L;

    private final String code;
    private final String text;
    private final boolean mayHaveHappened;

    /**
     * @param code a constant of this class, or the first word of the coordinator's error reply
     * @param text what happened and what to do
     * @param mayHaveHappened whether the request may have been executed, or may still be
     */
    public CoordinatorException(String code, String text, boolean mayHaveHappened) {
        super(code + " " + text);
        this.code = code;
        this.text = text;
        this.mayHaveHappened = mayHaveHappened;
    }

    /** Creates an exception from an error reply. The request was not executed. */
    static CoordinatorException of(RespValue.Error error) {
        String text = error.message().substring(error.code().length()).strip();
        if (text.startsWith("unknown command")) {
            // In most cases the address is that of a KV server.
            text += "; is this the address of a coordinator of this release?";
        }
        return new CoordinatorException(error.code(), text, false);
    }

    /** Returns whether a future has failed with this code. */
    static boolean has(@Nullable Throwable failure, String code) {
        return failure != null && RespClient.causeOf(failure) instanceof CoordinatorException known && known.is(code);
    }

    /** Returns a copy with the stack trace of the calling thread. */
    CoordinatorException here() {
        return new CoordinatorException(code, text, mayHaveHappened);
    }

    /** Returns a constant of this class, or another first word of an error reply, such as {@code ERR}. */
    public String code() {
        return code;
    }

    /** Returns whether this exception has the given code. */
    public boolean is(String wanted) {
        return code.equals(wanted);
    }

    /**
     * Returns whether the request may have been executed, or may still be. If false, the request has no effect and never will.
     */
    public boolean mayHaveHappened() {
        return mayHaveHappened;
    }
}

package io.raftkv.raft;

import org.jspecify.annotations.Nullable;

/**
 * States why a proposal or a read failed, and whether the command may still be applied.
 *
 * <ul>
 *   <li>{@link NotLeader}, {@link Busy}, {@link ChangeRefused}, {@link SessionExpired}, {@link QueryFailed} and {@link Stopped}: the
 *       command was not applied and never will be. Repeating it is safe.
 *   <li>{@link OutcomeUnknown}: the command may have been applied, or may be applied later.
 * </ul>
 */
@SuppressWarnings("serial") // Exceptions are not stored.
public abstract sealed class RaftException extends Exception {
    RaftException(String message) {
        // No stack trace: these exceptions are normal replies, created on the hot path.
        super(message, null, false, false);
    }

    RaftException(String message, Throwable cause) {
        super(message, cause, false, false);
    }

    /** This replica does not lead. Nothing was appended. Send the request to {@link #leader()}. */
    public static final class NotLeader extends RaftException {
        private final @Nullable ReplicaId leader;

        /** @param leader null if it is unknown */
        public NotLeader(@Nullable ReplicaId leader) {
            super(leader == null ? "no leader is known; retry in a moment" : "not the leader; ask " + leader);
            this.leader = leader;
        }

        /** Returns the leader, or null if it is unknown. */
        public @Nullable ReplicaId leader() {
            return leader;
        }
    }

    /** A queue or buffer is full. Nothing was appended. Retry after {@link #retryAfterMs()}. */
    public static sealed class Busy extends RaftException {
        private final int retryAfterMs;

        /**
         * @param what states what is full
         * @param retryAfterMs 0 if another attempt may be made at once
         */
        public Busy(String what, int retryAfterMs) {
            super(retryAfterMs == 0 ? what : what + "; retry in " + retryAfterMs + " ms");
            this.retryAfterMs = retryAfterMs;
        }

        private Busy(int retryAfterMs, String wholeText) {
            super(wholeText);
            this.retryAfterMs = retryAfterMs;
        }

        /** Returns the recommended pause before the next attempt, in milliseconds. */
        public int retryAfterMs() {
            return retryAfterMs;
        }
    }

    /** The leader is transferring its leadership, which takes a moment. Nothing was appended. Retry on this or another replica. */
    public static final class TransferInProgress extends Busy {
        public TransferInProgress(long groupId) {
            super("group " + groupId + " is transferring its leadership", 50);
        }
    }

    /**
     * {@link StateMachine#canApply} is false on the leader. Nothing was appended. Another attempt can succeed only after an upgrade
     * of the group.
     */
    public static final class CannotApply extends Busy {
        public CannotApply(String why) {
            super(1000, why);
        }
    }

    /** The command was appended, but leadership was lost before its result was known. Retry only commands that may run twice. */
    public static final class OutcomeUnknown extends RaftException {
        public OutcomeUnknown(String why) {
            super("the outcome is unknown: " + why);
        }
    }

    /** A membership change was refused, or undone before it affected any majority. The voters are unchanged. */
    public static final class ChangeRefused extends RaftException {
        public ChangeRefused(String why) {
            super(why);
        }
    }

    /** The session of the command has expired. No attempt to execute the command succeeded. Open another session. */
    public static final class SessionExpired extends RaftException {
        public SessionExpired(String why) {
            super(why);
        }
    }

    /** The query of a read threw {@link #getCause()}. The group is not affected. The same query will most likely fail again. */
    public static final class QueryFailed extends RaftException {
        /** @param cause the exception that the query threw */
        public QueryFailed(Throwable cause) {
            super("the query threw " + cause, cause);
        }
    }

    /** The group is closed on this server, or its replica failed, or the server has stopped. Nothing was appended. */
    public static final class Stopped extends RaftException {
        public Stopped(String why) {
            super(why);
        }
    }
}

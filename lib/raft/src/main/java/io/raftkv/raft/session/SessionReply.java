package io.raftkv.raft.session;

import org.jspecify.annotations.Nullable;

/**
 * The result of a session command, see {@link SessionMachine}.
 *
 * @param session id of the new session for {@link Status#REGISTERED}, otherwise 0
 * @param result result of the command for {@link Status#EXECUTED} and {@link Status#REPEATED}; number of expired
 *     sessions (an Integer) for {@link Status#SESSIONS_EXPIRED}; the mistake of the codec (a String) or null for {@link
 *     Status#RESULT_DROPPED}; otherwise null
 */
public record SessionReply(
        Status status, long session, @Nullable Object result) {
    /** Whether the command was executed. */
    public enum Status {
        /** The session was created. */
        REGISTERED,
        /** The command was executed now, for the first and only time. */
        EXECUTED,
        /** The command was executed earlier. The reply contains its first result. */
        REPEATED,
        /** The command was executed once. Its result was dropped for lack of memory, or because the codec has failed. */
        RESULT_DROPPED,
        /** The acknowledged results were removed. */
        ACKNOWLEDGED,
        /** The session does not exist any more. */
        CLOSED,
        /** Idle sessions were removed. */
        SESSIONS_EXPIRED,

        /** Not registered, because the group has the highest permitted number of sessions. */
        TOO_MANY_SESSIONS,
        /**
         * Not executed now, because the session does not exist. It is unknown whether the command was executed earlier.
         */
        NO_SESSION,
        /**
         * Not executed now. The client has acknowledged the result, so this is a late copy whose reply is not needed.
         */
        ALREADY_ACKED,
        /**
         * Not executed, because the session has too many unacknowledged results. Acknowledge them and repeat the
         * command.
         */
        WINDOW_FULL,
        /**
         * Not executed, because all sessions together have too many unacknowledged results. The first unacknowledged
         * command of a session is always executed, except with {@link BoundedResults}.
         */
        GROUP_FULL,
        /** Not executed, because the command is malformed or belongs to a later release. */
        MALFORMED
    }

    static final SessionReply RESULT_DROPPED = new SessionReply(Status.RESULT_DROPPED, 0, null);
    static final SessionReply ACKNOWLEDGED = new SessionReply(Status.ACKNOWLEDGED, 0, null);
    static final SessionReply CLOSED = new SessionReply(Status.CLOSED, 0, null);
    static final SessionReply TOO_MANY_SESSIONS = new SessionReply(Status.TOO_MANY_SESSIONS, 0, null);
    static final SessionReply NO_SESSION = new SessionReply(Status.NO_SESSION, 0, null);
    static final SessionReply ALREADY_ACKED = new SessionReply(Status.ALREADY_ACKED, 0, null);
    static final SessionReply WINDOW_FULL = new SessionReply(Status.WINDOW_FULL, 0, null);
    static final SessionReply GROUP_FULL = new SessionReply(Status.GROUP_FULL, 0, null);
    static final SessionReply MALFORMED = new SessionReply(Status.MALFORMED, 0, null);
}

package io.raftkv.raft.session;

/**
 * Limits for the sessions of a group. They are part of the log, because replicas with different settings would execute
 * commands differently. Each registration of a session sets the limits for the whole group.
 *
 * @param maxSessions further registrations are refused; default 100,000. A living session is never removed for a new
 *     one
 * @param maxResults highest distance between the number of a command and the first unacknowledged one; default 1,024
 * @param maxResultBytes bytes of unacknowledged results of one session; default 64 KiB. Above it, only the first
 *     unacknowledged command of the session is executed, so that the client can continue
 * @param maxTotalBytes bytes of unacknowledged results of all sessions; default 64 MiB. Above it, large results are
 *     dropped, beginning with the session that has been idle longest. If that is not enough, only the first
 *     unacknowledged command of each session is executed. {@link BoundedResults} has another rule
 */
public record SessionLimits(int maxSessions, int maxResults, int maxResultBytes, long maxTotalBytes) {
    /** Generous for clients that pipeline, and small enough for a server with a small heap. */
    public static final SessionLimits DEFAULT = new SessionLimits(100_000, 1024, 64 << 10, 64 << 20);

    /** Highest value of {@link #maxResults}. Limits the memory of a session whose client sends arbitrary numbers. */
    static final int MAX_RESULTS = 1 << 16;

    public SessionLimits {
        if (maxSessions < 1 || maxResults < 1 || maxResults > MAX_RESULTS || maxResultBytes < 1 || maxTotalBytes < 1) {
            throw new IllegalArgumentException("session limits must be at least 1, and maxResults at most "
                    + MAX_RESULTS + ": " + maxSessions + " sessions, " + maxResults + " results, " + maxResultBytes
                    + " bytes of " + maxTotalBytes);
        }
    }
}

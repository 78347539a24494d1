package io.raftkv.raft.session;

/**
 * Settings of a {@link RaftSession}.
 *
 * @param window highest number of commands in progress; default 128, at most {@link SessionLimits#maxResults}. Further
 *     commands fail with Busy
 * @param timeoutMs milliseconds for one command, including all attempts; default 10,000. Longer than an election, and
 *     much shorter than the time to live of a session
 * @param maxCommandBytes largest command; default 8 MiB. Must be less than {@code RaftOptions.maxCommandBytes}
 */
public record SessionOptions(int window, int timeoutMs, int maxCommandBytes) {
    public static final SessionOptions DEFAULT = new SessionOptions(128, 10_000, 8 << 20);

    public SessionOptions {
        if (window < 1 || window > SessionLimits.MAX_RESULTS || timeoutMs < 1 || maxCommandBytes < 0) {
            throw new IllegalArgumentException("window " + window + ", need 1 to " + SessionLimits.MAX_RESULTS
                    + "; time-out " + timeoutMs + " ms, need at least 1; command bytes " + maxCommandBytes
                    + ", need at least 0");
        }
    }

    /** @deprecated call {@link #timeoutMs} */
    @Deprecated
    @SuppressWarnings("InlineMeSuggester")
    public int patienceMs() {
        return timeoutMs;
    }
}

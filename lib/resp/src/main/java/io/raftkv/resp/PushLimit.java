package io.raftkv.resp;

import java.util.concurrent.TimeUnit;

/**
 * Decides when a client that does not read its push messages is disconnected: at once above the limit, or when it was above a quarter of the
 * limit for a minute. The default is that of Redis, {@code client-output-buffer-limit pubsub 32mb 8mb 60}.
 *
 * <p>Threads: the connection's loop.
 */
final class PushLimit {
    private static final int SOFT_PART = 4;
    private static final long SOFT_NANOS = TimeUnit.SECONDS.toNanos(60);

    private final long maxBytes;
    private boolean isAbove;
    /** When the unread bytes rose above the lower limit; valid if {@link #isAbove}. */
    private long aboveSinceNanos;

    PushLimit(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /** Returns whether the connection must be closed, given the bytes that the client has not read. */
    boolean isExceeded(long unreadBytes, long nowNanos) {
        if (unreadBytes <= maxBytes / SOFT_PART) {
            isAbove = false;
            return false;
        }
        if (!isAbove) {
            isAbove = true;
            aboveSinceNanos = nowNanos;
        }
        return unreadBytes > maxBytes || nowNanos - aboveSinceNanos > SOFT_NANOS;
    }
}

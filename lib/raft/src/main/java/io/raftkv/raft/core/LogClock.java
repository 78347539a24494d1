package io.raftkv.raft.core;

import java.util.concurrent.TimeUnit;

/**
 * Computes log time, which a leader writes into its entries. Log time never goes back. It follows the wall clock of the
 * leader within two limits, measured with the monotonic clock since the leader took over:
 *
 * <pre>9/10 of the elapsed time  &lt;=  elapsed log time  &lt;=  the elapsed time + an allowance</pre>
 *
 * <p>The upper limit prevents all sessions from expiring at once when a wall clock jumps forward, or a new
 * leader's clock is ahead. Time without a leader does not count, apart from the allowance, which covers an election. So
 * after a long time without a leader, log time stays behind the wall clocks. Cluster time gives the date.
 *
 * <p>Because of the lower limit, log time continues slightly slower than real time when it is ahead: after a wall clock
 * jumped back, or after a first leader whose clock was a year ahead. If log time stood still, nothing would expire for
 * a year.
 *
 * <p>Threads: the group's loop.
 */
final class LogClock {
    private final long allowanceMs;
    private long beganNanos;
    private long beganTimeMs;
    /** The log time when it last followed the wall clock, or when the leader took over. */
    private long followedTimeMs;

    private long followedNanos;

    /**
     * @param nowNanos when the leader takes over
     * @param lastTimeMs of the last entry of its log
     */
    LogClock(long allowanceMs, long nowNanos, long lastTimeMs) {
        this.allowanceMs = allowanceMs;
        begin(nowNanos, lastTimeMs);
    }

    private void begin(long nowNanos, long timeMs) {
        beganNanos = nowNanos;
        beganTimeMs = timeMs;
        followed(nowNanos, timeMs);
    }

    private void followed(long nowNanos, long timeMs) {
        followedNanos = nowNanos;
        followedTimeMs = timeMs;
    }

    /**
     * Returns the time of the next entry.
     *
     * @param lastTimeMs of the entry before it
     */
    long stamp(long nowNanos, long lastTimeMs, long wallClockMs) {
        if (lastTimeMs == 0) {
            // Log time must begin somewhere, and nothing can expire yet.
            begin(nowNanos, Math.max(0, wallClockMs));
            return beganTimeMs;
        }
        long earliest = followedTimeMs + TimeUnit.NANOSECONDS.toMillis(nowNanos - followedNanos) * 9 / 10;
        if (wallClockMs < earliest) {
            return Math.max(lastTimeMs, earliest);
        }
        long latest = beganTimeMs + TimeUnit.NANOSECONDS.toMillis(nowNanos - beganNanos) + allowanceMs;
        followed(nowNanos, Math.max(lastTimeMs, Math.min(wallClockMs, latest)));
        return followedTimeMs;
    }
}

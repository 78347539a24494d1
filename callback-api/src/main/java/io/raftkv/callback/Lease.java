package io.raftkv.callback;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * The time for which a session is certain to exist. The coordinator keeps a session for a full time-out from each heartbeat that it
 * confirms. The lease counts from the earlier moment at which that heartbeat was sent, and leaves a margin.
 *
 * <p>Threads: any. The clock is read under the lock, so each lapse that a caller sees is also counted.
 */
final class Lease {
    /** The rest of the time-out is for listeners to stop their work, and for clocks that run at different rates. */
    private static final double SHARE_OF_TIMEOUT = 0.8;

    private final LongSupplier clock;
    private final long lengthNanos;
    private long confirmedNanos;
    private long period = 1;
    private boolean hasEnded;

    /** Must be created before the request that opens the session is sent. */
    Lease(LongSupplier clock, int timeoutMs) {
        this.clock = clock;
        lengthNanos = (long) (SHARE_OF_TIMEOUT * TimeUnit.MILLISECONDS.toNanos(timeoutMs));
        confirmedNanos = clock.getAsLong();
    }

    /** The coordinator has confirmed a heartbeat that was sent at this time. */
    synchronized void confirm(long sentNanos) {
        if (sentNanos - confirmedNanos > 0) {
            period += remainingNanos() == 0 ? 1 : 0;
            confirmedNanos = sentNanos;
        }
    }

    synchronized void end() {
        hasEnded = true;
    }

    /** Returns the time since the last confirmed heartbeat was sent. */
    synchronized long ageNanos() {
        return clock.getAsLong() - confirmedNanos;
    }

    synchronized long remainingNanos() {
        return hasEnded ? 0 : Math.max(0, lengthNanos - ageNanos());
    }

    /** Returns 0 while this lease has lapsed. Otherwise a number that is new after each lapse. */
    synchronized long period() {
        return remainingNanos() == 0 ? 0 : period;
    }
}

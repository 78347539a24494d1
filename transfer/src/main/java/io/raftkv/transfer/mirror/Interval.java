package io.raftkv.transfer.mirror;

import java.time.Duration;

/**
 * Is due at once, and then after each period.
 *
 * <p>Threads: one.
 */
final class Interval {
    private final Duration period;
    private long dueNanos = System.nanoTime();

    Interval(Duration period) {
        this.period = period;
    }

    /** Returns whether the time has come. The next period then begins. */
    boolean hasPassed() {
        boolean isDue = System.nanoTime() - dueNanos >= 0;
        if (isDue) {
            restart();
        }
        return isDue;
    }

    void restart() {
        dueNanos = System.nanoTime() + period.toNanos();
    }
}

package io.raftkv.raft.snapshot;

import io.raftkv.raft.DurationHistogram;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Finds the rate at which a server can transfer the data of moves without slowing down requests.
 *
 * <ul>
 *   <li>Each second, the transfers pause for {@value #STEP_MS} ms. So the server knows how long requests wait without them.
 *   <li>At the end of every other step of {@value #STEP_MS} ms, it compares that with the requests of the step.
 *   <li>If they waited as long, the rate grows by a quarter. If they waited longer, the rate falls to a half.
 * </ul>
 *
 * So nothing must be set for the disk, the network or the load. A wrong result by chance does little harm: the rate grows on
 * average if fewer than one in four steps seem slow.
 *
 * <p>Threads: one at a time, see {@link Throttle}.
 */
final class TransferRate {
    static final int STEP_MS = 100;
    private static final long STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(STEP_MS);
    private static final int STEPS_PER_PAUSE = 10;
    /** The first pause is early, because the rate does not grow before it. Small transfers end without a pause. */
    private static final int FIRST_STEP = STEPS_PER_PAUSE - 2;
    /** After this time without transfers, the load may have changed. */
    private static final long FORGET_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * The first rate, and the lowest one. A busy shard may move because it is busy, and the log that the new replica needs
     * grows until the transfer ends. A quarter of a 1 Gbit/s link.
     */
    static final long MIN_BYTES_PER_SECOND = 32 << 20;

    private static final double GROWTH = 1.25;
    private static final double FALL = 0.5;

    /** How long one kind of request waits, with and without transfers. */
    private static final class Wait {
        private static final double TOLERATED_RATIO = 1.5;
        /** A shorter delay is tolerated in any case. */
        private static final double TOLERATED_SECONDS = 0.0005;
        /** The mean of fewer requests says little, so it is compared only after further steps. */
        private static final int ENOUGH = 20;

        private final DurationHistogram all;
        private long countBefore;
        private double secondsBefore;

        private double pauseCount;
        private double pauseSeconds;
        private double count;
        private double seconds;

        Wait(DurationHistogram all) {
            this.all = all;
        }

        void begin() {
            countBefore = all.count();
            secondsBefore = all.seconds();
        }

        void endPause() {
            if (pauseCount > ENOUGH) {
                pauseCount /= 2;
                pauseSeconds /= 2;
            }
            pauseCount += all.count() - countBefore;
            pauseSeconds += all.seconds() - secondsBefore;
        }

        /** Ends a step with transfers. Returns whether the requests waited longer than without transfers. */
        boolean isLonger() {
            count += all.count() - countBefore;
            seconds += all.seconds() - secondsBefore;
            if (count < ENOUGH || pauseCount < ENOUGH) {
                return false;
            }
            double mean = seconds / count;
            count = 0;
            seconds = 0;
            return mean > TOLERATED_RATIO * pauseSeconds / pauseCount + TOLERATED_SECONDS;
        }

        void forget() {
            pauseCount = 0;
            pauseSeconds = 0;
            count = 0;
            seconds = 0;
        }
    }

    private final long maxBytesPerSecond;
    private final List<Wait> waits;
    private double bytesPerSecond;
    private boolean isUsed;
    private long usedNanos;
    private int step;
    private boolean hasPaused;
    private long stepNanos;
    private long stepBytes;

    /** @param waits the durations of everything that a request can wait for, measured all the time */
    TransferRate(long maxBytesPerSecond, List<DurationHistogram> waits) {
        this.maxBytesPerSecond = maxBytesPerSecond;
        this.waits = waits.stream().map(Wait::new).toList();
    }

    double bytesPerSecond() {
        return bytesPerSecond;
    }

    /** Returns the time until the end of the present pause; 0 if there is none. */
    long pauseNanos(long nowNanos) {
        return isPause() ? Math.max(0, stepNanos + STEP_NANOS - nowNanos) : 0;
    }

    private boolean isPause() {
        return step == 0;
    }

    /** Must be called before each part of a transfer. */
    void use(long bytes, long nowNanos) {
        if (!isUsed || nowNanos - usedNanos > FORGET_NANOS) {
            isUsed = true;
            hasPaused = false;
            bytesPerSecond = Math.min(MIN_BYTES_PER_SECOND, maxBytesPerSecond);
            waits.forEach(Wait::forget);
            begin(FIRST_STEP, nowNanos);
        } else if (nowNanos - stepNanos >= STEP_NANOS) {
            if (isPause()) {
                waits.forEach(Wait::endPause);
                hasPaused = true;
            } else if (hasPaused) {
                adapt(stepBytes * 1e9 / (nowNanos - stepNanos));
            }
            begin((step + 1) % STEPS_PER_PAUSE, nowNanos);
        }
        usedNanos = nowNanos;
        stepBytes += bytes;
    }

    private void begin(int next, long nowNanos) {
        step = next;
        stepNanos = nowNanos;
        stepBytes = 0;
        waits.forEach(Wait::begin);
    }

    /** @param used the bytes per second of the last step, which can be less than allowed */
    private void adapt(double used) {
        boolean isSlower = false;
        for (Wait wait : waits) {
            isSlower |= wait.isLonger();
        }
        if (isSlower) {
            bytesPerSecond = Math.max(MIN_BYTES_PER_SECOND, FALL * Math.min(bytesPerSecond, used));
        } else if (used > FALL * bytesPerSecond) {
            bytesPerSecond *= GROWTH;
        }
        bytesPerSecond = Math.min(bytesPerSecond, maxBytesPerSecond);
    }
}

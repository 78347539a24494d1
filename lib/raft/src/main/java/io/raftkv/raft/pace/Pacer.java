package io.raftkv.raft.pace;

import io.raftkv.raft.DurationHistogram;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.DoubleSupplier;
import java.util.function.LongSupplier;

/**
 * Finds how much time the background work of a server may take without slowing down requests (docs/adr/0036). Work proceeds in small
 * pieces, and each piece is followed by a pause. The pause is the duration of the piece times one factor for the whole server.
 *
 * <ul>
 *   <li>Each second, all work pauses for {@value #STEP_MS} ms. So the server measures how long requests wait without it.
 *   <li>At the end of every other step of {@value #STEP_MS} ms, it compares that with the requests of the step.
 *   <li>If they waited as long, the factor falls by a fifth. If they waited longer, it doubles.
 *   <li>Without requests, the factor halves in each step, and the work does not pause for measurements.
 * </ul>
 *
 * So nothing must be set for the disk, the network or the load. A wrong result by chance does little harm: the factor falls on
 * average if fewer than one in four steps seem slow.
 *
 * <p>Threads: any.
 */
public final class Pacer {
    /** The first factor, and the highest one: work gets at least an eighth of the time. */
    static final int MAX_FACTOR = 7;

    private static final int STEP_MS = 100;
    private static final long STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(STEP_MS);
    private static final int STEPS_PER_PAUSE = 10;
    /** The first pause is early, because the factor does not fall before it. Short work ends without this pause. */
    private static final int FIRST_STEP = STEPS_PER_PAUSE - 2;
    /** After this time without work, the load may have changed. */
    private static final long FORGET_NANOS = TimeUnit.SECONDS.toNanos(1);
    /** A piece that needs a longer pause has waited for something, and has used neither processor nor disk meanwhile. */
    private static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(250);
    /** The least factor after a slow step. To double a tiny factor would have no effect. */
    private static final double SLOWED_FACTOR = 0.5;

    /** How long one kind of request waits, with and without background work. */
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

        boolean isUnused() {
            return all.count() == countBefore;
        }

        void endPause() {
            if (pauseCount > ENOUGH) {
                pauseCount /= 2;
                pauseSeconds /= 2;
            }
            pauseCount += all.count() - countBefore;
            pauseSeconds += all.seconds() - secondsBefore;
        }

        /** Ends a step with work. Returns whether the requests waited longer than in the pauses. */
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

    private final List<Wait> waits;
    private final LongSupplier clock;
    private final LongSupplier logBytes;
    private final DoubleSupplier pressure;
    private final AtomicInteger queuedTasks = new AtomicInteger();
    private volatile long hurriedUntilNanos;
    private double factor;
    private boolean isUsed;
    /** Whether the last step had work and no requests. */
    private boolean isIdle;

    private long usedNanos;
    private int step;
    private boolean hasPaused;
    private long stepNanos;

    /**
     * @param waits the durations of everything that a request can wait for, measured all the time
     * @param clock monotonic nanoseconds
     * @param logBytes returns the bytes that the log has written since its start
     * @param pressure returns how much the server needs the memory or space that background work releases, from 0 to 1
     */
    public Pacer(List<DurationHistogram> waits, LongSupplier clock, LongSupplier logBytes, DoubleSupplier pressure) {
        this.waits = waits.stream().map(Wait::new).toList();
        this.clock = clock;
        this.logBytes = logBytes;
        this.pressure = pressure;
        this.hurriedUntilNanos = clock.getAsLong();
    }

    /** Returns an executor for paced work that has one thread. While a task waits for that thread, no {@link Pace} pauses. */
    public Executor watch(Executor thread) {
        return task -> {
            queuedTasks.incrementAndGet();
            thread.execute(() -> {
                queuedTasks.decrementAndGet();
                task.run();
            });
        };
    }

    /** Lets no {@link Pace} pause for a second, because urgent work waits for its turn. */
    public void hurry() {
        hurriedUntilNanos = clock.getAsLong() + TimeUnit.SECONDS.toNanos(1);
    }

    /**
     * Returns the nanoseconds until the next piece of work may begin. Beside requests, that is at least {@code workNanos}.
     *
     * @param workNanos the duration of the piece that has just ended; 0 to ask again after a pause
     */
    public synchronized long pauseAfter(long workNanos) {
        long now = clock.getAsLong();
        advance(now);
        long measurement = isPause() ? stepNanos + STEP_NANOS - now : 0;
        // On a busy machine, the requests of a pause are often slow too, and the factor falls by chance.
        double atLeast = isIdle ? 0 : 1;
        return Math.max(measurement, Math.min(MAX_PAUSE_NANOS, (long) (Math.max(atLeast, factor) * workNanos)));
    }

    /** Returns the factor as of the last {@link #pauseAfter}. */
    synchronized double factor() {
        return factor;
    }

    long nowNanos() {
        return clock.getAsLong();
    }

    long logBytes() {
        return logBytes.getAsLong();
    }

    /** Returns the part of its pauses that a {@link Pace} leaves out. */
    double urgency() {
        return queuedTasks.get() > 0 || hurriedUntilNanos - clock.getAsLong() > 0 ? 1 : pressure.getAsDouble();
    }

    private boolean isPause() {
        return step == 0;
    }

    private void advance(long now) {
        if (!isUsed || now - usedNanos > FORGET_NANOS) {
            isUsed = true;
            factor = MAX_FACTOR;
            beginAgain(now);
        } else if (now - stepNanos >= STEP_NANOS) {
            endStep(now);
        }
        usedNanos = now;
    }

    private void endStep(long now) {
        isIdle = !isPause() && waits.stream().allMatch(Wait::isUnused);
        if (isIdle) {
            factor /= 2;
            beginAgain(now);
            return;
        }
        if (isPause()) {
            waits.forEach(Wait::endPause);
            hasPaused = true;
        } else if (hasPaused) {
            factor = isSlower() ? Math.min(MAX_FACTOR, Math.max(SLOWED_FACTOR, 2 * factor)) : 0.8 * factor;
        }
        begin((step + 1) % STEPS_PER_PAUSE, now);
    }

    private boolean isSlower() {
        boolean isSlower = false;
        for (Wait wait : waits) {
            isSlower |= wait.isLonger();
        }
        return isSlower;
    }

    private void beginAgain(long now) {
        hasPaused = false;
        waits.forEach(Wait::forget);
        begin(FIRST_STEP, now);
    }

    private void begin(int next, long now) {
        step = next;
        stepNanos = now;
        waits.forEach(Wait::begin);
    }
}

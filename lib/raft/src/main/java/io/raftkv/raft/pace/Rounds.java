package io.raftkv.raft.pace;

import io.raftkv.raft.EventLoop;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Repeats a task at a short period while it has work, and lets the loop sleep otherwise. The task says when it is due again. Whoever changes what
 * it depends on calls {@link #wake} afterwards, and the task then runs as early as if it had never slept.
 *
 * <p>Threads: the loop, except where said otherwise.
 */
public final class Rounds {
    /** The pause of a task that waits only for {@link #wake}. */
    public static final long REST_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final EventLoop loop;
    private final long periodNanos;
    private final LongSupplier task;
    /** Whether a round is coming that sees all changes until now. */
    private final AtomicBoolean isWoken = new AtomicBoolean(true);

    private EventLoop.@Nullable Scheduled next;
    private long lastNanos;
    private long dueNanos;
    private boolean isClosed;

    /** @param task returns the pause until its next round, which lasts at least a period. After an exception, it lasts one period */
    public Rounds(EventLoop loop, long periodNanos, LongSupplier task) {
        this.loop = loop;
        this.periodNanos = periodNanos;
        this.task = task;
    }

    /** Returns the time until the clock is a multiple of an interval. So the timers of many shards wake their loop once. */
    public static long untilMultiple(EventLoop loop, long intervalNanos) {
        return intervalNanos - Math.floorMod(loop.nowNanos(), intervalNanos);
    }

    /** Plans the first round after a period. Threads: any. */
    public void start() {
        loop.runInLoop(() -> {
            lastNanos = loop.nowNanos();
            plan(periodNanos);
        });
    }

    /** Lets the next round come within a period. Cheap if that is so already. Threads: any. */
    public void wake() {
        if (!isWoken.get() && isWoken.compareAndSet(false, true)) {
            try {
                loop.execute(this::advance);
            } catch (RejectedExecutionException loopEnded) {
                // The rounds have ended with the loop.
            }
        }
    }

    private void advance() {
        long now = loop.nowNanos();
        long pause = periodNanos - (now - lastNanos) % periodNanos;
        if (next != null && dueNanos - now > periodNanos) {
            next.cancel();
            plan(pause);
        }
    }

    private void plan(long pauseNanos) {
        if (!isClosed) {
            dueNanos = loop.nowNanos() + pauseNanos;
            next = loop.schedule(pauseNanos, this::round);
        }
    }

    private void round() {
        next = null;
        isWoken.set(false);
        long pause = periodNanos;
        try {
            pause = Math.max(periodNanos, task.getAsLong());
        } finally {
            lastNanos = loop.nowNanos();
            plan(isWoken.get() ? periodNanos : pause);
        }
    }

    public void close() {
        isClosed = true;
        if (next != null) {
            next.cancel();
            next = null;
        }
    }
}

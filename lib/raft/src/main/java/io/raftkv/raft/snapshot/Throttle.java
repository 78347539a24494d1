package io.raftkv.raft.snapshot;

import io.raftkv.raft.DurationHistogram;
import io.raftkv.raft.EventLoop;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Delays the transfers of all event loops of a node, so that together they keep to the {@link TransferRate}. Unused bandwidth
 * expires after {@link #BURST_NANOS}.
 *
 * <p>Threads: any.
 */
public final class Throttle {
    private static final long BURST_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private final TransferRate rate;
    private boolean begun;
    private long freeAtNanos;

    /**
     * @param maxBytesPerSecond the limit while no request waits
     * @param waits the durations of everything that a request can wait for
     */
    public Throttle(long maxBytesPerSecond, List<DurationHistogram> waits) {
        this.rate = new TransferRate(maxBytesPerSecond, waits);
    }

    /**
     * Runs {@code task} on {@code loop}, the loop of the caller, as soon as {@code bytes} may be transferred; immediately if
     * possible.
     */
    public void run(long bytes, EventLoop loop, Runnable task) {
        long delay = delayNanos(bytes, loop.nowNanos());
        if (delay == 0) {
            task.run();
        } else {
            loop.schedule(delay, task);
        }
    }

    /** Reserves bandwidth for {@code bytes}. Returns after how much time they may be transferred, 0 for immediately. */
    public synchronized long delayNanos(long bytes, long nowNanos) {
        rate.use(bytes, nowNanos);
        long pause = rate.pauseNanos(nowNanos);
        long earliest = pause > 0 ? nowNanos + pause : nowNanos - BURST_NANOS;
        if (!begun || freeAtNanos - earliest < 0) {
            freeAtNanos = earliest;
            begun = true;
        }
        long delay = Math.max(0, freeAtNanos - nowNanos);
        freeAtNanos += (long) (bytes * 1e9 / rate.bytesPerSecond());
        return delay;
    }
}

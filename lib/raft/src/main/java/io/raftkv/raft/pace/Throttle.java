package io.raftkv.raft.pace;

import io.raftkv.raft.EventLoop;
import java.util.concurrent.TimeUnit;

/**
 * Delays the transfers of all event loops of a node, so that together they keep to the {@link Pacer} and to a limit. The time of
 * a transfer is spent in the network and on other servers, so its bytes count instead. Unused bandwidth expires after
 * {@link #BURST_NANOS}.
 *
 * <p>Threads: any.
 */
public final class Throttle {
    private static final long BURST_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
    /**
     * The rate at the highest factor of the pacer. A busy shard may move because it is busy, and the log that the new replica needs
     * grows until the transfer ends. A quarter of a 1 Gbit/s link.
     */
    private static final long MIN_BYTES_PER_SECOND = 32 << 20;

    private final long maxBytesPerSecond;
    private final Pacer pacer;
    private boolean begun;
    private long freeAtNanos;

    /** @param maxBytesPerSecond the limit while no request waits */
    public Throttle(long maxBytesPerSecond, Pacer pacer) {
        this.maxBytesPerSecond = maxBytesPerSecond;
        this.pacer = pacer;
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
        long pause = pacer.pauseAfter(0);
        long earliest = pause > 0 ? nowNanos + pause : nowNanos - BURST_NANOS;
        if (!begun || freeAtNanos - earliest < 0) {
            freeAtNanos = earliest;
            begun = true;
        }
        long delay = Math.max(0, freeAtNanos - nowNanos);
        double bytesPerSecond = Math.min(maxBytesPerSecond, MIN_BYTES_PER_SECOND * Pacer.MAX_FACTOR / pacer.factor());
        freeAtNanos += (long) (bytes * 1e9 / bytesPerSecond);
        return delay;
    }
}

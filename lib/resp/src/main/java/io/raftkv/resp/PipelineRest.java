package io.raftkv.resp;

import io.netty.channel.EventLoop;
import io.netty.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Decides how long a connection outlives its socket, to execute the rest of a pipeline. Some clients send a few commands and leave, and the first
 * reply breaks their socket. Redis has executed all commands by then.
 *
 * <p>The client of a pipeline that has stalled may have given up instead. Its commands could undo those of its next connection, so they are dropped.
 *
 * <p>Threads: the connection's loop, except for {@link #hasBegun} and {@link #forbid}.
 */
final class PipelineRest {
    /** Of the remaining input and the discarded output together. */
    static final int MAX_BYTES = 1 << 20;

    /** So long without a reply is a stall. With the time to notice it, that is less than an election time-out. */
    static final int STALL_MS = 500;

    private static final int CHECK_MS = 50;

    private final EventLoop loop;
    private volatile boolean isForbidden;
    /** Also completes if the loop ends. */
    private volatile @Nullable Future<?> checks;

    private long progressNanos;
    private boolean hasStalled;
    private long bytes;

    PipelineRest(EventLoop loop) {
        this.loop = loop;
    }

    /** Input has arrived at an idle connection. */
    void newPipeline() {
        progressNanos = loop.ticker().nanoTime();
        hasStalled = false;
    }

    void replied() {
        long now = loop.ticker().nanoTime();
        hasStalled = hasStalled(now);
        progressNanos = now;
    }

    boolean hasStalled() {
        return hasStalled(loop.ticker().nanoTime());
    }

    private boolean hasStalled(long now) {
        return hasStalled || now - progressNanos >= TimeUnit.MILLISECONDS.toNanos(STALL_MS);
    }

    /** Lets a later {@link #begin} fail. */
    void forbid() {
        isForbidden = true;
    }

    /** Returns whether the rest may run. Then {@code onEnd} is called once. */
    boolean begin(long inputBytes, Runnable onEnd) {
        if (isForbidden || hasStalled() || loop.isShuttingDown() || !count(inputBytes)) {
            return false;
        }
        checks = loop.scheduleWithFixedDelay(this::check, CHECK_MS, CHECK_MS, TimeUnit.MILLISECONDS)
                .addListener(done -> onEnd.run());
        return true;
    }

    private void check() {
        if (hasStalled()) {
            end();
        }
    }

    boolean hasBegun() {
        return checks != null;
    }

    /** Returns whether the rest may go on after these further bytes. */
    boolean count(long further) {
        bytes += further;
        return bytes <= MAX_BYTES;
    }

    void end() {
        Future<?> running = checks;
        if (running != null) {
            running.cancel(false);
        }
    }
}

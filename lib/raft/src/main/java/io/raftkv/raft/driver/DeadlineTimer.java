package io.raftkv.raft.driver;

import io.raftkv.raft.EventLoop;
import org.jspecify.annotations.Nullable;

/**
 * Wakes a replica at its next deadline. Detects a stalled event loop by how late the timer fires. The time between
 * iterations proves nothing, because idle groups have few. Threads: the group's event loop.
 */
final class DeadlineTimer {
    private final EventLoop loop;
    private final Runnable wake;
    private EventLoop.@Nullable Scheduled timer;
    private long at;

    DeadlineTimer(EventLoop loop, Runnable wake) {
        this.loop = loop;
        this.wake = wake;
        this.at = loop.nowNanos();
    }

    /** @param deadline {@code Long.MAX_VALUE} for none */
    void set(long deadline) {
        if (deadline == Long.MAX_VALUE) {
            cancel();
            return;
        }
        if (timer != null && at - deadline <= 0) {
            // The timer fires too early and is set again then. That is cheaper than moving it with every message.
            return;
        }
        cancel();
        at = deadline;
        timer = loop.schedule(Math.max(0, deadline - loop.nowNanos()), () -> {
            timer = null;
            wake.run();
        });
    }

    /** Returns the time since the deadline, negative before it. */
    long lateNanos() {
        return loop.nowNanos() - at;
    }

    void cancel() {
        if (timer != null) {
            timer.cancel();
            timer = null;
        }
    }
}

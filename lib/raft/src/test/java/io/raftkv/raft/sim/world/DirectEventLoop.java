package io.raftkv.raft.sim.world;

import io.raftkv.raft.EventLoop;

/**
 * An event loop that runs each task immediately on the thread of the caller. Its clocks always return 0. Threads: one
 * at a time.
 */
public final class DirectEventLoop implements EventLoop {
    @Override
    public boolean inLoop() {
        return true;
    }

    @Override
    public long nowNanos() {
        return 0;
    }

    @Override
    public long wallClockMs() {
        return 0;
    }

    @Override
    public void execute(Runnable task) {
        task.run();
    }

    @Override
    public Scheduled schedule(long delayNanos, Runnable task) {
        return () -> {};
    }
}

package io.raftkv.raft.sim.careless;

import io.raftkv.raft.EventLoop;
import io.raftkv.raft.sim.world.SimLoop;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.RejectedExecutionException;

/** A simulated event loop that can end, as a Netty loop does when its server is closed. */
final class EndingLoop implements EventLoop {
    private final SimLoop loop;
    private final Set<Runnable> atEnd = new LinkedHashSet<>();
    private boolean hasEnded;

    EndingLoop(SimLoop loop) {
        this.loop = loop;
    }

    /** Drops the timers and refuses further tasks. Tasks that were submitted still run. Threads: the loop. */
    void end() {
        hasEnded = true;
        List.copyOf(atEnd).forEach(Runnable::run);
    }

    @Override
    public void execute(Runnable task) {
        if (hasEnded) {
            throw new RejectedExecutionException(loop + " has ended");
        }
        loop.execute(task);
    }

    @Override
    public Scheduled schedule(long delayNanos, Runnable task) {
        return loop.schedule(delayNanos, () -> {
            if (!hasEnded) {
                task.run();
            }
        });
    }

    @Override
    public Scheduled schedule(long delayNanos, Runnable task, Runnable ifEnded) {
        if (hasEnded) {
            ifEnded.run();
            return () -> {};
        }
        atEnd.add(ifEnded);
        Scheduled timer = schedule(delayNanos, () -> {
            atEnd.remove(ifEnded);
            task.run();
        });
        return () -> {
            atEnd.remove(ifEnded);
            timer.cancel();
        };
    }

    @Override
    public boolean inLoop() {
        return loop.inLoop();
    }

    @Override
    public boolean isIdle() {
        return loop.isIdle();
    }

    @Override
    public long nowNanos() {
        return loop.nowNanos();
    }

    @Override
    public long wallClockMs() {
        return loop.wallClockMs();
    }
}

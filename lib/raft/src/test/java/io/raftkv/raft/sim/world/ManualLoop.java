package io.raftkv.raft.sim.world;

import io.raftkv.raft.EventLoop;
import java.util.Comparator;
import java.util.PriorityQueue;

/** An event loop with a clock that the test advances. Tasks run at once. */
public final class ManualLoop implements EventLoop {
    private record Timer(long at, int order, Runnable task) {}

    private final PriorityQueue<Timer> timers =
            new PriorityQueue<>(Comparator.comparingLong(Timer::at).thenComparingInt(Timer::order));
    private long nowNanos = 1_000_000_000L;
    private int order;
    private int wakeUps;

    /** Returns at how many different times a timer has run. */
    public int wakeUps() {
        return wakeUps;
    }

    public void advanceMs(long ms) {
        long end = nowNanos + ms * 1_000_000L;
        while (!timers.isEmpty() && timers.peek().at() <= end) {
            Timer timer = timers.remove();
            wakeUps += timer.at() > nowNanos ? 1 : 0;
            nowNanos = timer.at();
            timer.task().run();
        }
        nowNanos = end;
    }

    @Override
    public boolean inLoop() {
        return true;
    }

    @Override
    public long nowNanos() {
        return nowNanos;
    }

    @Override
    public long wallClockMs() {
        return nowNanos / 1_000_000L;
    }

    @Override
    public Scheduled schedule(long delayNanos, Runnable task) {
        Timer timer = new Timer(nowNanos + delayNanos, order++, task);
        timers.add(timer);
        return () -> timers.remove(timer);
    }

    @Override
    public void execute(Runnable task) {
        task.run();
    }
}

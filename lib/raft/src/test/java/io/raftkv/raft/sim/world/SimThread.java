package io.raftkv.raft.sim.world;

import java.util.ArrayDeque;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * A thread of a simulated process, which runs one task after another. Tasks from other threads arrive after a random
 * delay. The tasks of each sender keep their order, and tasks of different senders may be reordered. So runs explore
 * the orders that real threads can produce.
 */
public class SimThread implements Executor {
    private static final long SWITCH_NANOS = 5_000;
    private static final long TASK_NANOS = 2_000;

    public final SimWorld world;
    final SimProcess process;
    private final String name;
    private final ArrayDeque<Runnable> queue = new ArrayDeque<>();
    /** Never iterated, because the order would differ between runs. */
    private final Map<Object, Long> lastArrivals = new IdentityHashMap<>();

    /** Whether a task is scheduled or running. */
    private boolean busy;

    private long freeAt;
    private long cost;
    private long lagNanos;

    public SimThread(SimWorld world, SimProcess process, String name) {
        this.world = world;
        this.process = process;
        this.name = name;
    }

    @Override
    public void execute(Runnable task) {
        SimThread sender = world.current();
        if (sender == this) {
            arrived(task);
            return;
        }
        if (!process.alive()) {
            return;
        }
        Object source = sender == null ? this : sender;
        Long last = lastArrivals.get(source);
        long arrival =
                Math.max(last == null ? 0 : last, world.presentNanos() + lagNanos + world.exponential(SWITCH_NANOS));
        lastArrivals.put(source, arrival);
        world.at(arrival, process, () -> arrived(task));
    }

    /** Delays all later tasks by {@code nanos}. */
    public void lag(long nanos) {
        lagNanos = nanos;
    }

    /** Returns the result of {@code query}, which runs on this thread at once and in no time. No thread may be running. */
    public final <T> T ask(Supplier<T> query) {
        world.enter(this);
        try {
            return query.get();
        } finally {
            world.enter(null);
        }
    }

    /** Extends the running task by {@code nanos}. Tasks that it passes to other threads leave after that time. */
    public void spend(long nanos) {
        cost += nanos;
    }

    /** Returns the duration of the running task so far. */
    public long cost() {
        return cost;
    }

    /** Returns whether tasks wait. */
    final boolean hasTasks() {
        return !queue.isEmpty();
    }

    /** Returns whether a task is running, in virtual time, or waits. */
    public final boolean isBusy() {
        return busy || freeAt > world.nowNanos();
    }

    final void arrived(Runnable task) {
        queue.add(task);
        if (busy) {
            return;
        }
        if (freeAt <= world.nowNanos() && world.current() == null) {
            busy = true;
            turn();
        } else {
            planTurn();
        }
    }

    private void planTurn() {
        busy = true;
        world.at(freeAt, process, this::turn);
    }

    private void turn() {
        Runnable task = queue.remove();
        world.enter(this);
        cost = world.exponential(TASK_NANOS);
        try {
            task.run();
        } catch (ProcessDied dead) {
            // The caller that has caused the power loss has also crashed the process.
            queue.clear();
        } finally {
            world.enter(null);
        }
        freeAt = world.nowNanos() + cost;
        cost = 0;
        busy = false;
        if (process.alive() && !queue.isEmpty()) {
            planTurn();
        }
    }

    @Override
    public final String toString() {
        return process + "/" + name;
    }
}

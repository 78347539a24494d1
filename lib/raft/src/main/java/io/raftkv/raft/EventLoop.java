package io.raftkv.raft;

import java.util.concurrent.Executor;

/**
 * Runs tasks on one thread, in the order in which they were submitted. A group stays on one loop until it is closed.
 *
 * <p>Threads: any. The simulator runs the loops of all nodes on one thread and in virtual time.
 */
public interface EventLoop extends Executor {
    /** Returns whether the calling thread is the thread of this loop. */
    boolean inLoop();

    /** Runs {@code task} immediately if the calling thread is the thread of this loop. Otherwise submits the task. */
    default void runInLoop(Runnable task) {
        if (inLoop()) {
            task.run();
        } else {
            execute(task);
        }
    }

    /**
     * Returns whether no task waits. An idle loop may wait for a quick disk. Always false for a loop that must never wait.
     * Threads: the loop.
     */
    default boolean isIdle() {
        return false;
    }

    /** Returns monotonic time in nanoseconds. Only differences are meaningful. */
    long nowNanos();

    /**
     * Returns wall-clock time in milliseconds since 1970. It is used for the times in entries only, never for a decision
     * of Raft.
     */
    long wallClockMs();

    /** Runs {@code task} on this loop after {@code delayNanos}. */
    Scheduled schedule(long delayNanos, Runnable task);

    /**
     * Like {@link #schedule(long, Runnable)}, and runs {@code ifEnded} instead of {@code task} if the loop ends before. That
     * happens at once if the loop is ending already. Override this method in a loop that can end, so that calls of sessions end
     * with it. Threads: the loop.
     */
    default Scheduled schedule(long delayNanos, Runnable task, Runnable ifEnded) {
        return schedule(delayNanos, task);
    }

    /** A task that is scheduled for later. */
    interface Scheduled {
        /** Cancels the task if it has not started. Threads: the loop. */
        void cancel();
    }
}

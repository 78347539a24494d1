package io.raftkv.raft.replica;

import io.raftkv.raft.Completion;
import io.raftkv.raft.EventLoop;
import io.raftkv.raft.GroupFailure;
import io.raftkv.raft.GroupStatus.Role;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.core.Input;
import io.raftkv.raft.core.Message;
import io.raftkv.raft.core.RaftCore;
import java.util.ArrayDeque;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One replica, as seen by the classes that do its work: its identity, its {@link RaftCore}, its inputs, and its tasks
 * on the event loop and in the background.
 *
 * <p>Inputs, messages and results that arrive after the replica was closed have no effect.
 *
 * <p>Threads: the group's event loop, unless stated otherwise.
 */
public final class Replica {
    private static final Logger LOG = LoggerFactory.getLogger(Replica.class);

    /** Runs replicas. Implemented by the driver. */
    public interface Driver {
        /** Includes the replica in the next loop iteration. */
        void wake();

        /** Sends a message at the end of the present or next loop iteration. */
        void send(ReplicaId to, Message message);

        /** Stops the replica, or the node if the process cannot continue. In the second case threads: any. */
        void fail(Throwable cause);

        /** Stops the node. Threads: any. */
        void failNode(Throwable cause);
    }

    private final long groupId;
    private final RaftCore core;
    private final EventLoop loop;
    private final RaftObserver observer;
    private final ReplicaMetrics metrics;
    private final Driver driver;
    private final ArrayDeque<Input> inputs = new ArrayDeque<>();
    private volatile boolean closed;
    private volatile @Nullable GroupFailure failure;
    /** Number of background tasks that use the files of the group. */
    private int backgroundTasks;

    private final ArrayDeque<Runnable> whenIdle = new ArrayDeque<>();

    public Replica(
            long groupId, RaftCore core, EventLoop loop, RaftObserver observer, ReplicaMetrics metrics, Driver driver) {
        this.groupId = groupId;
        this.core = core;
        this.loop = loop;
        this.observer = observer;
        this.metrics = metrics;
        this.driver = driver;
    }

    /** Threads: any. */
    public long groupId() {
        return groupId;
    }

    /** Threads: any. */
    public ReplicaId self() {
        return core.self();
    }

    /** Threads: any. */
    public EventLoop loop() {
        return loop;
    }

    public RaftCore core() {
        return core;
    }

    /** Returns whether this replica leads, even if no entry of its term is committed yet. */
    public boolean isLeader() {
        return core.role() == Role.LEADER;
    }

    public RaftObserver observer() {
        return observer;
    }

    public ReplicaMetrics metrics() {
        return metrics;
    }

    // Inputs and messages.

    /** Queues an input of the core for the next loop iteration. */
    public void input(Input input) {
        if (!closed) {
            inputs.add(input);
            driver.wake();
        }
    }

    /** Removes and returns the next input, or null if there is none. */
    public @Nullable Input nextInput() {
        return inputs.poll();
    }

    /** Drops the inputs of a closed replica. */
    public void dropInputs() {
        inputs.clear();
    }

    /** Includes the replica in the next loop iteration. */
    public void wake() {
        if (!closed) {
            driver.wake();
        }
    }

    /** Sends a message in the next loop iteration. */
    public void send(ReplicaId to, Message message) {
        if (!closed) {
            driver.send(to, message);
            driver.wake();
        }
    }

    // Tasks.

    /**
     * Runs {@code task} on the event loop, immediately if possible. If the loop has ended, {@code completion} fails on
     * the calling thread. Threads: any.
     */
    public void runInLoop(Runnable task, Completion completion) {
        try {
            loop.runInLoop(task);
        } catch (RejectedExecutionException e) {
            UserCode.fail(completion, stopped());
        }
    }

    /** Runs a request without a result on the event loop, immediately if possible. Ignores it if the loop has ended. Threads: any. */
    public void runInLoop(Runnable task) {
        try {
            loop.runInLoop(task);
        } catch (RejectedExecutionException e) {
            LOG.debug("group {}: ignored a request, because its event loop has ended", groupId);
        }
    }

    /** Like {@link #runInLoop(Runnable, Completion)}. {@code completion} also fails if the replica is closed. Threads: any. */
    public void runIfOpen(Runnable task, Completion completion) {
        Objects.requireNonNull(completion, "completion");
        if (loop.inLoop()) {
            // Reads of a server take this path. It allocates no second task.
            runOrFail(task, completion);
        } else {
            runInLoop(() -> runOrFail(task, completion), completion);
        }
    }

    private void runOrFail(Runnable task, Completion completion) {
        if (closed) {
            UserCode.fail(completion, stopped());
        } else {
            task.run();
        }
    }

    /** Runs {@code task} unless the replica is closed. An exception stops the replica. */
    public void ifOpen(Runnable task) {
        if (!closed) {
            try {
                task.run();
            } catch (Throwable e) {
                fail(e);
            }
        }
    }

    /**
     * Runs {@code work} on an executor that may wait for the disk. Then runs {@code done} or {@code failed} on the
     * event loop, unless the replica was closed. Anything else than an {@link Exception} stops the replica.
     */
    public <T> void inBackground(Executor executor, Callable<T> work, Consumer<T> done, Consumer<Exception> failed) {
        backgroundTaskStarted();
        executor.execute(() -> {
            T result;
            try {
                result = UserCode.get(work);
            } catch (UserCode.Threw e) {
                if (e.thrown() instanceof Exception failure) {
                    loop.execute(() -> backgroundTaskEnded(() -> failed.accept(failure)));
                } else {
                    failInBackground(e.thrown());
                    loop.execute(() -> backgroundTaskEnded(() -> {}));
                }
                return;
            }
            loop.execute(() -> backgroundTaskEnded(() -> done.accept(result)));
        });
    }

    /** Registers a background task that uses the files of the group. */
    public void backgroundTaskStarted() {
        backgroundTasks++;
    }

    /** Unregisters a background task. Then runs {@code then} unless the replica was closed. */
    public void backgroundTaskEnded(Runnable then) {
        backgroundTasks--;
        ifOpen(then);
        while (backgroundTasks == 0 && closed && !whenIdle.isEmpty()) {
            whenIdle.remove().run();
        }
    }

    /**
     * Runs {@code task} as soon as no background task uses the files of this replica, which is closed. Tasks run in order,
     * and each may start further background tasks.
     */
    public void whenIdle(Runnable task) {
        if (backgroundTasks == 0) {
            task.run();
        } else {
            whenIdle.add(task);
        }
    }

    // End.

    /** Stops this replica, because its state in memory may be wrong after {@code cause}. */
    public void fail(Throwable cause) {
        driver.fail(cause);
    }

    /** Like {@link #fail}. Threads: any. */
    public void failInBackground(Throwable cause) {
        if (UserCode.isFatal(cause)) {
            driver.fail(cause);
        } else {
            loop.execute(() -> driver.fail(cause));
        }
    }

    /** Stops the node, for example because its disk is damaged. Threads: any. */
    public void failNode(Throwable cause) {
        driver.failNode(cause);
    }

    /** Sets the reason that {@link #failure} and {@link #stopped} return. */
    public void setFailure(GroupFailure why) {
        failure = why;
    }

    /** Returns why this replica stopped by itself, or null if it did not. Threads: any. */
    public @Nullable GroupFailure failure() {
        return failure;
    }

    public void close() {
        closed = true;
    }

    /** Threads: any. */
    public boolean isClosed() {
        return closed;
    }

    /** Returns the failure of requests to this replica after it was closed. Threads: any. */
    public RaftException.Stopped stopped() {
        GroupFailure why = failure;
        return new RaftException.Stopped("group " + groupId
                + (why == null ? " is closed on this server" : " has failed on this server: " + why));
    }
}

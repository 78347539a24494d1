package io.raftkv.raft.replica;

import io.raftkv.raft.ApplyElsewhere;
import io.raftkv.raft.DurableState;
import io.raftkv.raft.StateMachine;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Calls the state machine of one replica: directly, or one call after the other on the executor of the state machine.
 *
 * <p>Threads: the group's event loop, unless stated otherwise.
 */
public final class MachineRunner {
    private static final Logger LOG = LoggerFactory.getLogger(MachineRunner.class);

    /** Whether the thread runs calls on the executor of a state machine. */
    private static final ThreadLocal<Boolean> IS_CALLING = ThreadLocal.withInitial(() -> false);

    private final Replica replica;
    private final StateMachine machine;
    private final @Nullable DurableState durable;
    private final @Nullable Executor executor;
    private final Queue<Runnable> calls = new ConcurrentLinkedQueue<>();
    /** Number of calls that have not ended. */
    private final AtomicInteger unfinished = new AtomicInteger();

    /** Whether the executor has a task of this runner that has not begun. */
    private volatile boolean isQueued;
    /** The thread on which the executor ran the last task; null before the first one. */
    private volatile @Nullable Thread lastThread;

    private volatile boolean isBroken;
    private boolean isClosed;

    public MachineRunner(Replica replica, HostedMachine hosted) {
        this.replica = replica;
        this.machine = hosted.machine();
        this.durable = hosted.durable();
        this.executor = hosted.executor();
    }

    /** Threads: those of {@link StateMachine}. */
    public StateMachine machine() {
        return machine;
    }

    /** Returns the state on disk, or null if the state machine does not keep it. Threads: those of {@link DurableState}. */
    public @Nullable DurableState durable() {
        return durable;
    }

    /** Returns whether calls run on the event loop. */
    public boolean isDirect() {
        return executor == null;
    }

    /**
     * Runs {@code call} after all earlier calls. Then runs {@code done} or {@code failed} on the event loop, even if the
     * replica was closed meanwhile. An exception from these stops the replica.
     */
    public <T> void call(Callable<T> call, Consumer<T> done, Consumer<Throwable> failed) {
        if (executor == null) {
            outcome(call, done, failed).run();
            return;
        }
        replica.backgroundTaskStarted();
        calls.add(() -> {
            Runnable outcome = outcome(call, done, failed);
            try {
                replica.loop().execute(() -> ended(outcome));
            } catch (RejectedExecutionException loopEnded) {
                LOG.warn("group {}: a call of the state machine ended after the server was closed", replica.groupId());
            }
        });
        if (unfinished.getAndIncrement() == 0) {
            isQueued = true;
            try {
                UserCode.run(() -> executor.execute(this::runCalls));
            } catch (UserCode.Threw e) {
                isQueued = false;
                unfinished.set(0);
                calls.clear();
                ended(() -> failed.accept(e.thrown()));
            }
        }
    }

    /** Threads: that of the call. */
    private <T> Runnable outcome(Callable<T> call, Consumer<T> done, Consumer<Throwable> failed) {
        if (isBroken) {
            return () -> failed.accept(new IllegalStateException("the state machine has failed before"));
        }
        T result;
        try {
            result = UserCode.get(call);
        } catch (UserCode.Threw e) {
            if (executor != null && e.thrown() instanceof ApplyElsewhere move) {
                throw move;
            }
            return () -> failed.accept(e.thrown());
        }
        return () -> done.accept(result);
    }

    /** Threads: the executor. */
    private void runCalls() {
        lastThread = Thread.currentThread();
        isQueued = false;
        boolean wasCalling = IS_CALLING.get();
        IS_CALLING.set(true);
        try {
            do {
                if (!runFirst()) {
                    return;
                }
            } while (unfinished.decrementAndGet() > 0);
        } finally {
            IS_CALLING.set(wasCalling);
        }
    }

    /** Runs the first call. Returns false if another executor repeats it, and continues with the others. */
    private boolean runFirst() {
        try {
            calls.element().run();
            calls.remove();
            return true;
        } catch (ApplyElsewhere move) {
            try {
                UserCode.run(() -> move.executor().execute(this::runCalls));
                return false;
            } catch (UserCode.Threw e) {
                LOG.error("group {}: the executor of a long command has refused it", replica.groupId(), e.thrown());
                breaks();
                return runFirst();
            }
        }
    }

    /** Returns whether the caller runs inside a call on the executor of a state machine. Threads: any. */
    public static boolean isInsideCall() {
        return IS_CALLING.get();
    }

    /** Returns whether calls wait in the queue of the executor, and the caller may be the thread that has to run them. Threads: any. */
    public boolean waitsForCaller() {
        return isQueued && (lastThread == null || isLastThread());
    }

    /** Returns whether the executor has run the last call on the calling thread. Threads: any. */
    public boolean isLastThread() {
        return Thread.currentThread().equals(lastThread);
    }

    private void ended(Runnable outcome) {
        try {
            outcome.run();
        } catch (Throwable e) {
            replica.fail(e);
        }
        replica.backgroundTaskEnded(() -> {});
    }

    /** Closes a durable state. Called when nothing else uses the state machine. */
    public void close() {
        if (durable != null && !isClosed) {
            isClosed = true;
            // Also after a command has failed.
            isBroken = false;
            call(
                    () -> {
                        durable.close();
                        return durable;
                    },
                    closed -> {},
                    why -> LOG.error("group {}: could not close the state on disk", replica.groupId(), why));
        }
    }

    /** Lets all later calls fail, because the state may contain a part of a command. Threads: that of the call. */
    public void breaks() {
        isBroken = true;
    }
}

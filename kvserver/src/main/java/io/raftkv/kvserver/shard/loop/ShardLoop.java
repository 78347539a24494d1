package io.raftkv.kvserver.shard.loop;

import io.raftkv.raft.EventLoop;
import java.util.LinkedHashSet;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the tasks of one shard, one after the other. They run on the shard's <i>home</i>: the event loop of its Raft group, or a {@linkplain
 * DataLoops data loop}. For a long write the shard goes {@link #away} to a thread of its own. Its other tasks wait meanwhile, and its home
 * serves Raft and other shards.
 *
 * <p>Threads: any.
 */
public final class ShardLoop implements EventLoop {
    private static final Logger LOG = LoggerFactory.getLogger(ShardLoop.class);

    /** Then other work of the home gets its turn. */
    private static final int TASKS_AT_ONCE = 1_024;

    private final EventLoop home;
    private final Executor threads;
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
    private final Runnable runTasks = this::runTasks;

    /** The loops that have got tasks from the present one, and were not woken for them. */
    private final Set<Executor> sleepers = new LinkedHashSet<>();

    /** Whether {@link #runTasks} runs or will run. */
    private final AtomicBoolean isPlanned = new AtomicBoolean();

    /** The task for which the shard leaves its home, when the present task has ended. */
    private @Nullable Runnable leaving;

    /** Whether {@link #runTasks} runs, and since when. */
    private boolean isRunning;

    private long runningSinceNanos;
    private volatile boolean isAway;

    /** The thread that runs the long task. */
    private volatile @Nullable Thread worker;

    /** Whether tasks have waited for a long one, and not all of them have run. */
    private volatile boolean isBehind;

    /** @param threads has a thread for each long task */
    public ShardLoop(EventLoop home, Executor threads) {
        this.home = home;
        this.threads = threads;
    }

    @Override
    public void execute(Runnable task) {
        tasks.add(task);
        plan();
    }

    private void plan() {
        if (isPlanned.compareAndSet(false, true)) {
            try {
                home.execute(runTasks);
            } catch (RejectedExecutionException e) {
                isPlanned.set(false);
                throw e;
            }
        }
    }

    /** Like {@link #runInLoop}, but never before a task that has waited for a long one. The requests of a client keep their order so. */
    public void runInOrder(Runnable task) {
        if (!isBehind && inLoop()) {
            task.run();
        } else {
            execute(task);
        }
    }

    private void runTasks() {
        isAway = false;
        runningSinceNanos = nowNanos();
        isRunning = true;
        try {
            for (int i = 0; i < TASKS_AT_ONCE && leaving == null; i++) {
                Runnable task = tasks.poll();
                if (task == null) {
                    isBehind = false;
                    break;
                }
                task.run();
                wakeSleepers();
            }
        } finally {
            isRunning = false;
            wakeSleepers();
            if (leaving != null) {
                leave(leaving);
            } else {
                isPlanned.set(false);
                if (!tasks.isEmpty()) {
                    plan();
                }
            }
        }
    }

    /**
     * Wakes another loop when the present task has ended, however often it is called. So that loop sends the replies of a batch together.
     *
     * @return false if the caller is no task at home, and must wake the loop itself
     */
    public boolean wakeAfterTask(Executor other) {
        boolean isInTask = home.inLoop() && isRunning;
        if (isInTask) {
            sleepers.add(other);
        }
        return isInTask;
    }

    private void wakeSleepers() {
        if (sleepers.isEmpty()) {
            return;
        }
        for (Executor other : sleepers) {
            try {
                other.execute(() -> {});
            } catch (RejectedExecutionException e) {
                LOG.debug("a loop has ended before its replies were ready", e);
            }
        }
        sleepers.clear();
    }

    /** Returns an executor for one long task, which runs next. Threads: a task of {@link #execute}, at home. */
    Executor away() {
        return task -> leaving = task;
    }

    private void leave(Runnable task) {
        leaving = null;
        isBehind = true;
        isAway = true;
        threads.execute(() -> {
            worker = Thread.currentThread();
            try {
                task.run();
            } finally {
                worker = null;
                goHome();
            }
        });
    }

    private void goHome() {
        try {
            home.execute(runTasks);
        } catch (RejectedExecutionException e) {
            LOG.debug("a long write has ended after its server was closed", e);
        }
    }

    /** Returns for how long the tasks of this shard have kept its home from other work. Threads: this loop. */
    long busyNanos() {
        return isRunning ? nowNanos() - runningSinceNanos : 0;
    }

    /** Returns whether the shard is on a thread of its own. */
    public boolean isAway() {
        return isAway;
    }

    @Override
    public boolean inLoop() {
        return isAway ? worker == Thread.currentThread() : home.inLoop();
    }

    @Override
    public long nowNanos() {
        return home.nowNanos();
    }

    @Override
    public long wallClockMs() {
        return home.wallClockMs();
    }

    @Override
    public Scheduled schedule(long delayNanos, Runnable task) {
        Timer timer = new Timer(task);
        home.runInLoop(() -> timer.start(delayNanos));
        return timer;
    }

    /** A task that is scheduled at home. It can be cancelled while it waits for a long task. */
    private final class Timer implements Scheduled, Runnable {
        private final Runnable task;
        private volatile boolean isCancelled;

        /** Only the home uses it. */
        private @Nullable Scheduled atHome;

        Timer(Runnable task) {
            this.task = task;
        }

        void start(long delayNanos) {
            atHome = isCancelled ? null : home.schedule(delayNanos, () -> runInOrder(this));
        }

        @Override
        public void run() {
            if (!isCancelled) {
                task.run();
            }
        }

        @Override
        public void cancel() {
            isCancelled = true;
            home.runInLoop(() -> {
                if (atHome != null) {
                    atHome.cancel();
                }
            });
        }
    }
}

package io.raftkv.client;

import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.config.Internal;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Completes the futures of the program, and so runs their callbacks.
 *
 * <p>One thread works through a queue, so that quick callbacks run one at a time, in the order of the replies. A watcher checks this queue.
 * The queue is late while it does not move, while it holds a call beyond its deadline, and after {@link #close}. If it is late for 100 ms,
 * its futures complete side by side on other threads, and a new queue begins. So no future depends on the callbacks of another one.
 *
 * <p>Threads: any. The watcher uses neither the event loop, which ends at {@code close}, nor the timer of {@code CompletableFuture}, which
 * runs callbacks of the program.
 */
@Internal
public final class Completions {
    private static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(25);
    /** The watcher counts checks and not time, so that a pause of the whole process does not break the order. */
    private static final int LATE_CHECKS = 4;

    private record Completion(Runnable task, long deadlineNanos) {}

    private final ThreadPoolExecutor threads;
    private final int maxRunning;
    /** Tasks that have begun and not returned. Each has a thread. */
    private final AtomicInteger running = new AtomicInteger();

    /** Null while no thread works through a queue. The lock of this object guards this field, all queues and the fields below. */
    private @Nullable Queue<Completion> current;

    private boolean isWatched;
    private boolean isClosed;

    /** @param maxRunning see {@link #isFull} */
    public Completions(String threadName, int maxRunning) {
        this.threads = new ThreadPoolExecutor(
                0,
                Integer.MAX_VALUE,
                10,
                TimeUnit.SECONDS,
                new SynchronousQueue<>(),
                new DefaultThreadFactory(threadName, true));
        this.maxRunning = maxRunning;
    }

    /** Returns whether more than {@code maxRunning} callbacks have not returned. New calls must be refused then, which bounds the threads. */
    public boolean isFull() {
        return running.get() > maxRunning;
    }

    /**
     * Runs a task that completes a future. Does not block, and also works after {@link #close}.
     *
     * @param deadlineNanos of the call, by {@link System#nanoTime}
     */
    public synchronized void add(Runnable task, long deadlineNanos) {
        if (current == null) {
            Queue<Completion> queue = new ArrayDeque<>();
            threads.execute(() -> runInOrder(queue));
            current = queue;
        }
        current.add(new Completion(task, deadlineNanos));
        if (!isWatched) {
            threads.execute(this::watch);
            isWatched = true;
        }
    }

    /** Lets the waiting futures complete without regard to their deadlines, and lets idle threads end. */
    public synchronized void close() {
        isClosed = true;
        threads.setKeepAliveTime(1, TimeUnit.MILLISECONDS);
    }

    private void runInOrder(Queue<Completion> queue) {
        for (Completion next = take(queue); next != null; next = take(queue)) {
            run(next);
        }
    }

    /** Starts the next thread before each task, because the task may never return. Quick tasks need few threads this way. */
    private void runSideBySide(Queue<Completion> queue) {
        Completion next = take(queue);
        if (next != null) {
            try {
                threads.execute(() -> runSideBySide(queue));
            } finally {
                run(next);
            }
        }
    }

    @SuppressWarnings("ReferenceEquality") // Two empty queues are not the same queue.
    private synchronized @Nullable Completion take(Queue<Completion> queue) {
        if (queue.isEmpty() && queue == current) {
            current = null;
        }
        return queue.poll();
    }

    private void run(Completion completion) {
        running.incrementAndGet();
        try {
            completion.task().run();
        } finally {
            running.decrementAndGet();
            Thread.interrupted(); // An interrupt that a callback has left must not fail the calls of the next callback.
        }
    }

    @SuppressWarnings("ReferenceEquality") // The queue has not moved if the same object is first.
    private void watch() {
        Completion first = null;
        for (int lateChecks = 0; ; ) {
            LockSupport.parkNanos(CHECK_NANOS);
            synchronized (this) {
                Queue<Completion> queue = current;
                if (queue == null || queue.isEmpty()) {
                    isWatched = false;
                    return;
                }
                lateChecks = queue.peek() == first || isClosed || isOverdue(queue) ? lateChecks + 1 : 0;
                first = queue.peek();
                if (lateChecks == LATE_CHECKS) {
                    current = null;
                    isWatched = false;
                    threads.execute(() -> runSideBySide(queue));
                    return;
                }
            }
        }
    }

    private static boolean isOverdue(Queue<Completion> queue) {
        long now = System.nanoTime();
        return queue.stream().anyMatch(completion -> now - completion.deadlineNanos() >= 0);
    }
}

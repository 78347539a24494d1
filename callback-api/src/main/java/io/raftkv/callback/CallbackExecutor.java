package io.raftkv.callback;

import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the user's callbacks one after the other, on a thread of its own.
 *
 * <p>Threads: the client's event loop posts. Any thread may close.
 */
final class CallbackExecutor {
    private static final Logger log = LoggerFactory.getLogger(CallbackExecutor.class);
    private static final AtomicInteger threads = new AtomicInteger();

    /**
     * The session ends when this many callbacks wait. Otherwise slow callbacks would fill the memory and report events
     * far too late.
     */
    static final int MAX_WAITING = 4_096;

    private final RaftCallBack callBack;
    /** Guarded by this. The executor has a task for each, which takes the first one. */
    private final Deque<Call> waiting = new ArrayDeque<>();

    private final ExecutorService executor;
    private volatile @Nullable Thread thread;

    /** @param isNotice whether it reports a leadership, or the connection of this client */
    private record Call(Consumer<RaftCallBack> action, boolean isNotice) {}

    CallbackExecutor(RaftCallBack callBack) {
        this.callBack = callBack;
        this.executor = new ThreadPoolExecutor(1, 1, 0, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), this::newThread);
    }

    /** @param executor runs one task at a time; ended by {@link #close} */
    CallbackExecutor(RaftCallBack callBack, ExecutorService executor) {
        this.callBack = callBack;
        this.executor = executor;
    }

    private Thread newThread(Runnable work) {
        Thread made = new Thread(work, "raftkv-callback-events-" + threads.incrementAndGet());
        made.setDaemon(true);
        thread = made;
        return made;
    }

    /** Returns whether {@link #MAX_WAITING} callbacks wait. */
    synchronized boolean isFull() {
        return waiting.size() >= MAX_WAITING;
    }

    /** Appends an event of the service. */
    void post(Consumer<RaftCallBack> call) {
        add(new Call(call, false));
    }

    /** Appends a notice about a leadership or the connection, such as the result of a claim. */
    void postNotice(Consumer<RaftCallBack> call) {
        add(new Call(call, true));
    }

    /**
     * Lets a warning overtake all waiting events, because a successor may lead before they are done. Earlier notices stay before it.
     * Otherwise a win would be reported after its end.
     */
    synchronized void postWarning(Consumer<RaftCallBack> call) {
        postNotice(call);
        List<Call> noticesFirst = waiting.stream()
                .sorted(Comparator.comparing(next -> !next.isNotice))
                .toList();
        waiting.clear();
        waiting.addAll(noticesFirst);
    }

    /** Replaces all waiting callbacks. */
    synchronized void postLast(Consumer<RaftCallBack> call) {
        waiting.clear();
        postNotice(call);
    }

    /** Does nothing after {@link #close}. */
    private synchronized void add(Call call) {
        if (!executor.isShutdown()) {
            waiting.add(call);
            executor.execute(this::runNext);
        }
    }

    private synchronized @Nullable Call next() {
        return waiting.poll();
    }

    private void runNext() {
        Call next = next();
        try {
            if (next != null) {
                next.action.accept(callBack);
            }
        } catch (RuntimeException e) {
            log.error(
                    "a callback of {} threw an exception; the next one follows",
                    callBack.getClass().getName(),
                    e);
        }
    }

    /**
     * Removes all waiting callbacks. Waits up to 5 seconds for a running callback, unless that callback is the caller.
     */
    void close() {
        synchronized (this) {
            executor.shutdown();
            waiting.clear();
        }
        if (Thread.currentThread() == thread) {
            return;
        }
        try {
            if (!executor.awaitTermination(5, TimeUnit.SECONDS)) {
                log.warn(
                        "a callback of {} is still running 5 s after the client was closed",
                        callBack.getClass().getName());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}

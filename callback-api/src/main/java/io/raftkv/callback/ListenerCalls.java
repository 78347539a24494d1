package io.raftkv.callback;

import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Calls one listener of the program, one call at a time. Each listener has its own, so a slow one delays no other. There is no queue of
 * calls: the next one is chosen when the last one has returned. So nothing is reported that is over already.
 *
 * <p>Threads: any.
 */
final class ListenerCalls {
    /** Daemon threads that all clients of the process share. They are created as needed, and end when they are idle. */
    static final Executor THREADS = new ThreadPoolExecutor(
            0,
            Integer.MAX_VALUE,
            5,
            TimeUnit.SECONDS,
            new SynchronousQueue<>(),
            new DefaultThreadFactory("raftkv-listener", true));

    private static final Logger log = LoggerFactory.getLogger(ListenerCalls.class);
    private static final ThreadLocal<Boolean> inListener = ThreadLocal.withInitial(() -> false);

    private final Executor executor;
    private final Supplier<@Nullable Runnable> next;
    /** Completes when no call is due any more; null while none is. */
    private @Nullable CompletableFuture<Void> running;

    /** @param next returns the call that is due, or null. It is called by one thread at a time, and must not block */
    ListenerCalls(Executor executor, Supplier<@Nullable Runnable> next) {
        this.executor = executor;
        this.next = next;
    }

    /** Returns whether the caller is a listener. It must not wait for listeners, or two could wait for each other. */
    static boolean isCaller() {
        return inListener.get();
    }

    /** Makes the calls that are due. The future completes when all have returned. */
    CompletableFuture<Void> wake() {
        CompletableFuture<Void> started = new CompletableFuture<>();
        synchronized (this) {
            if (running != null) {
                return running.copy();
            }
            running = started;
        }
        continueLater(started);
        return started.copy();
    }

    private void continueLater(CompletableFuture<Void> done) {
        try {
            executor.execute(() -> callAll(done));
        } catch (RejectedExecutionException e) {
            log.error("the executor refuses to call a listener; shut it down only after the client is closed", e);
            synchronized (this) {
                running = null;
            }
            done.complete(null);
        }
    }

    private void callAll(CompletableFuture<Void> done) {
        for (Runnable due = take(); due != null; due = take()) {
            call(due);
        }
        done.complete(null);
    }

    /** Calls a listener on this thread, and logs what it throws. */
    static void call(Runnable listener) {
        try {
            asListener(listener::run);
        } catch (Throwable e) { // Also checked exceptions of other languages, and failed assertions.
            log.error("a listener threw an exception; its next call follows", e);
        }
        if (Thread.interrupted()) {
            log.debug("a listener left its thread interrupted; the next call must not fail because of that");
        }
    }

    /** Code of the program. */
    interface Call<E extends Exception> {
        void run() throws E, InterruptedException;
    }

    /** Runs code for which {@link #isCaller} is true. */
    static <E extends Exception> void asListener(Call<E> call) throws E, InterruptedException {
        boolean wasListener = isCaller();
        inListener.set(true);
        try {
            call.run();
        } finally {
            inListener.set(wasListener);
        }
    }

    private synchronized @Nullable Runnable take() {
        Runnable due = next.get();
        if (due == null) {
            running = null;
        }
        return due;
    }
}

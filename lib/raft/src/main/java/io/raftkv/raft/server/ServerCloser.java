package io.raftkv.raft.server;

import java.io.Closeable;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Closes a server once, on a thread of its own. So the caller can be a thread whose end the server waits for, or an interrupted
 * one.
 *
 * <p>Threads: any.
 */
final class ServerCloser {
    private static final Logger LOG = LoggerFactory.getLogger(ServerCloser.class);

    /** Longer than the limits of the steps together if an event loop hangs. */
    private static final long LIMIT_SECONDS = 60;

    private static final long CHECK_MS = 100;

    private final Closeable steps;
    private final AtomicBoolean hasBegun = new AtomicBoolean();
    private final AtomicBoolean hasThrown = new AtomicBoolean();
    private final CompletableFuture<Boolean> closed = new CompletableFuture<>();

    ServerCloser(Closeable steps) {
        this.steps = steps;
    }

    /** Starts to close the server, unless that has begun. */
    void begin() {
        if (hasBegun.compareAndSet(false, true)) {
            try {
                WorkerThread.runOnce("raftkv-raft-close", this::run);
            } catch (OutOfMemoryError noThread) {
                run();
            }
        }
    }

    private void run() {
        try {
            steps.close();
            closed.complete(true);
        } catch (Throwable e) {
            closed.completeExceptionally(e);
            LOG.warn("the server was not closed cleanly: {}", e.toString());
        }
    }

    /**
     * Waits until the server is closed, also if the thread is interrupted.
     *
     * @param waitsForCaller whether the server may be waiting for this thread. The call returns if this is true twice in a row
     * @throws IOException after the limit, and for the first caller after a step has failed
     */
    void await(BooleanSupplier waitsForCaller) throws IOException {
        boolean isInterrupted = false;
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(LIMIT_SECONDS);
        try {
            int suspicions = 0;
            while (suspicions < 2) {
                try {
                    closed.get(CHECK_MS, TimeUnit.MILLISECONDS);
                    return;
                } catch (InterruptedException e) {
                    isInterrupted = true;
                } catch (TimeoutException e) {
                    if (System.nanoTime() - end >= 0) {
                        throw new IOException(
                                "the server did not close within " + LIMIT_SECONDS + " s; its disk may hang", e);
                    }
                    suspicions = waitsForCaller.getAsBoolean() ? suspicions + 1 : 0;
                }
            }
        } catch (ExecutionException e) {
            if (hasThrown.compareAndSet(false, true)) {
                throw e.getCause() instanceof IOException failure ? failure : new IOException(e.getCause());
            }
        } finally {
            if (isInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }
}

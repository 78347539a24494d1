package io.raftkv.transfer.mirror;

import io.raftkv.transfer.Keyspace;
import io.raftkv.transfer.Visitor;
import io.raftkv.transfer.text.FailureText;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;

/**
 * Reads a keyspace on a thread of its own. The visitor gets no call after {@link #close}.
 *
 * <p>Threads: one calls.
 */
final class BackgroundRead implements AutoCloseable {
    private final CompletableFuture<Void> result = new CompletableFuture<>();
    private final Thread thread;

    BackgroundRead(Keyspace keys, Visitor visitor) {
        thread = new Thread(
                () -> {
                    try {
                        keys.read(visitor, (records, part) -> {});
                        result.complete(null);
                    } catch (Throwable e) {
                        result.completeExceptionally(e);
                    }
                },
                "raftkv-compare");
        thread.start();
    }

    /** Waits until all keys are read. */
    void finish() throws IOException {
        try {
            result.get();
        } catch (ExecutionException e) {
            throw new IOException(FailureText.of(e), e.getCause());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted");
        }
    }

    @Override
    public void close() {
        thread.interrupt();
        result.exceptionally(failure -> null).join();
    }
}

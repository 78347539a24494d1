package io.raftkv.callback;

import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * Tells the program that a lock or the owned slots may be gone. Each listener and each future gets a thread of its own.
 *
 * <p>Threads: any.
 */
final class Loss {
    private final CompletableFuture<Void> happened = new CompletableFuture<>();
    private final Executor executor;

    Loss(Executor executor) {
        this.executor = executor;
    }

    void report() {
        happened.complete(null);
    }

    /** There will be no loss. */
    void cancel() {
        happened.cancel(false);
    }

    CompletableFuture<Void> future() {
        return happened.thenRunAsync(() -> {}, executor);
    }

    void listen(Runnable listener) {
        Objects.requireNonNull(listener, "listener");
        happened.thenRunAsync(() -> ListenerCalls.call(listener), executor);
    }
}

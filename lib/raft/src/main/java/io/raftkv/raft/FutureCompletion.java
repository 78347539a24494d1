package io.raftkv.raft;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Completes a future with the result of a proposal or a query, or with the exception of the query. Threads: any. */
final class FutureCompletion<T extends @Nullable Object> implements Completion {
    private final CompletableFuture<T> future;

    /** @param future of the type that the request returns */
    FutureCompletion(CompletableFuture<T> future) {
        this.future = future;
    }

    @Override
    @SuppressWarnings("unchecked") // The caller has chosen the type.
    public void succeeded(@Nullable Object result) {
        future.complete((T) result);
    }

    @Override
    public void failed(RaftException failure) {
        Throwable cause = failure instanceof RaftException.QueryFailed ? failure.getCause() : null;
        future.completeExceptionally(cause == null ? failure : cause);
    }
}

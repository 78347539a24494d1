package io.raftkv.raft;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Receives the result of one proposal or read. Exactly one of the two methods is called, exactly once.
 *
 * <p>An exception from either method is logged and has no other effect.
 *
 * <p>Threads: called on the event loop of the group, or on the caller's thread if that loop has ended. If the state machine
 * has a {@link StateMachine#executor}, the success of a proposal or a read is reported there.
 */
public interface Completion {
    /**
     * The request succeeded.
     *
     * @param result of {@link StateMachine#apply} for a command, of the query for a read
     */
    void succeeded(@Nullable Object result);

    /** The request failed. The type of {@code failure} states whether a command may still be applied. */
    void failed(RaftException failure);

    /**
     * Starts a request, and returns its outcome. The stage fails with a {@link RaftException}, or with the exception of a query.
     *
     * @param <T> the type of the result, which is not checked
     */
    static <T extends @Nullable Object> CompletionStage<T> stage(Consumer<Completion> request) {
        CompletableFuture<T> outcome = new CompletableFuture<>();
        request.accept(new Completion() {
            @Override
            @SuppressWarnings("unchecked")
            public void succeeded(@Nullable Object result) {
                outcome.complete((T) result);
            }

            @Override
            public void failed(RaftException failure) {
                Throwable cause = failure instanceof RaftException.QueryFailed ? failure.getCause() : null;
                outcome.completeExceptionally(cause == null ? failure : cause);
            }
        });
        return outcome;
    }
}

package io.raftkv.callback;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reports the {@link SessionState} to a listener. Each loss of a session that it has seen is reported.
 *
 * <p>Threads: the client's event loop.
 */
final class SessionWatch implements SessionKeeper.Dependent {
    private final SessionKeeper keeper;
    private final Consumer<SessionState> listener;
    private final ListenerCalls calls;
    private volatile boolean isStopped;

    // What the listener was told last. These belong to the calls.
    private @Nullable EventSession seen;
    private SessionState reported = SessionState.LOST;

    SessionWatch(SessionKeeper keeper, Consumer<SessionState> listener, Executor executor) {
        this.keeper = keeper;
        this.listener = listener;
        calls = new ListenerCalls(executor, this::nextCall);
    }

    static SessionState stateOf(@Nullable EventSession session) {
        if (session == null || session.hasEnded()) {
            return SessionState.LOST;
        }
        return session.lease().period() == 0 ? SessionState.SUSPENDED : SessionState.ACTIVE;
    }

    private @Nullable Runnable nextCall() {
        if (reported == SessionState.LOST) {
            seen = keeper.session();
        }
        SessionState now = stateOf(seen);
        if (isStopped || now == reported) {
            return null;
        }
        reported = now;
        return () -> listener.accept(now);
    }

    @Override
    public void restore(EventSession session) {
        calls.wake();
    }

    @Override
    public void leaseChanged() {
        calls.wake();
    }

    @Override
    public CompletableFuture<?> stop() {
        isStopped = true;
        return calls.wake();
    }
}

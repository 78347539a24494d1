package io.raftkv.callback;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * The session that owns the slots of a view. That is the one in which the view is first used, and never a later one.
 *
 * <p>Threads: any; the methods of {@link SessionKeeper.Dependent} run on the client's event loop.
 */
final class SlotOwner implements SessionKeeper.Dependent {
    private final SessionKeeper keeper;
    private final Loss loss;
    private @Nullable EventSession session;
    /** The period of the lease when the program first asked for the loss; -1 before. */
    private long period = -1;

    SlotOwner(SessionKeeper keeper, Executor executor) {
        this.keeper = keeper;
        this.loss = new Loss(executor);
    }

    private synchronized @Nullable EventSession bound() {
        session = session == null ? keeper.session() : session;
        return session;
    }

    /** Returns the id of the session. Throws if it has ended. */
    long id() {
        EventSession owner = bound();
        if (owner == null || owner.hasEnded()) {
            throw keeper.closed().isDone()
                    ? SessionKeeper.clientClosed()
                    : new CoordinatorException(
                            CoordinatorException.SESSION_EXPIRED,
                            "the session of these slots has ended; call owned() again for the new session",
                            false);
        }
        return owner.id();
    }

    /** Only from now on does the client keep this object. Programs may make a view for each write. */
    synchronized Loss loss() {
        if (period < 0) {
            period = presentPeriod();
            keeper.execute(() -> {
                keeper.add(this);
                leaseChanged();
            });
        }
        return loss;
    }

    private long presentPeriod() {
        EventSession owner = bound();
        return owner == null ? 0 : owner.lease().period();
    }

    @Override
    public synchronized void leaseChanged() {
        if (period == 0 || period != presentPeriod()) {
            stop();
        }
    }

    @Override
    public CompletableFuture<?> stop() {
        keeper.remove(this);
        loss.report();
        return CompletableFuture.completedFuture(null);
    }
}

package io.raftkv.callback;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * A lock that this client has received from {@link ServiceClient#lock}.
 *
 * <pre>{@code
 * try (FencedLock lock = service.lock("invoice-7")) {
 *     store.write(invoice, lock.token()); // The store refuses tokens below the largest that it has seen.
 * }
 * }</pre>
 *
 * <p>The lock is lost with the session, and does not return. A process can stand still between {@link #isHeld} and its next step, so only
 * the token keeps it from acting late.
 *
 * <p>Threads: any. The lock belongs to this object and not to a thread, so it is not reentrant.
 */
public final class FencedLock implements AutoCloseable {
    private final SessionKeeper keeper;
    private final Claims claims;
    private final Claim claim;
    private final long token;

    FencedLock(SessionKeeper keeper, Claims claims, Claim claim, long token) {
        this.keeper = keeper;
        this.claims = claims;
        this.claim = claim;
        this.token = token;
    }

    /** Returns the fencing token. It is larger than those of all earlier holders of this lock. See {@link Slots#fencedBy}. */
    public long token() {
        return token;
    }

    /**
     * Returns whether this client is certain to hold the lock now, without blocking. It turns false before another client can get the lock.
     * It turns true again if the coordinator confirms that the session has survived.
     */
    public boolean isHeld() {
        return claim.tenure() != null;
    }

    /** Returns for how long {@link #isHeld} stays true at least. Each heartbeat extends this. */
    public Duration remaining() {
        return claim.remaining();
    }

    /** Releases the lock. If the coordinator does not reply within the session's time-out, the release continues in the background. */
    @Override
    public void close() {
        keeper.awaitRelease(CompletableFuture.completedFuture(null), claims.withdraw(claim));
    }
}

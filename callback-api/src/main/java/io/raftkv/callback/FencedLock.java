package io.raftkv.callback;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * A lock that this client has received from {@link ServiceClient#lock}, or a permit from {@link ServiceClient#acquire}.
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
 * <p>Threads: any. The lock belongs to this object and not to a thread, so it is not reentrant. {@link ReentrantFencedLock} is.
 */
public final class FencedLock implements AutoCloseable {
    private final SessionKeeper keeper;
    private final Claims claims;
    private final Claim claim;
    private final Loss loss;

    /** The calls of {@link #run}. Guarded by itself. */
    private final List<Run> runs = new ArrayList<>();

    FencedLock(SessionKeeper keeper, Claims claims, Claim.Role role, Executor executor) {
        this.keeper = keeper;
        this.claims = claims;
        this.loss = new Loss(executor);
        this.claim = claims.create(role, this::changed);
    }

    Claim claim() {
        return claim;
    }

    /**
     * Waits for the lock. Returns false if others had it at the end of the time; then, and after an exception, the claim is withdrawn.
     *
     * @param limitNanos with 0, the time is that of one request, or ends when the session is no longer certain
     * @param graceNanos how long to wait for a reply after the time
     */
    boolean take(long limitNanos, long requestNanos, long graceNanos) throws InterruptedException {
        boolean isTaken = false;
        try {
            if (limitNanos <= 0) {
                keeper.execute(claim::stopWaiting);
            }
            CompletableFuture<?> decided =
                    CompletableFuture.anyOf(claim.held, claims.start(claim).thenCompose(queued -> claim.refused));
            if (limitNanos <= 0) {
                awaitWhileCertain(decided, requestNanos - graceNanos);
            } else if (!completes(decided, limitNanos)) {
                keeper.execute(claim::stopWaiting);
            }
            if (!completes(decided, graceNanos)) {
                throw SessionKeeper.noReply("QUEUE.JOIN");
            }
            isTaken = completes(claim.held, 0);
            return isTaken;
        } finally {
            if (!isTaken) {
                claims.withdraw(claim);
            }
        }
    }

    private void awaitWhileCertain(CompletableFuture<?> future, long limitNanos) throws InterruptedException {
        long endNanos = System.nanoTime() + limitNanos;
        long restNanos;
        do {
            EventSession session = keeper.session();
            restNanos = Math.min(
                    endNanos - System.nanoTime(),
                    session == null ? 0 : session.lease().remainingNanos());
        } while (restNanos > 0 && !completes(future, restNanos));
    }

    private static boolean completes(CompletableFuture<?> future, long nanos) throws InterruptedException {
        try {
            future.get(nanos, TimeUnit.NANOSECONDS);
            return true;
        } catch (TimeoutException e) {
            return false;
        } catch (ExecutionException e) {
            throw e.getCause() instanceof CoordinatorException known
                    ? known.here()
                    : new IllegalStateException("the wait for a lock failed", e.getCause());
        }
    }

    /** Returns the fencing token. It is larger than those of all who asked for this lock earlier. See {@link Slots#fencedBy}. */
    public long token() {
        return claim.held.join().token();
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

    /**
     * Returns a future that completes when {@link #isHeld} first turns false, on a thread for listeners. It fails if this lock is closed
     * before; closing its client counts as a loss. Close the lock after a loss too, because its session may survive.
     */
    public CompletableFuture<Void> lost() {
        return loss.future();
    }

    /** Calls a listener once, when {@link #lost} completes. What it throws is logged. */
    public void onLost(Runnable listener) {
        loss.listen(listener);
    }

    /**
     * Does work on this thread, and interrupts it when {@link #isHeld} turns false. If another thread closes this lock or its client
     * meanwhile, the next holder waits until the work has returned.
     *
     * @throws CoordinatorException with the code LOST if the lock was not certain all the time. What the work threw then is suppressed in it
     */
    public <E extends Exception> void run(Work<E> work) throws E, InterruptedException {
        Run run;
        synchronized (runs) {
            Claim.Tenure now = claim.tenure();
            if (now == null) {
                throw notHeld();
            }
            run = new Run(keeper, now, claim::tenure);
            runs.add(run);
        }
        try {
            run.call(work);
        } catch (Exception e) {
            if (run.isCurrent()) {
                throw e;
            }
            CoordinatorException lost = notHeld();
            lost.addSuppressed(e);
            throw lost;
        } finally {
            synchronized (runs) {
                runs.remove(run);
            }
            run.end();
        }
        if (!run.isCurrent()) {
            throw notHeld();
        }
    }

    CoordinatorException notHeld() {
        return new CoordinatorException(
                CoordinatorException.LOST,
                "the lock " + claim.name() + " was closed, or may be lost; close it, and take it again",
                false);
    }

    /** Returns whether this lock was received, and has not been certain all the time since. */
    boolean hasLapsed() {
        return claim.held.isDone()
                && !claim.held.isCompletedExceptionally()
                && !claim.held.join().equals(claim.tenure());
    }

    /** Returns a future that completes when the work that runs now has ended. */
    private CompletableFuture<Void> changed() {
        if (hasLapsed()) {
            loss.report();
        }
        synchronized (runs) {
            return CompletableFuture.allOf(runs.stream().map(Run::follow).toArray(CompletableFuture<?>[]::new));
        }
    }

    /** Releases the lock. If the coordinator does not reply within the session's time-out, the release continues in the background. */
    @Override
    public void close() {
        loss.cancel();
        claim.renounce();
        CompletableFuture<Void> stopped = changed();
        keeper.awaitRelease(stopped, stopped.thenCompose(nothing -> claims.withdraw(claim)));
    }
}

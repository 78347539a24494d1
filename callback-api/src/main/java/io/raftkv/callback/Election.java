package io.raftkv.callback;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The candidacy of this client in an election, until it is closed. {@link ServiceClient#lead} also runs and stops the work of the leader.
 * After {@link ServiceClient#elect}, the program does that itself:
 *
 * <pre>{@code
 * try (Election election = service.elect("scheduler", "10.0.0.7:9000")) {
 *     while (election.awaitLeadership()) {
 *         runOneJob();
 *     }
 * }
 * }</pre>
 *
 * <p>Candidates lead in the order of their arrival. A leader stays until it resigns or its session ends; nobody can oust it. After a lost
 * session, the candidate stands again by itself. A process can stand still between {@link #isLeader} and its next step, so only the
 * {@link #token} keeps it from acting late.
 *
 * <p>Threads: any.
 */
public final class Election implements AutoCloseable {
    /**
     * Is told when the leadership begins and ends. The two calls alternate. No other listener delays them, and a leadership that is over
     * before its call is not reported. They may block and use the client.
     */
    @FunctionalInterface
    public interface Listener {
        /**
         * This client leads. After a short break of the connection, the token can be the same as before. If this call still runs when the
         * leadership ends, its thread is interrupted.
         *
         * @param election tells whether it still does
         * @param token see {@link Election#token}
         */
        void onElected(Election election, long token);

        /** This client no longer leads, or is no longer certain to. Stop what only the leader may do. */
        default void onRevoked() {}
    }

    private final SessionKeeper keeper;
    private final Claims claims;
    private final Elections elections;
    private final Claim.Role role;
    private final Listener listener;
    private final ListenerCalls calls;
    private final @Nullable LeaderWork work;
    private final SessionKeeper.Dependent ending = this::stop;

    /** Guards the next two fields, and is notified when the leadership may have changed. */
    private final Object changes = new Object();

    private volatile Claim claim;
    private boolean isClosed;

    /** The leadership that the listener was told, or null. Only {@link #calls} changes it. */
    private volatile @Nullable Reported reported;

    private record Reported(Claim.Tenure tenure, Interruption interruption) {}

    private record Withdrawal(CompletableFuture<Void> told, CompletableFuture<Void> left) {}

    /** @param runner null if the leader has no work that the library runs */
    Election(
            SessionKeeper keeper,
            Claims claims,
            Elections elections,
            Claim.Role role,
            Listener listener,
            Executor executor,
            LeaderWork.@Nullable Runner runner) {
        this.keeper = keeper;
        this.claims = claims;
        this.elections = elections;
        this.role = role;
        this.listener = listener;
        calls = new ListenerCalls(executor, this::nextCall);
        work = runner == null ? null : new LeaderWork(this::tenure, this::beginResignation, keeper, runner);
        claim = claims.create(role, this::changed);
    }

    /** Completes when this candidate is in the queue. */
    CompletableFuture<Void> start() {
        return keeper.onLoop(() -> {
            keeper.add(ending);
            return elections.stand(this, claim);
        });
    }

    /**
     * Returns whether this client is certain to lead now, without blocking. It turns false before another candidate can lead, also while
     * listeners are slow or the coordinator is out of reach.
     */
    public boolean isLeader() {
        return claim.tenure() != null;
    }

    private Claim.@Nullable Tenure tenure() {
        return claim.tenure();
    }

    /** Returns the fencing token while this client leads. It is larger than those of all earlier leaders of this election. See {@link Slots#fencedBy}. */
    public OptionalLong token() {
        Claim.Tenure now = claim.tenure();
        return now == null ? OptionalLong.empty() : OptionalLong.of(now.token());
    }

    /** Returns for how long {@link #isLeader} stays true at least. Each heartbeat extends this. */
    public Duration remaining() {
        return claim.remaining();
    }

    /** Waits until this client leads, without a time limit. Returns false if the election or its client is closed. */
    public boolean awaitLeadership() throws InterruptedException {
        return awaitLeadership(ChronoUnit.FOREVER.getDuration());
    }

    /** Waits until this client leads. Returns false after the time-out, or if the election or its client is closed. */
    public boolean awaitLeadership(Duration timeout) throws InterruptedException {
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
        long limitNanos = TimeUnit.NANOSECONDS.convert(timeout);
        long startNanos = System.nanoTime();
        synchronized (changes) {
            while (!isLeader()) {
                long restNanos = limitNanos - (System.nanoTime() - startNanos);
                if (isClosed || restNanos <= 0) {
                    return false;
                }
                TimeUnit.NANOSECONDS.timedWait(changes, restNanos);
            }
            return true;
        }
    }

    private CompletableFuture<Void> changed() {
        synchronized (changes) {
            changes.notifyAll();
        }
        CompletableFuture<Void> called =
                calls.wake(); // First: from then on, no call begins for a leadership that has ended.
        Reported last = reported;
        if (last != null && !last.tenure.equals(tenure())) {
            last.interruption.requestOfListener();
        }
        return CompletableFuture.allOf(called, followWork());
    }

    private CompletableFuture<Void> followWork() {
        return work == null ? CompletableFuture.completedFuture(null) : work.follow();
    }

    private @Nullable Runnable nextCall() {
        Claim.Tenure now = tenure();
        Reported last = reported;
        if (last != null && !last.tenure.equals(now)) {
            reported = null;
            return listener::onRevoked;
        } else if (last == null && now != null) {
            Interruption interruption = new Interruption();
            reported = new Reported(now, interruption);
            return () -> interruption.run(() -> listener.onElected(this, now.token()));
        }
        return null;
    }

    /** Gives up the leadership or the place in the queue as {@link #close} does, and stands again behind all other candidates. */
    public void resign() {
        await(withdraw(false));
    }

    /** Resigns without blocking. The future completes when the listener and the work have returned. */
    CompletableFuture<Void> beginResignation() {
        return withdraw(false).told;
    }

    /**
     * Ends the candidacy. {@link #isLeader} turns false at once. The successor leads when {@link Listener#onRevoked} has returned, or after
     * the time for a request. It never leads before the {@link Work} has returned. This method waits for the time of a request at most, and
     * not at all if a listener or the work calls it.
     */
    @Override
    public void close() {
        await(withdraw(true));
    }

    private void await(Withdrawal withdrawal) {
        keeper.awaitRelease(withdrawal.told, withdrawal.left);
    }

    private Withdrawal withdraw(boolean forGood) {
        Claim old;
        Claim next;
        synchronized (changes) {
            old = claim;
            old.renounce();
            isClosed |= forGood;
            next = isClosed ? old : claims.create(role, this::changed);
            claim = next;
        }
        // No caller gets a refusal of the new claim, so it is repeated.
        next.queued.complete(null);
        CompletableFuture<Void> told = changed();
        CompletableFuture<Void> left = followWork()
                .thenCompose(nothing -> keeper.onLoop(() -> keeper.atMost(told)))
                .thenCompose(nothing -> replace(old, next));
        return new Withdrawal(told, left);
    }

    private CompletableFuture<Void> replace(Claim old, Claim next) {
        CompletableFuture<Void> leaving = claims.withdraw(old);
        if (next == old) {
            keeper.remove(ending);
            elections.remove(this);
        } else {
            elections.stand(this, next);
        }
        return leaving;
    }

    private CompletableFuture<Void> stop() {
        synchronized (changes) {
            isClosed = true;
            claim.renounce();
        }
        return changed();
    }
}

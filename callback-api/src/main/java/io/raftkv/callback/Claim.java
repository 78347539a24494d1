package io.raftkv.callback;

import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One place in the queue of an election or lock. If the session is lost, the claim takes a new place at the end, unless it is a lock that
 * its caller has received.
 *
 * <p>Threads: the client's event loop. Any thread may call {@link #renounce}, {@link #outlastClose}, {@link #tenure} and {@link #remaining}, and use the futures.
 */
final class Claim {
    private static final int MAX_TEXT_BYTES = 256;

    /** Completes when the claim is in the queue for the first time. If it holds the role at once, {@link #held} completes before. */
    final CompletableFuture<Void> queued = new CompletableFuture<>();
    /** Completes when the claim holds the role for the first time. */
    final CompletableFuture<Tenure> held = new CompletableFuture<>();
    /**
     * Completes if the coordinator replies after {@link #stopWaiting} that others have the lock. Silence does not say so: the claim may have
     * got its role while the lease has lapsed.
     */
    final CompletableFuture<Void> refused = new CompletableFuture<>();

    private final SessionKeeper keeper;
    private final long number;
    private final Role role;
    private final Runnable onChange;

    /** The session of the last request. */
    private @Nullable EventSession joinedIn;
    /** Each request waits for the last one, so that none overtakes another. */
    private CompletableFuture<?> lastRequest = CompletableFuture.completedFuture(null);
    /** The session to join in when its lease returns. */
    private @Nullable EventSession deferredIn;
    /** False only if the coordinator has replied to the last request that it has no such claim. */
    private boolean mayExist;

    private boolean isTry;

    private volatile @Nullable Grant grant;
    private volatile boolean isRenounced;
    private volatile boolean outlastsClose;

    /**
     * @param label describes this client to others
     * @param limit the most holders at one time that this claim allows
     */
    record Role(boolean isElection, String name, String label, int limit) {
        Role {
            check("the name", name, 1);
            check("the label", label, 0);
            if (limit < 1) {
                throw new IllegalArgumentException("a semaphore has " + limit + " permits; allowed: from 1 up");
            }
        }

        String[] toArgs() {
            String kind = isElection ? "ELECTION" : "LOCK";
            return limit == 1
                    ? new String[] {kind, name, label}
                    : new String[] {kind, name, label, Integer.toString(limit)};
        }

        String[] toArgsOfTry() {
            return new String[] {"LOCK", name, label, Integer.toString(limit), "TRY"};
        }

        private static void check(String what, String text, int least) {
            int bytes = text.getBytes(StandardCharsets.UTF_8).length;
            if (bytes < least || bytes > MAX_TEXT_BYTES) {
                throw new IllegalArgumentException(
                        what + " has " + bytes + " bytes in UTF-8; allowed: " + least + " to " + MAX_TEXT_BYTES);
            }
        }
    }

    /** A time in which a claim has held its role without a lapse of the lease. */
    record Tenure(long token, long period) {}

    private record Grant(Lease lease, long token) {}

    /** @param onChange called when {@link #tenure} may have changed */
    Claim(SessionKeeper keeper, long number, Role role, Runnable onChange) {
        this.keeper = keeper;
        this.number = number;
        this.role = role;
        this.onChange = onChange;
    }

    long number() {
        return number;
    }

    String name() {
        return role.name;
    }

    /** Returns null unless this claim is certain to hold its role now. */
    @Nullable
    Tenure tenure() {
        Grant present = grant;
        long period = present == null || isRenounced ? 0 : present.lease.period();
        return present == null || period == 0 ? null : new Tenure(present.token, period);
    }

    /** Returns for how long this claim is certain to hold its role. */
    Duration remaining() {
        Grant present = grant;
        return present == null || isRenounced ? Duration.ZERO : Duration.ofNanos(present.lease.remainingNanos());
    }

    /** See {@link SessionKeeper.Dependent#restore}. */
    void restore(EventSession session) {
        if (role.isElection || !held.isDone()) {
            join(session, 0);
        }
    }

    /** Turns this claim into a try: with one command it gets its lock, or leaves the queue. So no lock goes to a caller that has given up. */
    void stopWaiting() {
        isTry = true;
        EventSession session = keeper.session();
        if (joinedIn != null && session != null) {
            restore(session);
        }
    }

    private void join(EventSession session, int failures) {
        deferredIn = null;
        if (isRenounced || refused.isDone() || session.hasEnded()) {
            return;
        } else if (!role.isElection && session.lease().period() == 0) {
            deferredIn = session; // Callers that give up during an outage must not pile up requests.
            return;
        }
        joinedIn = session;
        boolean asTry = isTry;
        inTurn(() -> sendJoin(session, asTry))
                .thenAccept(row -> {
                    if (row.get(1).asLong() != 0) {
                        granted(session, row.get(0).asLong());
                    } else if (asTry) {
                        refused.complete(null);
                    }
                    queued.complete(null);
                })
                .exceptionally(failure -> {
                    keeper.failed(
                            "wait for " + role.name, failure, queued, failures, () -> join(session, failures + 1));
                    return null;
                });
    }

    /** Below feature level 6, a try joins the queue, and {@link #leave} takes it out. A node of release 0.4 replies ERR to the option. */
    private CompletableFuture<List<RespValue>> sendJoin(EventSession session, boolean asTry) {
        mayExist = true;
        return send(session, "QUEUE.JOIN", asTry ? role.toArgsOfTry() : role.toArgs())
                .exceptionallyCompose(failure -> asTry && CoordinatorException.has(failure, "ERR")
                        ? send(session, "QUEUE.JOIN", role.toArgs())
                        : CompletableFuture.failedFuture(failure))
                .thenApply(reply -> {
                    List<RespValue> row = reply.asRow(2);
                    mayExist = row.get(0).asLong() != 0;
                    return row;
                });
    }

    private <T> CompletableFuture<T> inTurn(Supplier<CompletableFuture<T>> request) {
        CompletableFuture<T> reply =
                lastRequest.handle((result, failure) -> request).thenCompose(Supplier::get);
        lastRequest = reply;
        return reply;
    }

    private CompletableFuture<RespValue> send(EventSession session, String command, String... more) {
        Stream<String> head = Stream.of(command, Long.toString(session.id()), Long.toString(number));
        return keeper.send(session, Stream.concat(head, Stream.of(more)).toArray(String[]::new));
    }

    /** This claim has got its role. */
    void granted(EventSession session, long token) {
        grant = new Grant(session.lease(), token);
        leaseChanged();
    }

    void leaseChanged() {
        Tenure now = tenure();
        if (now != null) {
            held.complete(now);
        } else if (deferredIn != null) {
            restore(deferredIn);
        }
        onChange.run();
    }

    /** Makes this claim report that it does not hold its role, for good. That must come before {@link #leave}. */
    void renounce() {
        isRenounced = true;
    }

    boolean isRenounced() {
        return isRenounced;
    }

    /** Leaves the queue. The future completes when that is committed, or the session has ended. */
    CompletableFuture<Void> leave() {
        EventSession session = joinedIn;
        joinedIn = null;
        if (session == null) {
            return lastRequest.handle((reply, failure) -> null);
        }
        // A try without a reply may still take the lock, so this is decided after that reply.
        return keeper.release(
                session,
                inTurn(() ->
                        mayExist ? send(session, "QUEUE.LEAVE") : CompletableFuture.completedFuture(RespValue.ok())));
    }

    /** Lets this claim hold its role after {@link #stop}, for as long as the session lasts. */
    void outlastClose() {
        outlastsClose = true;
    }

    /** The client is being closed. */
    void stop() {
        if (!outlastsClose) {
            renounce();
        }
        queued.completeExceptionally(SessionKeeper.clientClosed());
        held.completeExceptionally(SessionKeeper.clientClosed());
        onChange.run();
    }
}

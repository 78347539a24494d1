package io.raftkv.callback;

import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One place in the queue of an election or lock. If the session is lost, the claim takes a new place at the end, unless it is a lock that
 * its caller has received.
 *
 * <p>Threads: the client's event loop. Any thread may call {@link #renounce}, {@link #tenure} and {@link #remaining}, and use the futures.
 */
final class Claim {
    private static final int MAX_TEXT_BYTES = 256;

    /** Completes when the claim is in the queue for the first time. If it holds the role at once, {@link #held} completes before. */
    final CompletableFuture<Void> queued = new CompletableFuture<>();
    /** Completes with the token when the claim holds the role for the first time. */
    final CompletableFuture<Long> held = new CompletableFuture<>();

    private final SessionKeeper keeper;
    private final long number;
    private final Role role;
    private final Runnable onChange;

    /** The session of the last request. */
    private @Nullable EventSession joinedIn;
    /** Each request waits for the last one, so that none overtakes another. */
    private CompletableFuture<?> lastRequest = CompletableFuture.completedFuture(null);

    private volatile @Nullable Grant grant;
    private volatile boolean isRenounced;

    /** @param label describes this client to others */
    record Role(boolean isElection, String name, String label) {
        Role {
            check("the name", name, 1);
            check("the label", label, 0);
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

    private void join(EventSession session, int failures) {
        if (isRenounced || session.hasEnded()) {
            return;
        }
        joinedIn = session;
        String kind = role.isElection ? "ELECTION" : "LOCK";
        request(session, "QUEUE.JOIN", kind, role.name, role.label)
                .thenAccept(reply -> {
                    List<RespValue> row = reply.asRow(2);
                    if (row.get(1).asLong() != 0) {
                        granted(session, row.get(0).asLong());
                    }
                    queued.complete(null);
                })
                .exceptionally(failure -> {
                    keeper.failed(
                            "wait for " + role.name, failure, queued, failures, () -> join(session, failures + 1));
                    return null;
                });
    }

    private CompletableFuture<RespValue> request(EventSession session, String command, String... more) {
        String[] args = Stream.concat(
                        Stream.of(command, Long.toString(session.id()), Long.toString(number)), Stream.of(more))
                .toArray(String[]::new);
        CompletableFuture<RespValue> reply =
                lastRequest.handle((result, failure) -> session).thenCompose(in -> keeper.send(in, args));
        lastRequest = reply;
        return reply;
    }

    /** This claim is the first of its queue. */
    void granted(EventSession session, long token) {
        grant = new Grant(session.lease(), token);
        leaseChanged();
    }

    void leaseChanged() {
        Tenure now = tenure();
        if (now != null) {
            held.complete(now.token);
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
        return keeper.release(session, request(session, "QUEUE.LEAVE"));
    }

    /** The client is being closed. */
    void stop() {
        renounce();
        queued.completeExceptionally(SessionKeeper.clientClosed());
        held.completeExceptionally(SessionKeeper.clientClosed());
    }
}

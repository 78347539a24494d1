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
    /** Completes when the claim holds the role for the first time. */
    final CompletableFuture<Tenure> held = new CompletableFuture<>();

    private final SessionKeeper keeper;
    private final long number;
    private final Role role;
    private final Runnable onChange;

    /** The session of the last request. */
    private @Nullable EventSession joinedIn;
    /** Each request waits for the last one, so that none overtakes another. */
    private CompletableFuture<?> lastRequest = CompletableFuture.completedFuture(null);
    /** See {@link #askWhetherTaken}. */
    private @Nullable CompletableFuture<Void> behindOthers;

    private volatile @Nullable Grant grant;
    private volatile boolean isRenounced;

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

    /**
     * Returns a future that completes if the coordinator replies, to a request from now on, that this claim must wait. Silence does not say
     * so: the claim may have got its role while the lease has lapsed.
     */
    CompletableFuture<Void> askWhetherTaken() {
        CompletableFuture<Void> asking = new CompletableFuture<>();
        behindOthers = asking;
        if (joinedIn != null) {
            join(joinedIn, 0);
        }
        return asking;
    }

    private void join(EventSession session, int failures) {
        if (isRenounced || session.hasEnded()) {
            return;
        }
        joinedIn = session;
        CompletableFuture<Void> asking = behindOthers;
        request(session, "QUEUE.JOIN", role.toArgs())
                .thenAccept(reply -> {
                    List<RespValue> row = reply.asRow(2);
                    if (row.get(1).asLong() != 0) {
                        granted(session, row.get(0).asLong());
                    } else if (asking != null) {
                        asking.complete(null);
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

    /** This claim has got its role. */
    void granted(EventSession session, long token) {
        grant = new Grant(session.lease(), token);
        leaseChanged();
    }

    void leaseChanged() {
        Tenure now = tenure();
        if (now != null) {
            held.complete(now);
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
        onChange.run();
    }
}

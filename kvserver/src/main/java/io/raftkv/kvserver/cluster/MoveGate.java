package io.raftkv.kvserver.cluster;

import io.raftkv.config.HostPort;
import io.raftkv.kvserver.cluster.RoomRequest.Verdict;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.ledger.Ledger;
import io.raftkv.protocol.Feature;
import io.raftkv.protocol.ShardSize;
import io.raftkv.raft.Completion;
import io.raftkv.raft.GroupStatus;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.ReplicaId;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets a shard of this leader move when each target has reserved room for it; see {@link ArrivingShards}. All leaders ask their targets in the
 * order of the ids, and release what they have at the first refusal. So two moves never hold room that the other one waits for.
 *
 * <p>Threads: the control thread. Replies arrive on any thread.
 */
public final class MoveGate {
    private static final Logger LOG = LoggerFactory.getLogger(MoveGate.class);

    private static final String FOR_ROOM = "waiting for room: ";
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    /** The rounds of a move that is under way ask no more often than this. */
    private static final long RENEWAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** A shard shrinks a little below its limit, so that new writes do not keep it above. */
    private static final int SLACK_PART = 16;

    /** Sends a command to another server. */
    public interface Peers {
        /** The result completes or fails within some seconds. */
        CompletableFuture<RespValue> send(HostPort server, String[] command);
    }

    /** One pass over the targets of a shard. */
    private record Poll(List<ReplicaId> targets, long begunNanos, CompletableFuture<Verdict> verdict) {}

    private final ShardTable table;
    private final Peers peers;
    private final Runnable roundSoon;
    private final Map<ShardGroup, Poll> polls = new HashMap<>();
    private final Map<ShardGroup, CompletableFuture<?>> snapshots = new HashMap<>();

    /** @param roundSoon called on any thread when the targets of a shard are ready */
    MoveGate(ShardTable table, Peers peers, Runnable roundSoon) {
        this.table = table;
        this.peers = peers;
        this.roundSoon = roundSoon;
    }

    /** Returns whether the shard may move to these voters now. Otherwise a later round must call this again. */
    boolean admits(ShardGroup group, SortedSet<ReplicaId> voters) {
        return poll(group, voters, false);
    }

    /** Renews the reservations of a move that is under way. */
    void renew(ShardGroup group, SortedSet<ReplicaId> voters) {
        poll(group, voters, true);
    }

    private boolean poll(ShardGroup group, SortedSet<ReplicaId> voters, boolean hasBegun) {
        GroupStatus status = group.group().status();
        List<ReplicaId> targets = voters.stream()
                .filter(voter -> !status.configuration().voters().contains(voter))
                .toList();
        Poll last = polls.get(group);
        if (last != null && !last.verdict.isDone()) {
            return false;
        } else if (last != null && !last.targets.equals(targets)) {
            end(group, last, targets);
            last = null;
        }
        if (targets.isEmpty() || !Feature.ROOM_FOR_REPLICAS.isIn(table.state().level())) {
            return true;
        }
        long now = group.group().loop().nowNanos();
        if (last != null) {
            String note = apply(group, last.verdict.join());
            if (!last.verdict.join().isReserved()) {
                snapshots.remove(group);
            }
            group.setMoveNote(hasBegun ? "" : note);
            long age = now - last.begunNanos;
            if (!hasBegun && note.isEmpty() && hasSnapshot(group) && age < ArrivingShards.LEASE_NANOS / 2) {
                return true;
            } else if (age < (hasBegun ? RENEWAL_NANOS : PAUSE_NANOS)) {
                return false;
            }
        }
        CompletableFuture<Verdict> verdict =
                ask(group.shard(), targets, 0, status.commitIndex(), group.size(), hasBegun);
        polls.put(group, new Poll(targets, now, verdict));
        verdict.thenAccept(all -> {
            if (!hasBegun && all.waitsFor().isEmpty()) {
                roundSoon.run();
            }
        });
        return false;
    }

    /**
     * A new replica passes through all states since the last snapshot, and those may be larger than the reservation. So the leader takes one
     * first. If that fails, the shard moves without: a full disk is a reason to move it.
     */
    private boolean hasSnapshot(ShardGroup group) {
        return snapshots.computeIfAbsent(group, this::takeSnapshot).isDone();
    }

    private CompletableFuture<?> takeSnapshot(ShardGroup group) {
        CompletableFuture<Boolean> ended = new CompletableFuture<>();
        ended.thenRun(roundSoon);
        group.group().takeSnapshot(new Completion() {
            @Override
            public void succeeded(@Nullable Object index) {
                ended.complete(true);
            }

            @Override
            public void failed(RaftException failure) {
                LOG.info(
                        "shard {}: could not take a snapshot ({}); moving without",
                        group.shard(),
                        failure.getMessage());
                ended.complete(false);
            }
        });
        return ended;
    }

    /** Lets the shard shrink as far as its targets require. Returns what the move waits for. */
    private static String apply(ShardGroup group, Verdict verdict) {
        long max = verdict.maxBytes();
        group.evictDownTo(max == Long.MAX_VALUE ? max : max - max / SLACK_PART);
        ShardSize size = group.size();
        return verdict.waitsFor().isEmpty() && size.bytes() > max
                ? FOR_ROOM + "the shard evicts keys first; it has " + Ledger.text(size.bytes())
                        + ", and its target takes " + Ledger.text(max)
                : verdict.waitsFor();
    }

    /** Asks the targets from {@code first} on, and returns the strictest verdict. The result never fails. */
    private CompletableFuture<Verdict> ask(
            int shard, List<ReplicaId> targets, int first, long index, ShardSize size, boolean hasBegun) {
        if (first == targets.size()) {
            return CompletableFuture.completedFuture(new Verdict(true, Long.MAX_VALUE, ""));
        }
        ReplicaId target = targets.get(first);
        RoomRequest request = new RoomRequest(shard, target.incarnation(), table.serverId(), index, size, hasBegun);
        return send(target, request.toCommand())
                .thenApply(reply -> reply.isError() ? unasked(target, reply.errorMessage()) : verdictOf(reply))
                .exceptionally(failure -> unasked(target, textOf(RespClient.causeOf(failure))))
                .thenCompose(own -> {
                    if (!own.isReserved() && !hasBegun) {
                        return release(shard, targets.subList(0, first)).thenApply(released -> own);
                    }
                    return ask(shard, targets, first + 1, index, size, hasBegun).thenApply(rest -> stricter(own, rest));
                });
    }

    private static Verdict verdictOf(RespValue reply) {
        Verdict its = Verdict.of(reply);
        return its.waitsFor().isEmpty()
                ? its
                : new Verdict(its.isReserved(), its.maxBytes(), FOR_ROOM + its.waitsFor());
    }

    private Verdict unasked(ReplicaId target, String why) {
        return Verdict.refused(
                "moving: " + table.nameOf(target) + " has nothing yet, and cannot be asked for room (" + why + ")");
    }

    private static String textOf(Throwable failure) {
        return failure.getMessage() == null ? "time-out" : failure.getMessage();
    }

    private static Verdict stricter(Verdict own, Verdict rest) {
        return rest.isReserved()
                ? new Verdict(
                        own.isReserved(),
                        Math.min(own.maxBytes(), rest.maxBytes()),
                        own.waitsFor().isEmpty() ? rest.waitsFor() : own.waitsFor())
                : rest;
    }

    /** The result never fails: a reservation that a release does not reach expires. */
    private CompletableFuture<?> release(int shard, List<ReplicaId> targets) {
        return CompletableFuture.allOf(targets.stream()
                .map(target -> send(target, RoomRequest.release(shard)).exceptionally(unreachable -> RespValue.nil()))
                .toArray(CompletableFuture<?>[]::new));
    }

    private CompletableFuture<RespValue> send(ReplicaId target, String[] command) {
        HostPort address = table.addressOf(target.server());
        return address == null
                ? CompletableFuture.completedFuture(RespValue.error("ERR its address is not known"))
                : peers.send(address, command);
    }

    /** Releases the room on the servers that are no targets any more. */
    private void end(ShardGroup group, Poll last, List<ReplicaId> targets) {
        forget(group);
        release(
                group.shard(),
                last.targets.stream()
                        .filter(old -> targets.stream().noneMatch(target -> target.server() == old.server()))
                        .toList());
    }

    /** Forgets the shards that this server leads no more. Their next leader renews the reservations. */
    void forgetOthers() {
        List.copyOf(polls.keySet()).stream()
                .filter(group -> !group.view().ready())
                .forEach(this::forget);
    }

    private void forget(ShardGroup group) {
        polls.remove(group);
        snapshots.remove(group);
        group.setMoveNote("");
        group.evictDownTo(Long.MAX_VALUE);
    }
}

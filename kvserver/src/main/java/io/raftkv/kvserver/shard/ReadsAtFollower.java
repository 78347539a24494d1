package io.raftkv.kvserver.shard;

import io.raftkv.kvserver.resources.CacheBudget;
import io.raftkv.kvserver.shard.request.Departures;
import io.raftkv.kvserver.shard.request.LockWaits;
import io.raftkv.kvserver.shard.request.Request;
import io.raftkv.kvserver.shard.state.ShardStateMachine;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.ReadMode;
import io.raftkv.resp.RespValue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Serves reads at a replica that does not lead. The replica asks the leader for its commit index, and reads when it has applied the log up to
 * there (Raft §6.4). All reads of a loop iteration share that question. What a follower cannot serve goes to the leader.
 *
 * <p>Threads: the loop of the shard.
 */
final class ReadsAtFollower {
    /** After a read has failed, the next ones do not wait for the same time-out. */
    private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final RaftGroup group;
    private final ShardStateMachine state;
    private final ShardReads reads;
    private final ReadBatches batches;
    private final Departures departures;
    private final LockWaits locks;
    private final CacheBudget cache;
    private final Consumer<Request> toLeader;
    private long failedNanos;

    ReadsAtFollower(
            RaftGroup group,
            ShardStateMachine state,
            ShardReads reads,
            Departures departures,
            LockWaits locks,
            CacheBudget cache,
            Consumer<Request> toLeader) {
        this.group = group;
        this.state = state;
        this.reads = reads;
        this.batches = new ReadBatches(group, state, ReadMode.ANY, this::read, this::failed);
        this.departures = departures;
        this.locks = locks;
        this.cache = cache;
        this.toLeader = toLeader;
        this.failedNanos = group.loop().nowNanos() - PAUSE_NANOS;
    }

    /** With an eviction policy, the leader must see the reads. Otherwise it would evict the keys that are read most. */
    boolean arePossible() {
        return !cache.isOn() && !state.isLoading() && group.loop().nowNanos() - failedNanos >= PAUSE_NANOS;
    }

    void serve(Request request) {
        batches.add(request);
    }

    private void failed(Request request, RaftException failure) {
        failedNanos = group.loop().nowNanos();
        toLeader.accept(request);
    }

    private void read(Request request, long timeMs) {
        if (departures.takes(request)) {
            return;
        } else if (locks.isLocked(request)) {
            toLeader.accept(request);
            return;
        }
        RespValue reply = reads.read(request, reads.view(request, timeMs));
        if (reply != null && state.engine().readAheadOfLog()) {
            // A key has expired only by the clock of this server, so the leader could still return it.
            toLeader.accept(request);
        } else if (reply != null) {
            request.replyWith(reply);
        }
    }
}

package io.raftkv.kvserver.shard;

import io.raftkv.config.HostPort;
import io.raftkv.kvserver.shard.request.Request;
import io.raftkv.kvserver.shard.state.ShardIds;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.ReplicaId;
import io.raftkv.resp.RespValue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The leader of a shard as one replica knows it. Redirects requests there.
 *
 * <p>Threads: the loop of the shard.
 */
final class KnownLeader {
    /**
     * How long a request waits for a leader, from its arrival. Longer than an election, and shorter than 2 s, the default
     * time-out of clients.
     */
    private static final long ELECTION_NANOS = TimeUnit.MILLISECONDS.toNanos(1_500);

    private final RaftGroup group;
    private final ShardDirectory directory;

    private @Nullable ReplicaId leader;
    /** Whether this replica was the last leader that is known here. */
    private boolean ledLast;
    /** When the last leader was lost; valid while no leader is known. */
    private long leaderlessNanos;

    KnownLeader(RaftGroup group, ShardDirectory directory) {
        this.group = group;
        this.directory = directory;
        this.leaderlessNanos = group.loop().nowNanos();
    }

    void changed(@Nullable ReplicaId next) {
        if (next != null) {
            ledLast = next.equals(group.self());
        } else if (leader != null) {
            leaderlessNanos = group.loop().nowNanos();
        }
        leader = next;
    }

    /**
     * Returns whether this replica is the leader, ready or not. A leader accepts requests before it is ready: their entries follow
     * the first entry of its term, and reads wait for that entry.
     */
    boolean isSelf() {
        return group.self().equals(leader);
    }

    /** Returns whether {@link #redirect} would reply. */
    boolean isElsewhere() {
        return otherServer(leader) != null;
    }

    /** Sends a request to the leader. Returns false, and does not reply, if no other server is known to lead. */
    boolean redirect(Request request) {
        return redirect(request, leader);
    }

    /** Like {@link #redirect(Request)}, to a leader that the Raft group has named. */
    boolean redirect(Request request, @Nullable ReplicaId replica) {
        HostPort to = otherServer(replica);
        if (to != null) {
            request.replyWith(ShardDirectory.moved(request.task.hashSlot(), to));
        }
        return to != null;
    }

    /** Returns the address of the leader, or null if it is this server: clients would be redirected forever. */
    private @Nullable HostPort otherServer(@Nullable ReplicaId replica) {
        return replica == null || replica.equals(group.self()) ? null : directory.addressOf(replica.server());
    }

    /** Returns the reply to a request for which no leader was elected in time. */
    RespValue missing(Request request) {
        return directory.leaderless(ShardIds.shardOf(group.id()), request.task.hashSlot(), ledLast);
    }

    /** Returns whether a request has waited long enough for a leader. */
    boolean isOverdue(Request request) {
        return group.loop().nowNanos() - request.arrivalNanos() >= ELECTION_NANOS
                || leader == null && request.arrivalNanos() - leaderlessNanos >= ELECTION_NANOS;
    }
}

package io.raftkv.raft.driver;

import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.core.Message;
import io.raftkv.raft.core.RaftCore;
import io.raftkv.raft.replica.Replica;
import java.util.Set;

/**
 * Finds out whether the group has removed a replica that has failed. Then its data can be deleted, and a later replica
 * can take its place on this server. Only reads from the core, whose state may be wrong.
 *
 * <p>Threads: the group's event loop.
 */
final class FailedReplica {
    private final Replica replica;
    private final RaftCore core;
    private final LoopScheduler scheduler;
    private final LeaderNotifier notifier;

    FailedReplica(Replica replica, LoopScheduler scheduler, LeaderNotifier notifier) {
        this.replica = replica;
        this.core = replica.core();
        this.scheduler = scheduler;
        this.notifier = notifier;
    }

    /** Sends a pre-vote. Members reply with {@link Message.Removed} if this replica is not a member. */
    void askWhetherRemoved(Set<ReplicaId> members) {
        Message request = new Message.RequestVote(
                core.term() + 1,
                true,
                false,
                core.lastIndex(),
                core.termAt(core.lastIndex()),
                core.configuration().origin());
        for (ReplicaId member : members) {
            if (!member.equals(replica.self())) {
                send(member, request);
            }
        }
    }

    /** Handles {@link Message.Removed} and ignores all other messages. */
    void receive(ReplicaId from, Message message) {
        if (message instanceof Message.Removed removed && core.isRemovedBy(removed)) {
            send(from, new Message.RemovedResponse(core.term(), removed.configurationIndex()));
            notifier.removed(removed.configurationIndex());
        }
    }

    private void send(ReplicaId to, Message message) {
        scheduler.send(replica.groupId(), replica.self(), to, message);
    }
}

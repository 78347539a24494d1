package io.raftkv.raft.session;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.Completion;
import io.raftkv.raft.RaftGroup;
import java.util.List;

/**
 * Sends the requests of sessions to replicas in this process. If none of them leads, sessions wait until one does or
 * their time-out passes. If the leader can be another server, write a {@link SessionLink} that reaches it.
 *
 * <p>Threads: see {@link SessionLink}.
 */
public final class LocalSessionLink implements SessionLink {
    private final List<RaftGroup> replicas;
    private final SessionLimits limits;
    private int next;

    /**
     * @param replicas at least one, all of the same group, whose state machine is a {@link SessionMachine}
     * @param limits for the sessions of the group, from the next registration on
     */
    public LocalSessionLink(List<RaftGroup> replicas, SessionLimits limits) {
        if (replicas.isEmpty()) {
            throw new IllegalArgumentException("a link needs at least one replica");
        }
        this.replicas = List.copyOf(replicas);
        this.limits = limits;
    }

    @Override
    public void register(String label, Completion completion) {
        leader().propose(SessionCommand.register(label, limits), completion);
    }

    @Override
    public void command(long session, long sequence, long ackedBelow, Bytes command, Completion completion) {
        leader().propose(SessionCommand.command(session, sequence, ackedBelow, command), completion);
    }

    @Override
    public void close(long session, Completion completion) {
        leader().propose(SessionCommand.close(session), completion);
    }

    /**
     * Returns the leader. If none of the replicas leads, returns each of them in turn, because one may become leader.
     */
    private RaftGroup leader() {
        for (RaftGroup replica : replicas) {
            if (replica.isLeader()) {
                return replica;
            }
        }
        return replicas.get(Math.floorMod(next++, replicas.size()));
    }
}

package io.raftkv.raft.driver;

import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.core.Input;
import io.raftkv.raft.core.RaftCore;
import io.raftkv.raft.replica.Replica;
import java.util.Set;
import java.util.TreeSet;

/**
 * Watches the servers on which a hibernating replica relies: a follower on that of its leader, a leader on those of all
 * members. Reports lost servers to the core. Threads: the group's event loop.
 */
final class HibernationTracker {
    private final Replica replica;
    private final RaftCore core;
    private final PeerLiveness liveness;
    private Set<Long> watched = Set.of();
    private boolean isHibernating;

    HibernationTracker(Replica replica, PeerLiveness liveness) {
        this.replica = replica;
        this.core = replica.core();
        this.liveness = liveness;
    }

    /** Follows the state of the core. Called in each loop iteration, after all inputs. */
    void update() {
        if (isHibernating != core.isHibernating()) {
            if (isHibernating) {
                end();
            } else {
                begin();
            }
        }
    }

    private void begin() {
        isHibernating = true;
        Set<Long> servers = new TreeSet<>();
        ReplicaId leader = core.leader();
        if (replica.isLeader()) {
            core.configuration().members().forEach(member -> servers.add(member.server()));
        } else if (leader != null) {
            servers.add(leader.server());
        }
        servers.remove(core.self().server());
        watched = servers;
        liveness.hibernates(servers);
        replica.observer().hibernated(replica.groupId(), core.self());
    }

    /** The replica wakes, or is closed. */
    void end() {
        if (isHibernating) {
            isHibernating = false;
            liveness.wakes(watched);
            watched = Set.of();
            replica.observer().woke(replica.groupId(), core.self());
        }
    }

    /** The link to {@code server} broke. */
    void linkDown(long server) {
        ReplicaId leader = core.leader();
        if (leader != null && leader.server() == server) {
            replica.input(new Input.LinkDown(leader));
        } else if (replica.isLeader()) {
            memberLost(server);
        } else {
            serverLost(server);
        }
    }

    /** {@code server} is silent or has restarted. Wakes the replica if it relied on that server. */
    void serverLost(long server) {
        if (isHibernating && watched.contains(server)) {
            memberLost(server);
        }
    }

    private void memberLost(long server) {
        for (ReplicaId member : core.configuration().members()) {
            if (member.server() == server) {
                replica.input(new Input.LinkDown(member));
            }
        }
    }
}

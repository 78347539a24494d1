package io.raftkv.raft.sim.faults;

import io.raftkv.raft.Configuration;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.sim.cluster.MembershipChanges;
import io.raftkv.raft.sim.cluster.SimCluster;
import io.raftkv.raft.sim.cluster.SimServer;
import io.raftkv.raft.sim.world.SimWorld;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/** Injects faults into each phase of a move, at the servers that matter in it. It also counts the moves. */
public final class MoveFaults {
    /** The phases of a move, by the steps of its leader. */
    public enum Phase {
        /** Learners were added. */
        CATCH_UP,
        /** The joint configuration was appended. */
        JOINT,
        /** The joint configuration is committed, and the leader is not one of the new voters. */
        TRANSFER_LEADERSHIP,
        /** The final configuration was appended. */
        FINAL
    }

    /** The faults during a move. */
    public enum Kind {
        CRASH_NEW_MAJORITY,
        CRASH_RECEIVER,
        CRASH_LEADER,
        PAUSE_LEADER,
        ISOLATE_LEADER,
        SPLIT_OLD_FROM_NEW,
        DELAY_LEADER,
        CHANGE_GOAL
    }

    /** The probability of a fault in a phase. Few moves have a leader that must transfer its leadership, so each of these gets one. */
    private static final Map<Phase, Double> PROBABILITY =
            Map.of(Phase.CATCH_UP, 0.3, Phase.JOINT, 0.3, Phase.TRANSFER_LEADERSHIP, 1.0, Phase.FINAL, 0.3);

    private final SimCluster cluster;
    private final SimWorld world;
    private final FaultInjector injector;
    private final MembershipChanges changes;
    /** The last configuration that a leader has appended, by group. */
    private final Map<Long, Appended> last = new TreeMap<>();

    private record Appended(ReplicaId leader, long index, Configuration configuration) {}

    MoveFaults(SimCluster cluster, FaultInjector injector, MembershipChanges changes) {
        this.cluster = cluster;
        this.world = cluster.world();
        this.injector = injector;
        this.changes = changes;
    }

    /** Called when {@code leader} has appended a configuration. */
    void appended(long group, ReplicaId leader, long index, Configuration next) {
        Appended earlier = last.put(group, new Appended(leader, index, next));
        Configuration before = earlier == null ? Configuration.EMPTY : earlier.configuration();
        boolean isUnderWay = before.isJoint() || !before.learners().isEmpty();
        if (next.isJoint()) {
            cluster.counters().movesBegun += isUnderWay ? 0 : 1;
            inject(Phase.JOINT, group, leader, servers(next.oldVoters()), servers(next.voters()));
        } else if (!next.learners().isEmpty()) {
            cluster.counters().movesBegun += isUnderWay ? 0 : 1;
            inject(Phase.CATCH_UP, group, leader, servers(next.voters()), servers(next.learners()));
        } else if (before.isJoint()) {
            cluster.counters().movesDone++;
            inject(Phase.FINAL, group, leader, servers(before.oldVoters()), servers(next.voters()));
        } else {
            cluster.counters().movesAborted += isUnderWay ? 1 : 0;
        }
    }

    /** Called when {@code leader} has committed the entries up to {@code index}. */
    void committed(long group, ReplicaId leader, long index) {
        Appended newest = last.get(group);
        if (newest == null || newest.index() > index || !newest.leader().equals(leader)) {
            return;
        }
        Configuration joint = newest.configuration();
        if (joint.isJoint() && !joint.voters().contains(leader)) {
            // One fault for each configuration.
            last.put(group, new Appended(leader, Long.MAX_VALUE, joint));
            inject(Phase.TRANSFER_LEADERSHIP, group, leader, servers(joint.oldVoters()), servers(joint.voters()));
        }
    }

    private List<SimServer> servers(SortedSet<ReplicaId> replicas) {
        List<SimServer> servers = new ArrayList<>();
        replicas.forEach(replica -> servers.add(cluster.servers().get((int) replica.server() - 1)));
        return servers;
    }

    private void inject(Phase phase, long group, ReplicaId leader, List<SimServer> old, List<SimServer> now) {
        if (!world.chance(PROBABILITY.get(phase))) {
            return;
        }
        Kind kind = Kind.values()[world.random.nextInt(Kind.values().length)];
        SimServer leading = cluster.servers().get((int) leader.server() - 1);
        List<SimServer> fresh = new ArrayList<>(now);
        fresh.removeAll(old);
        // Before or after another replica has received the configuration.
        injector.soon(world.chance(0.3) ? 0 : 10e6, () -> {
            world.trace(() -> "fault in group " + group + ", phase " + phase + ": " + kind);
            cluster.counters().moveFaults[phase.ordinal()][kind.ordinal()]++;
            switch (kind) {
                case CRASH_NEW_MAJORITY -> injector.crash(majority(now));
                case CRASH_RECEIVER -> crashReceiver(fresh.isEmpty() ? now : fresh);
                case CRASH_LEADER -> injector.crash(List.of(leading));
                case PAUSE_LEADER -> pause(leading);
                case ISOLATE_LEADER -> injector.isolate(leading);
                case SPLIT_OLD_FROM_NEW -> split(fresh.isEmpty() ? now : fresh);
                case DELAY_LEADER -> delay(leading, old);
                case CHANGE_GOAL -> changes.changeSome(group, leading);
            }
        });
    }

    private List<SimServer> majority(List<SimServer> servers) {
        List<SimServer> left = new ArrayList<>(servers);
        List<SimServer> chosen = new ArrayList<>();
        while (2 * chosen.size() <= servers.size()) {
            chosen.add(left.remove(world.random.nextInt(left.size())));
        }
        return chosen;
    }

    /** Loses power in one of the next disk operations of a receiver. A periodic check restarts the server. */
    private void crashReceiver(List<SimServer> receivers) {
        SimServer victim = receivers.get(world.random.nextInt(receivers.size()));
        if (victim.isUp()) {
            victim.node().losePowerAfter(1 + world.random.nextInt(20));
        }
    }

    /** Pauses the leader for so long that another replica becomes leader and continues the move. */
    private void pause(SimServer leader) {
        if (leader.isUp()) {
            long pause = SimWorld.millis(500) + world.exponential(2.5e9);
            leader.node().pause(pause, pause);
        }
    }

    /**
     * Delays the messages of the leader to one of the old replicas until that one may have been removed and deleted.
     */
    private void delay(SimServer leader, List<SimServer> old) {
        List<SimServer> others = new ArrayList<>(old);
        others.remove(leader);
        if (!others.isEmpty()) {
            SimServer victim = others.get(world.random.nextInt(others.size()));
            long until = world.nowNanos() + SimWorld.seconds(2) + world.exponential(2e9);
            cluster.network().clog(leader.id(), victim.id(), until);
        }
    }

    private void split(List<SimServer> some) {
        SortedSet<Long> side = new TreeSet<>();
        some.forEach(server -> side.add((long) server.id()));
        injector.cutOff(side);
    }
}

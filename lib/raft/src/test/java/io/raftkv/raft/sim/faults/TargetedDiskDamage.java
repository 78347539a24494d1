package io.raftkv.raft.sim.faults;

import io.raftkv.raft.sim.cluster.SimCluster;
import io.raftkv.raft.sim.cluster.SimServer;
import io.raftkv.raft.sim.world.SimNetwork;
import io.raftkv.raft.sim.world.SimWorld;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * Damages the disk of a replica whose vote or acknowledgement other replicas count. The group would lose data if it did
 * not detect the loss.
 */
final class TargetedDiskDamage {
    private final SimCluster cluster;
    private final SimWorld world;
    private final SimNetwork network;
    private final FaultInjector injector;

    TargetedDiskDamage(SimCluster cluster, FaultInjector injector) {
        this.cluster = cluster;
        this.world = cluster.world();
        this.network = cluster.network();
        this.injector = injector;
    }

    /**
     * Isolates some servers while the others acknowledge entries. Then one of the others loses these entries and
     * reaches only the isolated servers, immediately or after its leader has sent some entries again.
     */
    void loseAcknowledged() {
        SimServer leader = cluster.leaderOrAny();
        List<SimServer> others = injector.votersBeside(1, leader);
        if (others.size() < 2) {
            return;
        }
        List<SimServer> unreachable = others.subList(0, others.size() / 2);
        SimServer victim = others.get(others.size() - 1);
        Set<Long> side = new TreeSet<>();
        unreachable.forEach(server -> side.add((long) server.id()));
        separate(side);
        injector.soonAfter(SimWorld.millis(300), 200e6, () -> {
            if (damagesAndRestarts(victim)) {
                injector.soonAfter(SimWorld.millis(20), world.chance(0.5) ? 1e6 : 30e6, () -> {
                    side.add((long) victim.id());
                    network.healAll();
                    separate(side);
                });
            }
            injector.healLater();
        });
    }

    /**
     * A replica loses its vote for {@code elected}, and reaches only the former leader, if that one has not learned of
     * the election yet.
     */
    void loseVote(long group, SimServer elected) {
        for (SimServer deposed : cluster.servers()) {
            List<SimServer> others = new ArrayList<>(injector.votersBeside(group, deposed));
            others.remove(elected);
            if (deposed != elected && deposed.isLeader(group) && !others.isEmpty()) {
                SimServer victim = others.get(0);
                injector.soon(10e6, () -> {
                    if (damagesAndRestarts(victim)) {
                        network.cutBoth(elected.id(), victim.id());
                        network.cutBoth(elected.id(), deposed.id());
                        network.healBoth(deposed.id(), victim.id());
                    }
                    injector.healLater();
                });
                return;
            }
        }
    }

    private boolean damagesAndRestarts(SimServer victim) {
        if (!cluster.diskDamage().permits(victim)) {
            return false;
        }
        victim.crash();
        cluster.diskDamage().flipBits(victim);
        world.after(SimWorld.millis(20), victim::start);
        return true;
    }

    private void separate(Set<Long> side) {
        network.pairsAcross(side::contains).forEach(pair -> network.cutBoth(pair[0], pair[1]));
    }
}

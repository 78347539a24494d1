package io.raftkv.kvserver.migration;

import io.raftkv.raft.Completion;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.session.SessionCommand;
import io.raftkv.raft.sim.world.SimProcess;
import io.raftkv.raft.sim.world.SimWorld;
import java.util.List;

/** Disturbs a cluster at random times, and just when a leader has proposed a step of a migration or a transaction. */
final class SplitFaults {
    private static final Completion IGNORED = new Completion() {
        @Override
        public void succeeded(Object result) {}

        @Override
        public void failed(RaftException failure) {}
    };

    private final SimulatedCluster cluster;
    private final SimWorld world;
    private final long endNanos;

    private SplitFaults(SimulatedCluster cluster, long endNanos) {
        this.cluster = cluster;
        this.world = cluster.world;
        this.endNanos = endNanos;
    }

    /** No fault begins after the given time, and each ends by itself. */
    static void start(SimulatedCluster cluster, long endNanos) {
        SplitFaults faults = new SplitFaults(cluster, endNanos);
        cluster.hasFaults = true;
        cluster.onStep = faults::proposed;
        cluster.onWrite = faults::written;
        faults.atRandom();
    }

    private void within(double meanMs, Runnable fault) {
        long delay = world.exponential(SimWorld.millis(meanMs));
        if (world.nowNanos() + delay < endNanos) {
            world.after(delay, fault);
        }
    }

    private void atRandom() {
        within(400, () -> {
            hit(cluster.anyServer());
            atRandom();
        });
    }

    private void proposed(SimulatedCluster.Step step) {
        if (world.chance(0.04)) {
            within(2, () -> hit(step.server()));
        }
        if (world.chance(0.3)) {
            repeat(step);
        }
    }

    /** The pause outlasts the patience of a transaction. */
    private void written(SimulatedCluster.Step step) {
        if (world.chance(0.004)) {
            within(1, () -> hit(world.chance(0.5) ? step.server() : cluster.anyServer()));
        } else if (world.chance(0.0005)) {
            within(1, () -> pause(cluster.server(cluster.anyServer()).process, SimWorld.seconds(3)));
        } else if (world.chance(0.01) && !cluster.links.isEmpty()) {
            within(1, cluster.links.get(world.random.nextInt(cluster.links.size()))::reset);
        } else if (world.chance(0.02) && SessionCommand.isInSession(step.entry())) {
            repeat(step);
        }
    }

    /** Proposes a late copy. */
    private void repeat(SimulatedCluster.Step step) {
        within(world.chance(0.5) ? 10 : 500, () -> cluster.leader(step.shard())
                .ifPresent(leader -> leader.group().propose(step.entry(), IGNORED)));
    }

    private void hit(int server) {
        long nanos = world.between(SimWorld.millis(5), SimWorld.millis(400));
        switch (world.random.nextInt(6)) {
            case 0, 1 -> {
                cluster.crash(server);
                world.after(nanos / 2, () -> cluster.restart(server));
            }
            case 2 -> {
                cluster.network.isolate(server);
                world.after(nanos, cluster.network::healAll);
            }
            case 3 -> pause(cluster.server(server).process, nanos);
            case 4 -> cluster.delayMaps(cluster.anyServer(), 3 * nanos);
            default ->
                cluster.leader(world.random.nextInt(cluster.coordinator.state().shards()))
                        .ifPresent(leader -> transferLeadership(leader.group()));
        }
    }

    private void transferLeadership(RaftGroup group) {
        List<ReplicaId> voters = List.copyOf(group.status().configuration().voters());
        group.transferLeadership(voters.get(world.random.nextInt(voters.size())));
    }

    /** A second pause could end the first one early, and change the order of the commands on a connection. */
    private void pause(SimProcess process, long nanos) {
        if (!process.isPaused(world.nowNanos())) {
            process.pause(world.nowNanos(), nanos, nanos);
        }
    }
}

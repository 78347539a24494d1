package io.raftkv.kvserver.migration;

import io.raftkv.config.DatabaseLayout;
import io.raftkv.coordinator.state.Command;
import io.raftkv.raft.sim.world.SimWorld;
import io.raftkv.resp.RespValue;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/**
 * One run in which clients of both ports use keys of all shards, while an operator splits and merges them, and faults hit the entries of
 * transactions. Then the faults end, all calls must end, and no lock may remain. One run in 8 has no faults, and clients must see no errors.
 *
 * <p>Every fourth run has two groups, between which the operator also moves the shards. In every third run, pipelines keep only the
 * order for each key.
 */
final class AcrossSimulation {
    private static final long BUSY_NANOS = SimWorld.seconds(5);
    private static final int CLIENTS = 4;

    private final SimWorld world;
    private final SimulatedCluster cluster;
    private final KeyspaceHistory history;
    private final SlotChecks checks;
    private final long seed;
    private int busyClients;

    /** @param trace receives the events, or null */
    AcrossSimulation(long seed, PrintStream trace) {
        this.seed = seed;
        world = new SimWorld(seed, trace);
        cluster = sharing(world, seed % 4 == 0 ? 2 : 1, 2 + world.random.nextInt(2));
        cluster.dividePipelines(seed % 3 == 0);
        history = new KeyspaceHistory(world, seed % 3 == 0);
        checks = new SlotChecks(cluster);
    }

    /** Returns three servers that forward work, and have shared database 0. */
    static SimulatedCluster sharing(SimWorld world, int shards) {
        return sharing(world, 1, shards);
    }

    static SimulatedCluster sharing(SimWorld world, int groups, int shards) {
        Migrator.Sizes sizes = new Migrator.Sizes(4_000, 64, Long.MAX_VALUE, 1_000);
        SimulatedCluster cluster = new SimulatedCluster(world, groups, 3, shards, DatabaseLayout.TOGETHER, sizes, true);
        world.afterEachEvent(cluster::afterEvent);
        List<RespValue> state = new ArrayList<>();
        cluster.server(1).connect(false).send("RKV.SHARE 0 SHARE", state::add);
        cluster.await(
                "no database is shared",
                () -> !state.isEmpty()
                        && IntStream.range(0, shards)
                                .allMatch(shard -> cluster.leader(shard).isPresent()));
        return cluster;
    }

    /** Throws a {@link io.raftkv.raft.sim.SimFailure} if a check fails. */
    AcrossSimulation run() {
        long endNanos = world.nowNanos() + BUSY_NANOS;
        if (seed % 8 != 5) {
            SplitFaults.start(cluster, endNanos);
        }
        SplitSimulation.operate(cluster, cluster.groups == 1 ? 60 : 400, endNanos);
        if (cluster.groups > 1) {
            keepMoving(endNanos);
        }
        for (int id = 1; id <= CLIENTS; id++) {
            busyClients++;
            keepBusy(new AcrossClient(cluster, history, id, seed % 4 == 2 || seed % 16 == 0), endNanos);
        }
        world.run(BUSY_NANOS);
        cluster.await("a client gets no reply", () -> busyClients == 0);
        cluster.awaitMigrations();
        cluster.awaitMoves();
        cluster.awaitNoLocks();
        busyClients++;
        new AcrossClient(cluster, history, 0, false).readAll(() -> busyClients--);
        cluster.await("the keys cannot be read", () -> busyClients == 0);
        history.check();
        checks.atRest();
        return this;
    }

    /** Sends random shards to the next group, also while they still move. */
    private void keepMoving(long endNanos) {
        if (world.nowNanos() < endNanos) {
            List<Integer> gids = cluster.coordinator.state().map().gids();
            int shard = world.random.nextInt(gids.size());
            cluster.coordinator.execute(new Command.MoveShard(shard, 1 + gids.get(shard) % cluster.groups));
            world.after(world.exponential(SimWorld.millis(400)), () -> keepMoving(endNanos));
        }
    }

    private void keepBusy(AcrossClient client, long endNanos) {
        if (world.nowNanos() >= endNanos) {
            busyClients--;
        } else {
            world.after(
                    world.exponential(SimWorld.millis(10)), () -> client.doSomething(() -> keepBusy(client, endNanos)));
        }
    }

    SimulatedCluster cluster() {
        return cluster;
    }

    KeyspaceHistory history() {
        return history;
    }
}

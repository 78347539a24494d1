package io.raftkv.kvserver.migration;

import io.raftkv.config.DatabaseLayout;
import io.raftkv.coordinator.state.Command;
import io.raftkv.protocol.KeySlot;
import io.raftkv.protocol.SlotLayout;
import io.raftkv.raft.sim.world.SimWorld;
import java.io.PrintStream;

/**
 * One run in which an operator splits and merges shards under clients and faults. Then the faults end, and all calls and migrations must end.
 *
 * <p>Servers forward commands only in {@link AcrossSimulation}. So only every fourth run, which has a single server, has FLUSHALL, KEYS and a
 * {@link ReleasedClient}. One run in 16 has no faults, and clients must see no errors.
 */
final class SplitSimulation {
    private static final long BUSY_NANOS = SimWorld.seconds(3);
    private static final int CLIENTS = 4;
    private static final int MAX_SHARDS = 4;

    interface Client {
        /** Begins some calls, and runs {@code done} when they have ended. */
        void doSomething(Runnable done);
    }

    private final SimWorld world;
    private final SimulatedCluster cluster;
    private final KeyHistory history;
    private final SlotChecks checks;
    private final long endNanos;
    private int busyClients;
    private boolean isFlushing;

    /** @param trace receives the events, or null */
    SplitSimulation(long seed, PrintStream trace) {
        world = new SimWorld(seed, trace);
        Migrator.Sizes sizes = new Migrator.Sizes(
                world.between(32, 500), 1 + world.random.nextInt(8), Long.MAX_VALUE, world.chance(0.2) ? 3 : 1_000);
        int servers = seed % 4 == 0 ? 1 : 3;
        cluster = new SimulatedCluster(world, servers, 1 + world.random.nextInt(2), DatabaseLayout.TOGETHER, sizes);
        history = new KeyHistory(world);
        checks = new SlotChecks(cluster);
        endNanos = world.nowNanos() + BUSY_NANOS;
        if (seed % 16 != 5) {
            SplitFaults.start(cluster, endNanos);
        }
    }

    /** Throws a {@link io.raftkv.raft.sim.SimFailure} if a check fails. */
    SplitSimulation run() {
        world.afterEachEvent(checks::afterEvent);
        operate(cluster, 10, endNanos);
        for (int id = 1; id <= CLIENTS; id++) {
            keepBusy(new SimulatedClient(cluster, history, id));
        }
        if (cluster.servers.size() == 1) {
            keepBusy(new ReleasedClient(cluster, history));
        }
        world.run(BUSY_NANOS);
        cluster.await("a client gets no reply", () -> busyClients == 0);
        cluster.awaitMigrations();
        readAllKeys();
        history.check();
        checks.atRest();
        return this;
    }

    private void soon(double meanMs, Runnable task) {
        long delay = world.exponential(SimWorld.millis(meanMs));
        if (world.nowNanos() + delay < endNanos) {
            world.after(delay, task);
        }
    }

    /** Splits and merges shards until a time. The coordinator refuses many of these commands. */
    static void operate(SimulatedCluster cluster, double meanMs, long endNanos) {
        SimWorld world = cluster.world;
        SlotLayout layout = cluster.coordinator.layout();
        int shards = cluster.coordinator.state().shards();
        int shard = world.random.nextInt(shards);
        if (world.chance(0.02)) {
            cluster.coordinator.execute(new Command.CancelMigration(shard));
        } else if (world.chance(0.5) && (shards < MAX_SHARDS || !layout.unused().isEmpty())) {
            cluster.coordinator.execute(new Command.SplitShard(shard, world.random.nextInt(KeySlot.SLOTS)));
        } else {
            cluster.coordinator.execute(new Command.MergeShard(shard, world.random.nextInt(shards)));
        }
        long delay = world.exponential(SimWorld.millis(meanMs));
        if (world.nowNanos() + delay < endNanos) {
            world.after(delay, () -> operate(cluster, meanMs, endNanos));
        }
    }

    private void keepBusy(Client client) {
        soon(5, () -> {
            if (isFlushing) {
                keepBusy(client);
            } else if (cluster.servers.size() == 1 && world.chance(0.02)) {
                isFlushing = true;
                flushAlone(client);
            } else {
                busyClients++;
                client.doSomething(() -> ended(client));
            }
        });
    }

    private void flushAlone(Client client) {
        if (busyClients > 0 || !cluster.server(1).leadsAll()) {
            soon(2, () -> flushAlone(client));
            return;
        }
        busyClients++;
        new SimulatedClient(cluster, history, 0).flushAll(() -> {
            isFlushing = false;
            ended(client);
        });
    }

    private void ended(Client client) {
        busyClients--;
        keepBusy(client);
    }

    private void readAllKeys() {
        SimulatedClient reader = new SimulatedClient(cluster, history, 0);
        for (String key : history.keys()) {
            busyClients++;
            reader.read(key, reply -> busyClients--);
        }
        cluster.await("a key cannot be read", () -> busyClients == 0);
    }

    KeyHistory history() {
        return history;
    }

    /** Returns the number of changes of the shard map. A migration takes two. */
    long mapVersion() {
        return cluster.coordinator.state().map().version();
    }
}

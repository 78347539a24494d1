package io.raftkv.kvserver.migration;

import io.raftkv.config.DatabaseLayout;
import io.raftkv.kvserver.cluster.ClusterState;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.sim.world.SimDisk;
import io.raftkv.raft.sim.world.SimNetwork;
import io.raftkv.raft.sim.world.SimWorld;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/** Groups of {@link SimulatedServer}s and their coordinator. A server learns of a new shard map some time after the change. */
final class SimulatedCluster {
    private static final long TICK_NANOS = SimWorld.millis(5);
    private static final long PATIENCE_NANOS = SimWorld.seconds(20);

    /** An entry that a leader has proposed. */
    record Step(int server, int shard, Bytes entry) {}

    final SimWorld world;
    final int groups;
    final SimNetwork network;
    final SimulatedCoordinator coordinator;
    final Migrator.Sizes sizes;
    /** From this number, the server and the shard follows the engine of a replica. */
    final int firstEngine;
    /** The last process of each server, which may have died. */
    final List<SimulatedServer> servers = new ArrayList<>();

    /** Whether servers can forward work to each other. Then {@link #afterEvent} must follow each event. */
    final boolean forwards;

    final List<SimulatedLink> links = new ArrayList<>();
    final Set<MoveEvent> reached = EnumSet.noneOf(MoveEvent.class);

    /** Receives the entries of migrations. */
    Consumer<Step> onStep = step -> {};
    /** Receives all other entries, if servers forward work. */
    Consumer<Step> onWrite = step -> {};
    /** Whether clients may receive errors that ask them to try again. */
    boolean hasFaults;

    private boolean dividesPipelines;

    private final List<SimDisk> disks = new ArrayList<>();
    /** Until when each server has no contact with the coordinator. */
    private final long[] cutOffUntil;

    SimulatedCluster(SimWorld world, int size, int founders, DatabaseLayout databases, Migrator.Sizes sizes) {
        this(world, 1, size, founders, databases, sizes, false);
    }

    SimulatedCluster(
            SimWorld world,
            int groups,
            int groupSize,
            int founders,
            DatabaseLayout databases,
            Migrator.Sizes sizes,
            boolean forwards) {
        int size = groups * groupSize;
        this.groups = groups;
        this.forwards = forwards;
        this.world = world;
        this.sizes = sizes;
        network = new SimNetwork(world, size, (from, to, frame) -> {});
        network.behave(SimWorld.millis(0.5), SimWorld.millis(2), false);
        coordinator = new SimulatedCoordinator(groups, groupSize, founders, databases);
        firstEngine = world.random.nextInt(3);
        cutOffUntil = new long[size + 1];
        for (int id = 1; id <= size; id++) {
            disks.add(new SimDisk(world.random.nextLong()));
            servers.add(start(id, coordinator.state()));
        }
        tick();
    }

    private SimulatedServer start(int id, ClusterState known) {
        try {
            SimulatedServer server = new SimulatedServer(this, id, disk(id));
            server.routing.setDividesPipelines(dividesPipelines);
            server.follow(known);
            return server;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void tick() {
        for (SimulatedServer server : servers) {
            boolean runs = server.process.alive() && !server.process.isPaused(world.nowNanos());
            if (runs && cutOffUntil[server.id] <= world.nowNanos() && world.chance(0.5)) {
                coordinator.receiveReports(server.table);
                server.follow(coordinator.state());
                if (groups > 1) {
                    coordinator.register(server.table);
                    server.moves.round(coordinator::place);
                }
            }
        }
        world.after(TICK_NANOS, this::tick);
    }

    void afterEvent() {
        links.removeIf(SimulatedLink::afterEvent);
    }

    SimulatedServer server(int id) {
        return servers.get(id - 1);
    }

    SimDisk disk(int id) {
        return disks.get(id - 1);
    }

    int anyServer() {
        return 1 + world.random.nextInt(servers.size());
    }

    /** Changes the setting {@code shared-pipeline-order} at all servers. */
    void dividePipelines(boolean isOn) {
        dividesPipelines = isOn;
        servers.forEach(server -> server.routing.setDividesPipelines(isOn));
    }

    /** Lets a server keep its shard map for some time. */
    void delayMaps(int id, long nanos) {
        cutOffUntil[id] = world.nowNanos() + nanos;
    }

    /** Lets a server lose power. */
    void crash(int id) {
        if (server(id).process.alive()) {
            world.trace(() -> "server " + id + " crashes");
            disk(id).crash();
            server(id).kill();
            network.resetAll(id);
        }
    }

    /** Starts a server that has crashed, with the map that it had. */
    void restart(int id) {
        if (!server(id).process.alive()) {
            servers.set(id - 1, start(id, server(id).table.state()));
        }
    }

    /** Returns the running replicas of a shard. */
    List<SimulatedServer.Replica> replicas(int shard) {
        return servers.stream()
                .filter(server -> server.process.alive() && server.replicas.containsKey(shard))
                .map(server -> server.replicas.get(shard))
                .toList();
    }

    Optional<ShardGroup> leader(int shard) {
        return replicas(shard).stream()
                .map(SimulatedServer.Replica::shard)
                .filter(ShardGroup::leads)
                .findFirst();
    }

    /** Lets time pass until a condition holds. */
    void await(String otherwise, BooleanSupplier condition) {
        long deadline = world.nowNanos() + PATIENCE_NANOS;
        while (!condition.getAsBoolean()) {
            if (world.nowNanos() > deadline) {
                throw world.failure("liveness: " + otherwise);
            }
            world.run(SimWorld.millis(1));
        }
    }

    /** Lets time pass until all servers run, and no replica has a lock or a commit of a transaction. */
    void awaitNoLocks() {
        await(
                "a lock remains",
                () -> servers.stream()
                                .allMatch(server -> server.process.alive()
                                        && server.replicas.values().stream()
                                                .map(replica -> replica.shard()
                                                        .transactions()
                                                        .counts())
                                                .allMatch(open -> open.locks() + open.commits() == 0))
                        && IntStream.range(0, coordinator.state().shards()).allMatch(shard -> leader(shard)
                                .filter(group -> group.view().ready())
                                .isPresent()));
    }

    /** Lets time pass until each shard is on the servers that the map names, and on no others. */
    void awaitMoves() {
        await(
                "a move does not end",
                () -> IntStream.range(0, coordinator.state().shards()).allMatch(this::isInPlace));
    }

    boolean isInPlace(int shard) {
        List<String> wanted = coordinator.state().map().serversOf(shard);
        return servers.stream()
                .allMatch(server -> server.process.alive()
                        && server.replicas.containsKey(shard)
                                == wanted.contains(server.table.self().toString()));
    }

    void awaitMigrations() {
        await(
                "a migration does not end",
                () -> coordinator.layout().migrations().isEmpty());
    }
}

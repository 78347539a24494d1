package io.raftkv.kvserver.migration;

import io.netty.channel.EventLoop;
import io.raftkv.access.AccessControl;
import io.raftkv.access.AccessLog;
import io.raftkv.config.HostPort;
import io.raftkv.config.ServerConfig;
import io.raftkv.kvserver.apply.Ownership;
import io.raftkv.kvserver.apply.StoredCommands;
import io.raftkv.kvserver.cluster.ClusterState;
import io.raftkv.kvserver.cluster.LogKeeper;
import io.raftkv.kvserver.cluster.PeerConnector;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.cluster.SharedSettings;
import io.raftkv.kvserver.command.Limits;
import io.raftkv.kvserver.resources.ServerMemory;
import io.raftkv.kvserver.route.LocalShards;
import io.raftkv.kvserver.service.KvHandler;
import io.raftkv.kvserver.service.LocalUsers;
import io.raftkv.kvserver.shard.LeaderView;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.kvserver.shard.SimulatedMachine;
import io.raftkv.kvserver.shard.state.ShardIds;
import io.raftkv.protocol.Genesis;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.Configuration;
import io.raftkv.raft.MemoryLender;
import io.raftkv.raft.MemoryState;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.RaftMetrics;
import io.raftkv.raft.RaftOptions;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.driver.NodePacer;
import io.raftkv.raft.driver.RaftNode;
import io.raftkv.raft.driver.RaftNodeOptions;
import io.raftkv.raft.replica.RaftObserver;
import io.raftkv.raft.session.SessionExpiry;
import io.raftkv.raft.sim.Workload;
import io.raftkv.raft.sim.world.FaultyDisk;
import io.raftkv.raft.sim.world.SimDisk;
import io.raftkv.raft.sim.world.SimLoop;
import io.raftkv.raft.sim.world.SimProcess;
import io.raftkv.raft.sim.world.SimThread;
import io.raftkv.raft.sim.world.SimWorld;
import io.raftkv.resp.RespClient;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** A KV server on simulated threads, network and disk, from its start to its crash. It has a replica of each shard in its map. */
final class SimulatedServer implements ShardGroup.Listener {
    /** A wall clock differs from the right time by less. */
    static final long CLOCK_ERROR_MS = 10;

    private static final long MEMORY_BYTES = 1L << 40;

    /** Elections are quick, and a replica that was down for a moment needs a snapshot. */
    private static final RaftOptions RAFT = new RaftOptions().with(o -> {
        o.heartbeatMs = 25;
        o.electionMinMs = 100;
        o.electionMaxMs = 200;
        o.snapshotThresholdBytes = 4 << 10;
        o.snapshotChunkBytes = 4 << 10;
        o.tailBytes = 1 << 10;
        o.lagBytes = 2 << 10;
        o.segmentBytes = 64 << 10;
        o.stagingBytes = 4 << 10;
        o.preallocateBytes = 0;
        o.reserveBytes = 32 << 10;
        o.maxCommandBytes = 1 << 20;
    });

    /** A replica, and the thread that uses its data. */
    record Replica(ShardGroup shard, SimulatedMachine machine, SimLoop thread) {}

    final int id;
    final SimProcess process;
    final ShardTable table;
    private final ServerMemory memory = new ServerMemory(MEMORY_BYTES, MEMORY_BYTES);
    /** By shard. */
    final List<Replica> replicas = new ArrayList<>();

    private final SimulatedCluster cluster;
    private final SimWorld world;
    private final FaultyDisk disk;
    private final SimLoop loop;
    private final SimLoop clientLoop;
    private final EventLoop nettyLoop;
    private final RaftNode node;
    private final LogKeeper keeper;
    private final KvHandler handler;
    private final List<SimulatedConnection> connections = new ArrayList<>();

    SimulatedServer(SimulatedCluster cluster, int id, SimDisk files) throws IOException {
        this.cluster = cluster;
        this.id = id;
        world = cluster.world;
        process = new SimProcess("server " + id, 1, world.between(-CLOCK_ERROR_MS, CLOCK_ERROR_MS));
        disk = new FaultyDisk(world, process, files, SimWorld.millis(0.5), () -> cluster.crash(id));
        loop = new SimLoop(world, process, "loop");
        clientLoop = world.chance(0.5) ? loop : new SimLoop(world, process, "clients");
        nettyLoop = Proxies.netty(clientLoop);
        node = openNode();
        table = new ShardTable(
                id, SimulatedCoordinator.address(id), cluster.forwards ? new Links() : PeerConnector.PLAIN);

        keeper = new LogKeeper(table);
        LocalUsers users = new LocalUsers();
        AccessControl access = new AccessControl(users.present, users, new AccessLog(), false, false);
        ServerConfig config = ServerConfig.builder().set("ip", table.self()).build();
        handler = new KvHandler(
                new LocalShards(table, memory, new Limits(1024, 1 << 16)), config, access, new NoSettings());
        Migrator.start(table, memory, () -> NodePacer.of(node), cluster.sizes);
        if (cluster.forwards) {
            handler.startRecovery(nettyLoop);
        }
    }

    /** Stores nothing. So the server asks no other one for its settings, which would use the real clock. */
    private static final class NoSettings implements SharedSettings {
        @Override
        public void follow(Consumer<Map<String, String>> listener) {}

        @Override
        public CompletableFuture<?> store(Map<String, String> values) {
            return refresh();
        }

        @Override
        public CompletableFuture<?> refresh() {
            return CompletableFuture.failedFuture(new IOException("the simulated coordinator has no settings"));
        }
    }

    private final class Links extends PeerConnector {
        Links() {
            super(null);
        }

        @Override
        public CompletableFuture<RespClient> connect(EventLoop ofCaller, HostPort address, RespClient.Options options) {
            SimulatedServer other = cluster.server(address.port());
            if (!other.process.alive()) {
                return CompletableFuture.failedFuture(new ConnectException(address + " refused the connection"));
            }
            SimulatedLink link = new SimulatedLink(cluster, SimulatedServer.this, clientLoop, other, options);
            cluster.links.add(link);
            return link.client;
        }
    }

    private RaftNode openNode() throws IOException {
        return RaftNode.open(new RaftNodeOptions(
                id,
                "simulation",
                disk,
                List.of(loop),
                new SimThread(world, process, "log"),
                new SimThread(world, process, "background"),
                new SimThread(world, process, "read"),
                new SimThread(world, process, "files"),
                cluster.network.attach(process, id),
                RAFT,
                RaftNodeOptions.OnDamage.REFUSE,
                false,
                world.random.nextLong(),
                RaftObserver.NONE,
                RaftMetrics.NONE,
                () -> MemoryState.FREE,
                MemoryLender.UNLIMITED,
                (group, replica) -> {},
                cause -> world.failure(process + " has stopped: " + cause).initCause(cause)));
    }

    /** Takes over a state of the coordinator, and opens the new shards. */
    void follow(ClusterState state) {
        table.update(old -> state);
        try {
            while (replicas.size() < state.shards()) {
                open(replicas.size(), state);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void open(int shard, ClusterState state) throws IOException {
        long groupId = ShardIds.groupId(Genesis.FIRST, shard);
        SimLoop thread = new SimLoop(world, process, "shard " + shard);
        SimulatedMachine machine = SimulatedMachine.of(
                cluster.firstEngine + id + shard,
                new Workload.Host(id, groupId, disk, thread),
                Ownership.first(shard, state.map().founders()));
        List<ReplicaId> voters = state.servers().values().stream()
                .map(server -> new ReplicaId(server, 1))
                .toList();
        RaftGroup group = node.openGroup(groupId, new ReplicaId(id, 1), Configuration.of(voters), machine.sessions());
        ShardGroup opened = new ShardGroup(
                watched(shard, group),
                machine.state(),
                machine.sessions(),
                table,
                memory,
                this,
                SessionExpiry.DEFAULT_TTL_MS);
        replicas.add(new Replica(opened, machine, machine.state().executor() == null ? loop : thread));
        table.add(opened);
        opened.start();
    }

    /** Returns a group that shows its proposals to the cluster. */
    private RaftGroup watched(int shard, RaftGroup group) {
        return Proxies.of(RaftGroup.class, (self, method, args) -> {
            if (method.getName().equals("proposeUsingReserve")
                    && StoredCommands.movesSlots((Bytes) args[0], 0, index -> List.of())) {
                cluster.onStep.accept(new SimulatedCluster.Step(id, shard, (Bytes) args[0]));
            } else if (method.getName().startsWith("propose") && cluster.forwards) {
                cluster.onWrite.accept(new SimulatedCluster.Step(id, shard, (Bytes) args[0]));
            }
            return method.invoke(group, args);
        });
    }

    @Override
    public void leaderChanged(ShardGroup shard, LeaderView before) {
        world.trace(() -> process + " shard " + shard.shard() + ": " + shard.view());
        table.leaderChanged(shard);
    }

    @Override
    public void slotsChanged(ShardGroup shard) {
        world.trace(() -> process + " at " + shard.appliedIndex() + ": " + shard.ownership());
        table.slotsChanged(shard);
    }

    @Override
    public void bookmarksChanged(ShardGroup shard) {
        keeper.changed(shard);
    }

    boolean leadsAll() {
        return process.alive() && table.led().size() == table.shards();
    }

    /** @param isPlain whether the client has no cluster support */
    SimulatedConnection connect(boolean isPlain) {
        SimulatedConnection connection =
                new SimulatedConnection(clientLoop, nettyLoop, handler, connections.size() + 1, isPlain);
        connections.add(connection);
        if (!process.alive()) {
            connection.lose();
        }
        return connection;
    }

    void kill() {
        process.kill();
        connections.forEach(SimulatedConnection::lose);
    }
}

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
import io.raftkv.kvserver.cluster.RoutingSettings;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.cluster.SharedSettings;
import io.raftkv.kvserver.cluster.SimulatedMoves;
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
import io.raftkv.raft.driver.Invitation;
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
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** A KV server on simulated threads, network and disk, from its start to its crash. It opens and drops replicas as {@code ReplicaManager} does. */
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
    final SimulatedMoves moves;
    final RoutingSettings routing;
    private final ServerMemory memory = new ServerMemory(MEMORY_BYTES, MEMORY_BYTES);
    /** By shard. */
    final SortedMap<Integer, Replica> replicas = new TreeMap<>();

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
    /** By shard: the replicas that a leader has added, and that are not open yet. */
    private final Map<Integer, ReplicaId> invited = new TreeMap<>();
    /** The shards whose replicas are being deleted. */
    private final Set<Integer> dropping = new HashSet<>();
    /** The number of shards in the last map. */
    private int knownShards;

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
        moves = new SimulatedMoves(table);
        LocalUsers users = new LocalUsers();
        AccessControl access = new AccessControl(users.present, users, new AccessLog(), false, false);
        ServerConfig config = ServerConfig.builder().set("ip", table.self()).build();
        LocalShards shards = new LocalShards(table, memory, new Limits(1024, 1 << 16));
        routing = shards.routing;
        handler = new KvHandler(shards, config, access, new NoSettings());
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

    private final class MoveObserver implements RaftObserver {
        @Override
        public void loaded(long groupId, ReplicaId self, long index) {
            Replica replica = replicas.get(ShardIds.shardOf(groupId));
            if (replica != null
                    && !replica.shard.group().status().configuration().voters().contains(self)) {
                reachIf(hasLocks(replica.shard), MoveEvent.LOCK_ARRIVES_IN_SNAPSHOT);
                reachIf(replica.shard.transactions().counts().commits() > 0, MoveEvent.COMMIT_ARRIVES_IN_SNAPSHOT);
            }
        }

        @Override
        public void configurationChanged(long groupId, ReplicaId self, long index, Configuration configuration) {
            Replica replica = replicas.get(ShardIds.shardOf(groupId));
            reachIf(
                    replica != null && configuration.isJoint() && hasLocks(replica.shard),
                    MoveEvent.JOINT_CONSENSUS_WITH_LOCK);
        }
    }

    private static boolean hasLocks(ShardGroup shard) {
        return shard.transactions().counts().locks() > 0;
    }

    private void reachIf(boolean condition, MoveEvent event) {
        if (condition) {
            cluster.reached.add(event);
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
                new MoveObserver(),
                RaftMetrics.NONE,
                () -> MemoryState.FREE,
                MemoryLender.UNLIMITED,
                (group, replica) -> invited.put(ShardIds.shardOf(group), replica),
                cause -> world.failure(process + " has stopped: " + cause).initCause(cause)));
    }

    /** Takes over a state of the coordinator, and opens the new replicas. */
    void follow(ClusterState state) {
        table.update(old -> state);
        try {
            while (knownShards < state.shards()) {
                openOwn(knownShards++);
            }
            for (Map.Entry<Integer, ReplicaId> invitation : invited.entrySet()) {
                openInvited(invitation.getKey(), invitation.getValue());
            }
            invited.clear();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Opens the replica on the disk, or the first voter of this server. */
    private void openOwn(int shard) throws IOException {
        long groupId = ShardIds.groupId(Genesis.FIRST, shard);
        List<ReplicaId> voters = table.state().genesis().get(shard).voters().stream()
                .map(voter -> new ReplicaId(voter.server(), voter.incarnation()))
                .toList();
        ReplicaId self = new ReplicaId(id, Math.max(Genesis.FIRST, node.incarnationOnDisk(groupId)));
        if (self.incarnation() > Genesis.FIRST) {
            open(shard, self, null);
        } else if (voters.contains(self) && node.droppedIncarnation(groupId) == 0) {
            open(shard, self, Configuration.of(voters));
        }
    }

    private void openInvited(int shard, ReplicaId added) throws IOException {
        if (shard >= knownShards || dropping.contains(shard)) {
            return; // The leader repeats its invitation.
        }
        ShardGroup earlier = table.group(shard);
        long dropped = node.droppedIncarnation(ShardIds.groupId(Genesis.FIRST, shard));
        switch (Invitation.judge(added, earlier == null ? null : earlier.group().status(), dropped)) {
            case OPEN -> {
                reachIf(dropped > 0, MoveEvent.SHARD_RETURNS);
                open(shard, added, null);
            }
            case REPLACE -> removed(earlier);
            case IGNORE -> {}
        }
    }

    /** @param initial null for a replica that was added later */
    private void open(int shard, ReplicaId self, Configuration initial) throws IOException {
        long groupId = ShardIds.groupId(Genesis.FIRST, shard);
        // The pages of a dropped replica stay on the disk, so each incarnation has its own store.
        long store = ShardIds.groupId(self.incarnation(), shard);
        SimLoop thread = new SimLoop(world, process, "shard " + shard);
        SimulatedMachine machine = SimulatedMachine.of(
                cluster.firstEngine + id + shard,
                new Workload.Host(id, store, disk, thread),
                Ownership.first(shard, table.state().map().founders()));
        RaftGroup group = node.openGroup(groupId, self, initial, machine.sessions());
        ShardGroup opened = new ShardGroup(
                watched(shard, group),
                machine.state(),
                machine.sessions(),
                table,
                memory,
                this,
                SessionExpiry.DEFAULT_TTL_MS);
        replicas.put(shard, new Replica(opened, machine, machine.state().executor() == null ? loop : thread));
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
    public void removed(ShardGroup shard) {
        if (!dropping.add(shard.shard())) {
            return;
        }
        world.trace(() -> process + " drops shard " + shard.shard());
        reachIf(hasLocks(shard), MoveEvent.REPLICA_LEAVES_WITH_LOCK);
        replicas.remove(shard.shard());
        table.remove(shard);
        shard.closeToDrop();
        node.dropGroup(shard.group().id())
                .whenComplete((nothing, failure) -> loop.execute(() -> {
                    if (failure != null) {
                        throw world.failure(process + " could not drop shard " + shard.shard() + ": " + failure);
                    }
                    shard.dropData();
                    dropping.remove(shard.shard());
                }));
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

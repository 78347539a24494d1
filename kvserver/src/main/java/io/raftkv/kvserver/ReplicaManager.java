package io.raftkv.kvserver;

import io.netty.channel.Channel;
import io.netty.channel.EventLoopGroup;
import io.raftkv.admin.LedgerLender;
import io.raftkv.config.HostPort;
import io.raftkv.config.ServerConfig;
import io.raftkv.kvserver.apply.Allowance;
import io.raftkv.kvserver.apply.AnswerCodec;
import io.raftkv.kvserver.cluster.LogKeeper;
import io.raftkv.kvserver.cluster.ShardOpener;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.command.Limits;
import io.raftkv.kvserver.reopen.ClosedReplicas;
import io.raftkv.kvserver.resources.ServerDisk;
import io.raftkv.kvserver.resources.ServerMemory;
import io.raftkv.kvserver.route.LocalShards;
import io.raftkv.kvserver.shard.LeaderView;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.kvserver.shard.state.ShardIds;
import io.raftkv.kvserver.shard.state.ShardStateMachine;
import io.raftkv.net.tls.PeerKey;
import io.raftkv.protocol.ClusterKey;
import io.raftkv.protocol.Genesis;
import io.raftkv.protocol.Placement;
import io.raftkv.raft.Configuration;
import io.raftkv.raft.GroupStatus;
import io.raftkv.raft.RaftCounters;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.RaftOptions;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.driver.Invitation;
import io.raftkv.raft.driver.NodePacer;
import io.raftkv.raft.driver.RaftNode;
import io.raftkv.raft.server.RaftServer;
import io.raftkv.raft.server.ServerFolder;
import io.raftkv.raft.session.SessionMachine;
import io.raftkv.raft.transport.netty.NettyLoop;
import io.raftkv.raft.transport.netty.NettyTransport;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens, closes and deletes this server's replicas of shards. All replicas share one {@link RaftServer}, whose groups run on
 * the event loops that also serve the clients.
 *
 * <p>Threads: {@link #open} the control thread; {@link #accept} any; {@link #reopen} that of {@link ClosedReplicas}; the other methods the thread that starts and closes
 * the server.
 */
final class ReplicaManager implements ShardOpener {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaManager.class);

    private static final int DRAIN_MS = 3_000;

    /** More threads would wait for the disk and for the collector. */
    private static final int MAX_LOADING_THREADS = 8;

    private final ServerConfig config;
    private final @Nullable PeerKey peerKey;
    private final RaftOptions options;
    private final ServerFolder folder;
    private final LocalShards local;
    private final ShardTable table;
    private final ServerMemory memory;
    private final LedgerLender lender;
    private final ServerDisk disk;
    private final EventLoopGroup loops;
    private final Executor control;
    private final Consumer<Throwable> onFailure;
    private final ShardGroup.Listener listener;
    private final RaftCounters counters = new RaftCounters();
    private final ShardStates states;
    private final ClosedReplicas closed;

    private volatile @Nullable NettyTransport transport;
    private volatile @Nullable RaftServer server;
    /** Replicas that a leader has added and that are not open yet, by group. */
    private final Map<Long, ReplicaId> invited = new ConcurrentHashMap<>();
    /** Groups that are being deleted or opened again. */
    private final Set<Long> changing = ConcurrentHashMap.newKeySet();

    /**
     * @param peerKey the key that the other servers must have; null to accept all
     * @param control runs the tasks that may block on the disk, one at a time
     * @param onFailure called once if the disk failed or the memory ran out
     */
    ReplicaManager(
            ServerConfig config,
            @Nullable PeerKey peerKey,
            ServerFolder folder,
            LocalShards local,
            EventLoopGroup loops,
            Executor control,
            Consumer<Throwable> onFailure) {
        this.config = config;
        this.peerKey = peerKey;
        this.options = raftOptions(config);
        this.folder = folder;
        this.local = local;
        this.table = local.table;
        this.memory = local.memory;
        this.lender =
                new LedgerLender(memory.ledger(), memory::pausesWrites, memory::pressure, memory::bytesForEntries);
        this.disk = local.disk;
        this.loops = loops;
        this.control = control;
        this.onFailure = onFailure;
        this.listener = new Listener(new LeaderChangeLog(table, loops));
        this.states = new ShardStates(config, local);
        this.closed = new ClosedReplicas(table, memory, loops, this::reopen, onFailure);
    }

    @Override
    public void start(String clusterKey) throws IOException {
        if (server != null) {
            return;
        }
        states.start();
        NettyTransport links = new NettyTransport(
                        clusterKey,
                        folder.serverId(),
                        loops,
                        this::resolve,
                        config.raft().electionMaxMs())
                .secure(peerKey);
        server = RaftServer.builder()
                .clusterId(ClusterKey.idOf(clusterKey))
                .dataFolder(folder)
                .transport(links, NettyLoop.all(loops))
                .options(options)
                .memory(memory::reportedState)
                .memoryLender(lender)
                .metrics(counters)
                .onInvited(this::invited)
                .onFailure(onFailure)
                .start();
        transport = links;
        disk.followLog(node().log()::isDiskNearlyFull);
        local.setPacer(NodePacer.of(node()));
        states.deleteLeftovers(node());
    }

    /**
     * Derives the Raft settings from those of the server.
     *
     * @throws IllegalArgumentException if the settings are not consistent; the message names the allowed values
     */
    static RaftOptions raftOptions(ServerConfig config) {
        int maxCommandBytes = Limits.ENTRY_BYTES;
        return new RaftOptions().with(o -> {
            o.heartbeatMs = config.raft().heartbeatMs();
            o.electionMinMs = config.raft().electionMinMs();
            o.electionMaxMs = config.raft().electionMaxMs();
            o.maxCommandBytes = maxCommandBytes + Allowance.MAX_BYTES;
            o.maxPendingBytes = Math.max(o.maxPendingBytes, 2L * maxCommandBytes);
            o.maxLogQueueBytes = Math.max(o.maxLogQueueBytes, 2L * maxCommandBytes);
            o.maxHeldBytes = Long.MAX_VALUE; // The ledger decides.
            // These bytes are outside the heap, where the limit is also its size.
            o.maxPeerQueueBytes =
                    Math.min(o.maxPeerQueueBytes, Runtime.getRuntime().maxMemory() / 32);
            o.snapshotWindowChunks = (int) Math.max(
                    2, Math.min(o.snapshotWindowChunks, Runtime.getRuntime().maxMemory() / 128 / o.snapshotChunkBytes));
            o.snapshotBytesPerSecond = config.fillBytesPerSecond();
            o.maxKeptBytes = config.operation().archiveBacklog();
        });
    }

    private @Nullable InetSocketAddress resolve(long serverId) {
        HostPort address = table.addressOf(serverId);
        // Netty resolves the name each time it connects.
        return address == null ? null : InetSocketAddress.createUnresolved(address.host(), address.port());
    }

    /**
     * Opens the replicas in the data folder that were added to their groups later; {@link #open} opens the first voters.
     * Must be called once, after {@link #start}.
     */
    void openAdded() throws IOException {
        RaftNode node = node();
        List<Opening> added = new ArrayList<>();
        for (long groupId : node.groupsOnDisk()) {
            int shard = ShardIds.shardOf(groupId);
            long incarnation = node.incarnationOnDisk(groupId);
            Placement placement = table.state().placements().get(shard);
            if (incarnation == 0 && placement != null) {
                // The log was damaged. If the placement is outdated, the group removes this replica.
                incarnation = placement.voters().getOrDefault(table.serverId(), 0L);
            }
            if (incarnation > Genesis.FIRST && shard < table.shards()) {
                added.add(new Opening(groupId, incarnation, null));
            }
        }
        openAll(added);
    }

    @Override
    public Map<Integer, String> open(List<Genesis> shards) throws IOException {
        return openAll(shards.stream().flatMap(this::firstVoter).toList());
    }

    /** Returns the replica that {@code genesis} assigns to this server, unless the replica has left the group. */
    private Stream<Opening> firstVoter(Genesis genesis) {
        List<ReplicaId> voters = genesis.voters().stream()
                .map(voter -> new ReplicaId(voter.server(), voter.incarnation()))
                .toList();
        long groupId = ShardIds.groupId(genesis.generation(), genesis.shard());
        // Must precede droppedIncarnation(), which changes only when the deletion is complete.
        if (changing.contains(groupId)) {
            return Stream.empty();
        }
        return voters.stream()
                .filter(voter -> voter.server() == table.serverId()
                        && node().droppedIncarnation(groupId) < voter.incarnation()
                        && node().incarnationOnDisk(groupId) <= voter.incarnation())
                .map(voter -> new Opening(
                        groupId, voter.incarnation(), Configuration.of(voters).withLease(genesis.leaseMs())));
    }

    /** Returns what the Raft node has done. Threads: any. */
    RaftCounters counters() {
        return counters;
    }

    /** Returns the Raft node, or null before {@link #start}. Threads: any. */
    @Nullable
    RaftNode startedNode() {
        RaftServer running = server;
        return running == null ? null : running.node();
    }

    private RaftServer server() {
        return Objects.requireNonNull(server, "a shard was opened before the Raft server was started");
    }

    private RaftNode node() {
        return server().node();
    }

    /**
     * A replica that is to be opened.
     *
     * @param initial the first configuration of the group; null if this replica was added later
     */
    private record Opening(
            long groupId, long incarnation, @Nullable Configuration initial) {}

    /** Returns what the replicas that stay closed wait for, by shard. */
    private synchronized Map<Integer, String> openAll(List<Opening> wanted) throws IOException {
        Map<Long, String> refused =
                states.withoutFiles(wanted.stream().map(Opening::groupId).toList());
        List<Opening> replicas = wanted.stream()
                .filter(replica -> !refused.containsKey(replica.groupId()))
                .toList();
        Map<Integer, SideBySide.Task> byShard = new LinkedHashMap<>();
        replicas.forEach(replica -> byShard.putIfAbsent(ShardIds.shardOf(replica.groupId()), () -> open(replica)));
        int threads = Math.min(Runtime.getRuntime().availableProcessors(), MAX_LOADING_THREADS);
        SideBySide.run(byShard.values(), byShard.size() > 1 && mayLoadSideBySide(replicas) ? threads : 1);
        Map<Integer, String> waiting = new TreeMap<>();
        refused.forEach((groupId, reason) -> waiting.put(ShardIds.shardOf(groupId), reason));
        return waiting;
    }

    /**
     * Returns whether all replicas are in the data folder, and fit the heap with a wide margin. Otherwise a replica that does not fit could
     * take the room of those that are loaded beside it.
     */
    private boolean mayLoadSideBySide(List<Opening> replicas) throws IOException {
        long bytes = 0;
        for (Opening replica : replicas) {
            if (node().incarnationOnDisk(replica.groupId()) == 0) {
                return false;
            }
            bytes += node().snapshotBytesOnDisk(replica.groupId());
        }
        return 2 * bytes <= memory.bytesUntilClosing();
    }

    private void open(Opening replica) throws IOException {
        if (table.group(ShardIds.shardOf(replica.groupId())) != null || changing.contains(replica.groupId())) {
            return;
        }
        ShardGroup opened = load(replica.groupId(), replica.incarnation(), replica.initial());
        table.add(opened);
        opened.start();
    }

    /** Returns a replica with the state on disk. A replica that does not fit the heap is closed from the beginning. */
    private ShardGroup load(long groupId, long incarnation, @Nullable Configuration initial) throws IOException {
        ShardStateMachine state = states.create(node(), groupId);
        SessionMachine sessions = new SessionMachine(state, AnswerCodec.INSTANCE);
        RaftGroup group;
        try {
            group = server().openGroup(groupId, incarnation, initial, sessions);
        } catch (IOException | RuntimeException e) {
            state.abandon(); // The next attempt opens the same files.
            throw e;
        }
        return new ShardGroup(group, state, sessions, table, memory, listener, config.clientSessionTtlMs());
    }

    /** See {@link ClosedReplicas.Opener}. The closed replica stays in the table and redirects clients until the new one is loaded. */
    private void reopen(ShardGroup old, @Nullable String discard) throws IOException {
        long groupId = old.group().id();
        if (!claim(old)) {
            return;
        }
        ShardGroup opened;
        try {
            CompletionStage<@Nullable Void> released =
                    discard == null ? node().releaseGroup(groupId) : node().discardState(groupId, discard);
            released.toCompletableFuture().join();
            opened = load(groupId, old.group().self().incarnation(), null);
            table.replace(old, opened);
            old.close();
        } catch (CompletionException e) {
            throw new IOException("could not open shard " + old.shard() + " again: " + e.getCause(), e);
        } finally {
            changing.remove(groupId);
        }
        opened.start();
    }

    /** Notes that a leader has added a replica on this server, and opens it on the control thread. */
    private void invited(long groupId, ReplicaId added) {
        if (!added.equals(invited.put(groupId, added))) {
            try {
                control.execute(() -> openInvited(groupId, added));
            } catch (RejectedExecutionException closing) {
                LOG.debug("shard {}: no replica created, because this server stops", ShardIds.shardOf(groupId));
            }
        }
    }

    private void openInvited(long groupId, ReplicaId added) {
        invited.remove(groupId);
        try {
            openOrReplace(groupId, added);
        } catch (IOException e) {
            onFailure.accept(e);
        } catch (RuntimeException e) {
            LOG.error(
                    "shard {}: could not create a replica here; retrying when the leader asks again",
                    ShardIds.shardOf(groupId),
                    e);
        }
    }

    private void openOrReplace(long groupId, ReplicaId added) throws IOException {
        int shard = ShardIds.shardOf(groupId);
        if (shard >= table.shards() || changing.contains(groupId)) {
            return; // The shard map is not known yet, or the earlier replica is still being deleted.
        }
        ShardGroup earlier = table.group(shard);
        // The status must be read before the dropped incarnation: a deletion in between is then noticed.
        GroupStatus status = earlier == null ? null : earlier.group().status();
        switch (Invitation.judge(added, status, node().droppedIncarnation(groupId))) {
            case OPEN -> {
                if (openAll(List.of(new Opening(groupId, added.incarnation(), null)))
                        .isEmpty()) {
                    LOG.info("shard {}: created a replica here", shard);
                }
            }
            case REPLACE -> drop(Objects.requireNonNull(earlier));
            case IGNORE -> {}
        }
    }

    /** Deletes a replica that has left its group. Returns before the data is deleted. Threads: any. */
    private void drop(ShardGroup shard) {
        long groupId = shard.group().id();
        if (!claim(shard)) {
            return;
        }
        table.remove(shard);
        shard.closeToDrop();
        CompletionStage<@Nullable Void> dropped =
                node().dropGroup(groupId).thenRun(shard::dropData).thenCompose(nothing -> states.delete(groupId));
        dropped.whenComplete((nothing, failure) -> {
            changing.remove(groupId);
            if (failure instanceof RaftException.Stopped
                    || (failure != null && failure.getCause() instanceof RaftException.Stopped)) {
                LOG.debug("shard {}: not deleted, because this server stops", shard.shard());
            } else if (failure != null) {
                onFailure.accept(failure);
            } else {
                LOG.info("shard {}: moved away, the replica here is deleted", shard.shard());
            }
        });
    }

    /** Adds the group to {@link #changing}, if this is its present replica. The files belong to the group, so an earlier one must not change them. */
    private boolean claim(ShardGroup shard) {
        long groupId = shard.group().id();
        // The first comparison keeps a late event from holding the claim while a real one comes.
        if (table.group(shard.shard()) != shard || !changing.add(groupId)) {
            return false;
        }
        if (table.group(shard.shard()) != shard) {
            changing.remove(groupId);
            return false;
        }
        return true;
    }

    private final class Listener implements ShardGroup.Listener {
        private final LeaderChangeLog leaders;
        private final LogKeeper keeper = new LogKeeper(table);

        Listener(LeaderChangeLog leaders) {
            this.leaders = leaders;
        }

        @Override
        public void leaderChanged(ShardGroup shard, LeaderView before) {
            leaders.changed(shard, before);
            table.leaderChanged(shard);
            if (shard.isClosedForMemory()) {
                closed.closed();
            }
        }

        @Override
        public void applied() {
            table.dataChanged();
        }

        @Override
        public void removed(ShardGroup shard) {
            drop(shard);
        }

        @Override
        public void slotsChanged(ShardGroup shard) {
            table.slotsChanged(shard);
        }

        @Override
        public void bookmarksChanged(ShardGroup shard) {
            keeper.changed(shard);
        }
    }

    /** Takes over the connection of a peer. Closes it if the cluster is not known yet; the peer will connect again. */
    void accept(Channel channel) {
        NettyTransport links = transport;
        if (links == null) {
            channel.close();
        } else {
            links.accept(channel);
        }
    }

    /** Transfers the leadership of the shards to other servers, and waits for it up to {@link #DRAIN_MS}. */
    void drain() {
        RaftServer running = server;
        int stay = running == null ? 0 : running.drain(DRAIN_MS);
        boolean hasPeers = table.groups().stream()
                .anyMatch(
                        shard -> shard.group().status().configuration().voters().size() > 1);
        if (stay > 0 && hasPeers) {
            LOG.warn(
                    "{} shards have no other server that can lead them now; they have no leader until a majority of their servers is up",
                    stay);
        }
    }

    /** Closes all replicas. The event loops must still run. */
    void close() throws IOException {
        closed.close();
        table.groups().forEach(ShardGroup::close);
        try {
            if (server != null) {
                server.close();
            }
        } finally {
            states.close();
        }
    }
}

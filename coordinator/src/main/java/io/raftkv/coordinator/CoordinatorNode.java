package io.raftkv.coordinator;

import io.raftkv.admin.LedgerLender;
import io.raftkv.config.CoordinatorConfig;
import io.raftkv.coordinator.bootstrap.Bootstrap;
import io.raftkv.coordinator.bootstrap.Cluster;
import io.raftkv.coordinator.bootstrap.MemberList;
import io.raftkv.coordinator.bootstrap.NodeAnnouncement;
import io.raftkv.coordinator.bootstrap.NodeFiles;
import io.raftkv.coordinator.jgroups.FrameType;
import io.raftkv.coordinator.jgroups.JGroupsTransport;
import io.raftkv.coordinator.jgroups.NodeChannel;
import io.raftkv.coordinator.service.ClientService;
import io.raftkv.coordinator.service.InfoReport;
import io.raftkv.coordinator.state.CoordinatorState;
import io.raftkv.coordinator.state.Node;
import io.raftkv.coordinator.state.Refusal;
import io.raftkv.coordinator.wire.WireException;
import io.raftkv.ledger.Ledger;
import io.raftkv.protocol.UserLines;
import io.raftkv.raft.GroupStatus;
import io.raftkv.raft.MembershipGoal;
import io.raftkv.raft.RaftCounters;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.RaftOptions;
import io.raftkv.raft.server.RaftServer;
import io.raftkv.raft.server.RaftServerBuilder;
import io.raftkv.raft.server.ServerFolder;
import io.raftkv.raft.session.SessionMachine;
import io.raftkv.raft.transport.netty.NettyLoop;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One node from its start to its end. The node announces itself to its peers until it has founded or joined a cluster, and then
 * opens its replica of the coordinator's Raft group.
 *
 * <p>Threads: the group's loop, except where said otherwise.
 */
final class CoordinatorNode implements NodeChannel.Listener, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(CoordinatorNode.class);
    /** The id of the coordinator's only Raft group. */
    private static final long GROUP = 1;

    /** Small, like the state of the group. */
    private static final int LOG_SEGMENT_BYTES = 16 << 20;

    private static final long FOUNDING_INTERVAL_NANOS = 200_000_000L;
    private static final long MEMBER_INTERVAL_NANOS = 2_000_000_000L;

    private final CoordinatorConfig config;
    private final ServerFolder folder;
    private final NodeFiles files;
    private final NodeUsers users;
    private final Bootstrap bootstrap;
    private final Node self;
    private final Threads threads;
    private final NettyLoop loop;
    private final NodeChannel channel;
    private final JGroupsTransport transport;
    private final PeerDiscovery peers;
    private final ClientService service;
    private final Ledger ledger;
    private final RaftCounters counters = new RaftCounters();
    private final CompletableFuture<Throwable> failure = new CompletableFuture<>();
    /** These three are null until the node belongs to a cluster. */
    private volatile @Nullable RaftServer server;

    private volatile @Nullable RaftGroup group;
    private @Nullable CoordinatorState state;
    private volatile boolean removed;
    private volatile List<String> missingFounders = List.of();
    private boolean closed;

    CoordinatorNode(
            CoordinatorConfig config,
            ServerFolder folder,
            NodeFiles files,
            NodeUsers users,
            Bootstrap bootstrap,
            Threads threads,
            NodeChannel channel,
            Ledger ledger) {
        this.ledger = ledger;
        this.config = config;
        this.folder = folder;
        this.files = files;
        this.users = users;
        this.bootstrap = bootstrap;
        this.self = bootstrap.announcement().node();
        this.threads = threads;
        this.loop = threads.loop();
        this.channel = channel;
        transport = new JGroupsTransport(channel);
        peers = new PeerDiscovery(loop, threads.background(), self, bootstrap, channel);
        service = new ClientService(
                loop,
                self.id(),
                new SecureRandom().nextLong(),
                peers,
                (node, frame) -> channel.send(node, FrameType.LEADER_REQUEST, frame),
                ledger);
        redirectClients(); // The port for clients opens before the channel has connected.
    }

    ClientService service() {
        return service;
    }

    /** Threads: any. */
    Ledger ledger() {
        return ledger;
    }

    /** Returns what the Raft node has done. Threads: any. */
    RaftCounters counters() {
        return counters;
    }

    /** Returns the Raft server, or null until the node belongs to a cluster. Threads: any. */
    @Nullable
    RaftServer server() {
        return server;
    }

    /** Returns the status of the group, or null until the node belongs to a cluster. Threads: any. */
    @Nullable
    GroupStatus status() {
        RaftGroup opened = group;
        return opened == null ? null : opened.status();
    }

    /** Completed with the cause if the node had to stop. Threads: any. */
    CompletableFuture<Throwable> failure() {
        return failure;
    }

    /** Returns whether the cluster has removed this node. Threads: any. */
    boolean isRemoved() {
        return removed;
    }

    /** See {@link Bootstrap#missingFounders}. Threads: any. */
    List<String> missingFounders() {
        return missingFounders;
    }

    /** Threads: any. */
    long id() {
        return self.id();
    }

    /** Begins to announce this node; the channel is connected. Threads: the one that starts the node. */
    void start() {
        loop.execute(() -> {
            peers.search();
            advance();
            announceRepeatedly();
        });
    }

    private void announceRepeatedly() {
        if (closed) {
            return;
        }
        guarded(this::announce);
        guarded(peers::searchForMissing);
        loop.schedule(bootstrap.members().nodes().isEmpty() ? FOUNDING_INTERVAL_NANOS : MEMBER_INTERVAL_NANOS, () -> {
            advance();
            announceRepeatedly();
        });
    }

    private void announce() {
        if (!closed && !removed) {
            channel.sendToAll(bootstrap
                    .announcement()
                    .searchingFor(peers.searchedAddress())
                    .encode());
        }
    }

    /** Continues the founding until this node belongs to a cluster. */
    private void advance() {
        if (closed || group != null || failure.isDone()) {
            return;
        }
        guarded(() -> {
            if (bootstrap.advance(loop.nowNanos())) {
                announce();
            }
            openGroupIfFounded();
            redirectClients();
        });
    }

    /** Sends clients to other nodes, unless this one belongs to a cluster or may found one. */
    private void redirectClients() {
        missingFounders = bootstrap.missingFounders();
        if (bootstrap.cluster() == null) {
            service.updateNodes(bootstrap.members().addressList());
            service.reject(bootstrap.isFounding() ? null : bootstrap.waitingFor());
        }
    }

    private void announcementReceived(long node, ByteBuffer body) {
        if (closed || failure.isDone()) {
            return;
        }
        guarded(() -> {
            NodeAnnouncement announcement = NodeAnnouncement.decode(body);
            if (announcement.id() != node) {
                throw new WireException("node " + Long.toHexString(node) + " announces itself as another node");
            }
            peers.add(announcement);
            if (isOfThisCluster(announcement) && !announcement.searchedAddress().isEmpty()) {
                peers.search(announcement.searchedAddress());
            }
            if (removed) {
                updateMembersAfterRemoval(announcement);
            } else if (bootstrap.receive(announcement, loop.nowNanos())) {
                announce();
            }
            openGroupIfFounded();
            redirectClients();
        });
    }

    /** Takes the members from an announcement. A removed node receives no log entries any more, but still redirects clients. */
    private void updateMembersAfterRemoval(NodeAnnouncement announcement) throws IOException {
        if (isOfThisCluster(announcement)
                && announcement.members().version() >= bootstrap.members().version()
                && !announcement.members().names(self.id())) {
            updateMembers(announcement.members());
        }
    }

    private boolean isOfThisCluster(NodeAnnouncement announcement) {
        Cluster cluster = bootstrap.cluster();
        return cluster != null
                && announcement.cluster() != null
                && announcement.cluster().id().equals(cluster.id());
    }

    private void updateMembers(MemberList members) throws IOException {
        if (members.equals(bootstrap.members())) {
            return;
        }
        bootstrap.updateMembers(members);
        peers.search();
        service.updateNodes(members.addressList());
        if (removed) {
            stopServing(members);
        }
        announce();
    }

    private interface Step {
        void run() throws IOException;
    }

    private void guarded(Step step) {
        try {
            step.run();
        } catch (WireException | Refusal e) {
            LOG.warn("dropped an invalid announcement of another coordinator node: {}", e.getMessage());
        } catch (IOException e) {
            fail(e);
        } catch (RuntimeException e) {
            LOG.error("coordinator {}: internal error; the node continues", config.listen(), e);
        }
    }

    private void fail(Throwable cause) {
        // A fault of the disk is no bug, and a stack trace would hide its remedy.
        LOG.atError()
                .setCause(cause instanceof IOException ? null : cause)
                .log("coordinator {} stops: {}", config.listen(), cause.getMessage());
        failure.complete(cause);
    }

    private void openGroupIfFounded() throws IOException {
        Cluster cluster = bootstrap.cluster();
        if (cluster == null || group != null || failure.isDone()) {
            return;
        }
        try {
            openGroup(cluster);
        } catch (RuntimeException e) {
            fail(e); // A node with a partly opened group cannot serve.
        }
    }

    private void openGroup(Cluster cluster) throws IOException {
        channel.joinCluster(cluster.id());
        RaftServer started = raftServer(cluster).start();
        server = started;
        boolean isOnDisk = started.node().groupsOnDisk().contains(GROUP);
        files.checkGroup(isOnDisk);
        CoordinatorState machine = new CoordinatorState(
                cluster.plan().shards(), cluster.plan().leaseMs(), cluster.nodes(), new StateObserver());
        SessionMachine sessions = new SessionMachine(machine, machine.resultCodec());
        RaftGroup opened = isOnDisk || cluster.names(self.id())
                ? started.openGroup(GROUP, sessions)
                : started.joinGroup(GROUP, MembershipGoal.FIRST_INCARNATION + 1, sessions);
        if (cluster.nodes().get(0).id() == self.id()) {
            // One founder starts an election at once, so a new cluster does not wait for an election time-out.
            opened.preferLeader(opened.self());
        }
        // The group must be durable before the file that confirms it.
        started.node().sync();
        files.groupOpened();
        group = opened;
        state = machine;
        peers.search();
        service.updateNodes(bootstrap.members().addressList());
        service.reject(null);
        service.open(opened, machine, sessions, threads::afterAllLoops, this::removed);
        service.whenCurrent(() -> guarded(() -> users.changed(machine.users())));
        membersChanged();
        announce();
    }

    private RaftServerBuilder raftServer(Cluster cluster) {
        RaftOptions options = new RaftOptions().with(o -> {
            o.heartbeatMs = config.raft().heartbeatMs();
            o.electionMinMs = config.raft().electionMinMs();
            o.electionMaxMs = config.raft().electionMaxMs();
            o.segmentBytes = LOG_SEGMENT_BYTES;
            // The frames to a peer wait in the heap.
            o.maxPeerQueueBytes = NodeChannel.WINDOW_BYTES;
            o.maxInflightBytes = NodeChannel.WINDOW_BYTES;
        });
        RaftServerBuilder builder = RaftServer.builder()
                .clusterId(cluster.id().toString())
                .dataFolder(folder)
                .transport(transport, List.of(loop))
                .options(options)
                .memoryLender(new LedgerLender(ledger))
                .metrics(counters)
                .onFailure(this::fail);
        cluster.nodes().forEach(founder -> builder.peer(founder.id(), founder.address()));
        return builder;
    }

    private final class StateObserver implements CoordinatorState.Observer {
        @Override
        public void eventsAdded(String name) {
            service.eventsAdded(name);
        }

        @Override
        public void membersChanged() {
            CoordinatorNode.this.membersChanged();
        }

        @Override
        public void usersChanged(UserLines changed) {
            guarded(() -> users.changed(changed));
        }

        @Override
        public void commandFailed(RuntimeException why) {
            LOG.error(
                    "could not apply a command after an internal error; the client receives an error and the coordinator continues",
                    why);
        }
    }

    /** Stores the members that this node has applied, for its next start. */
    private void membersChanged() {
        CoordinatorState opened = state;
        if (opened != null && !removed) {
            guarded(() -> {
                MemberList members = MemberList.of(opened.coordinatorMembers());
                // A restarted or new node first applies commands that are older than the stored members.
                if (members.version() >= bootstrap.members().version()) {
                    updateMembers(members);
                }
            });
        }
    }

    /** Stops serving clients for good: the cluster has removed this node, and its id cannot be used again. */
    private void removed() {
        if (removed || closed) {
            return;
        }
        guarded(() -> {
            files.removed();
            removed = true;
            MemberList before = bootstrap.members();
            MemberList others = new MemberList(
                    before.version(),
                    before.nodes().stream()
                            .filter(node -> node.id() != self.id())
                            .toList());
            updateMembers(others);
            stopServing(others);
            if (bootstrap.isPlaced()) {
                LOG.info("coordinator {} is no member any more", config.listen());
                return;
            }
            LOG.warn(
                    "coordinator {} was removed from its cluster, and now only redirects clients; to add this machine again,"
                            + " start it with an empty folder in place of {}, and run: raftkv ctl coordinator add {}",
                    config.listen(),
                    folder.disk(),
                    config.listen());
        });
    }

    private void stopServing(MemberList others) {
        service.reject("this node was removed from the coordinator's cluster; ask " + others.addresses());
    }

    /** Describes the cluster from the data of this node. */
    InfoReport report() {
        String rejection = service.rejection();
        return new InfoReport(
                self.address(),
                config.clusterName(),
                Coordinator.planOf(config),
                bootstrap.cluster(),
                bootstrap.members(),
                status(),
                service.leader(),
                peers.reachable(),
                peers::addressOf,
                rejection == null ? bootstrap.waitingFor() : rejection,
                ledger);
    }

    /** Threads: those of JGroups. */
    @Override
    public void received(long node, FrameType type, ByteBuffer body) {
        switch (type) {
            case ANNOUNCEMENT -> loop.execute(() -> announcementReceived(node, body));
            case RAFT -> transport.received(node, body);
            case LEADER_REQUEST -> loop.execute(() -> service.received(node, body));
        }
    }

    /** Threads: those of JGroups. */
    @Override
    public void viewChanged() {
        loop.execute(this::announce);
    }

    /** Threads: those of JGroups. */
    @Override
    public void linkChanged(long node, boolean up) {
        transport.linkChanged(node, up);
    }

    /** Transfers the leadership to another node, ends the pending requests and closes the group. Threads: any but the loop. */
    @Override
    public void close() throws IOException {
        RaftServer opened = server;
        if (opened != null) {
            opened.drain(config.raft().electionMaxMs());
        }
        CountDownLatch stopped = new CountDownLatch(1);
        loop.execute(() -> {
            closed = true;
            service.close();
            stopped.countDown();
        });
        try {
            if (!stopped.await(10, TimeUnit.SECONDS)) {
                LOG.warn(
                        "coordinator {}: the event loop did not respond within 10 s; closing without it",
                        config.listen());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        opened = server;
        if (opened != null) {
            opened.close();
        }
    }
}

package io.raftkv.kvserver;

import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.access.AccessControl;
import io.raftkv.access.ProcessSecurity;
import io.raftkv.access.Users;
import io.raftkv.admin.AdminServer;
import io.raftkv.admin.Page;
import io.raftkv.admin.PageGate;
import io.raftkv.callback.ClientConfig;
import io.raftkv.callback.CoordinatorClient;
import io.raftkv.client.ClientAccess;
import io.raftkv.config.HostPort;
import io.raftkv.config.Internal;
import io.raftkv.config.ServerConfig;
import io.raftkv.config.StorageEngine;
import io.raftkv.kvserver.across.SharingWatch;
import io.raftkv.kvserver.admin.ServerPages;
import io.raftkv.kvserver.cluster.ClusterFile;
import io.raftkv.kvserver.cluster.ClusterSettings;
import io.raftkv.kvserver.cluster.ClusterState;
import io.raftkv.kvserver.cluster.ClusterUsers;
import io.raftkv.kvserver.cluster.CoordinatorLink;
import io.raftkv.kvserver.cluster.PeerCalls;
import io.raftkv.kvserver.cluster.PeerConnector;
import io.raftkv.kvserver.cluster.ServerReporter;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.cluster.Topology;
import io.raftkv.kvserver.command.Limits;
import io.raftkv.kvserver.feed.FeedLimits;
import io.raftkv.kvserver.firstformat.OldKvServer;
import io.raftkv.kvserver.migration.Migrator;
import io.raftkv.kvserver.pubsub.Greeting;
import io.raftkv.kvserver.resources.ServerDisk;
import io.raftkv.kvserver.resources.ServerMemory;
import io.raftkv.kvserver.resources.SideThread;
import io.raftkv.kvserver.route.LocalShards;
import io.raftkv.kvserver.save.FileSaves;
import io.raftkv.kvserver.service.KvHandler;
import io.raftkv.kvserver.survey.ServerSurvey;
import io.raftkv.kvserver.tools.PlainData;
import io.raftkv.kvserver.tools.SettingChanges;
import io.raftkv.kvserver.tools.Shutdown;
import io.raftkv.ledger.Ledger;
import io.raftkv.net.SocketIo;
import io.raftkv.net.UnixSocket;
import io.raftkv.node.NodeConfiguration;
import io.raftkv.node.SavePoints;
import io.raftkv.node.SaveTarget;
import io.raftkv.protocol.ConfigReport;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.protocol.WrongPort;
import io.raftkv.raft.log.FileDisk;
import io.raftkv.raft.server.ServerFolder;
import io.raftkv.raft.transport.netty.NettyLoop;
import io.raftkv.raft.transport.netty.NettyTransport;
import io.raftkv.resp.RespServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A KV server: it serves cluster clients and peers on one port, and clients without cluster support on a second one.
 *
 * <p>Life cycle: {@link #start} opens the replicas in the data folder and listens. New replicas open when the coordinator
 * assigns them. If the server cannot continue, {@link #failure} completes; close the server then, and end the process with an
 * error.
 *
 * <p>Threads: any; {@link #close} not on one of the server's loops. A server keeps the JVM alive unless a daemon thread has started it.
 */
public final class KvServer implements AutoCloseable {
    /** The owner in the identity of a data folder. */
    public static final String PROGRAM = "KV server";

    private static final Logger LOG = LoggerFactory.getLogger(KvServer.class);

    /** Replies to clients without cluster support may have to come from a new leader. */
    private static final int PLAIN_GRACE_MS = 4_000;

    private final ServerConfig config;
    private final @Nullable InNode inNode;
    private final ProcessSecurity security;
    private final ServerFolder folder;
    private final ShardTable table;
    private final LocalShards shards;
    private final EventLoopGroup loops;
    /** Runs all tasks that may block on the disk or the coordinator. */
    private final ScheduledThreadPoolExecutor control;

    private final ReplicaManager replicas;
    private final ClusterUsers users;
    private final ClusterSettings settings;
    private final AccessControl access;
    private final CoordinatorLink link;
    private final ServerReporter reporter;
    private final CompletableFuture<Throwable> failure = new CompletableFuture<>();
    private final AtomicBoolean closed = new AtomicBoolean();
    private @Nullable AdminServer admin;
    private @Nullable RespServer server;
    private @Nullable Shutdown shutdown;
    private @Nullable SettingChanges settingChanges;

    /** The process of {@code raftkv node} around a server. The coordinator places such a server, and its plain port opens by {@link #listenPlain}. */
    @Internal
    public interface InNode {
        /** Returns whether the node has opened its ports for Redis clients. Threads: any. */
        boolean isListening();

        /** Returns further pages for the port for operators. */
        Map<String, Page> pages(ProcessSecurity security, EventLoopGroup loops);

        /** Returns the lines of the node. */
        NodeConfiguration configuration();

        /** Returns further names and values for CONFIG GET. */
        Map<String, String> shownSettings();
    }

    private KvServer(
            ServerConfig config,
            @Nullable InNode inNode,
            ClientConfig coordinator,
            ProcessSecurity security,
            ServerFolder folder,
            Ledger ledger) {
        this.config = config;
        this.inNode = inNode;
        this.security = security;
        this.folder = folder;
        long heapBytes = ledger.heapBytes();
        ServerMemory memory = new ServerMemory(config.maxMemory().of(heapBytes), ledger);
        memory.limitWrites(config.maxWriteSteps(), config.maxWriteBytes().of(heapBytes));
        PeerConnector peers = new PeerConnector(security.toMembers());
        this.table = new ShardTable(folder.serverId(), config.announce(), peers);
        this.shards = new LocalShards(table, memory, Limits.of(config, heapBytes));
        memory.cache().begin(config.eviction(), () -> table.state().level(), config.engine() == StorageEngine.ROCKSDB);
        int loopCount = loopCount(config, memory);
        memory.countLoops(loopCount);
        this.loops = SocketIo.newLoops(
                loopCount,
                new DefaultThreadFactory(
                        "raftkv-kvserver-loop", Thread.currentThread().isDaemon()));
        this.control = new ScheduledThreadPoolExecutor(1, new DefaultThreadFactory("raftkv-kvserver-control", true));
        control.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        this.replicas = new ReplicaManager(config, security.peerKey(), folder, shards, loops, control, this::fail);
        ClusterFile file = new ClusterFile(config.data());
        CoordinatorClient changes = CoordinatorClient.open(coordinator, loops);
        NodeConfiguration lines = inNode == null ? null : inNode.configuration();
        this.users = new ClusterUsers(security.users(), table, file, changes, lines, this::fail);
        this.settings = new ClusterSettings(table, file, changes, lines, this::fail);
        this.access = security.control(users);
        this.reporter = new ServerReporter(table, config.placement(), inNode != null, changes);
        SharingWatch.start(table, memory.cache(), security.users(), control);
        Migrator.start(table, memory, shards::pacer, Migrator.Sizes.DEFAULT);
        this.link = new CoordinatorLink(
                coordinator,
                table,
                shards.routing,
                file,
                users,
                settings,
                reporter,
                replicas,
                new PeerCalls(peers, loops.next()),
                control,
                this::fail);
    }

    /** Leaves one core for the threads that write the log and snapshots. */
    private static int loopCount(ServerConfig config, ServerMemory memory) {
        int cores = Runtime.getRuntime().availableProcessors();
        return config.ioThreads() > 0 ? config.ioThreads() : Math.max(1, Math.min(cores - 1, memory.mostLoops()));
    }

    private static ClientConfig clientConfig(ServerConfig config) {
        return new ClientConfig(
                config.coordinators(),
                config.service(),
                config.sessionTimeoutMs(),
                config.requestTimeoutMs(),
                ClientAccess.NONE.withPeerKey(config.tls().peerKey()));
    }

    /**
     * Starts a server. Returns when it listens and has opened all shards in its data folder.
     *
     * @throws IllegalArgumentException if settings contradict each other; the message says what is allowed
     * @throws BindException if the port is taken; the message names it
     * @throws IOException if the data folder is damaged or in use; the message says what to do
     */
    public static KvServer start(ServerConfig config) throws IOException {
        return start(config, Ledger.ofHeap());
    }

    /** Like {@link #start(ServerConfig)}, for a process with a ledger. All servers of one process must share it. */
    public static KvServer start(ServerConfig config, Ledger ledger) throws IOException {
        return start(config, ledger, null);
    }

    /** @param inNode null for a process that runs only KV servers */
    @Internal
    public static KvServer start(ServerConfig config, Ledger ledger, @Nullable InNode inNode) throws IOException {
        config.checkExposure(); // Wrong settings must be reported before the data folder is touched.
        FeatureLevel.own();
        ReplicaManager.raftOptions(config);
        ClientConfig coordinator = clientConfig(config);
        ProcessSecurity security = ProcessSecurity.open(config.tls(), config.password(), config.insecure());
        OldKvServer.convert(new FileDisk(config.data()), PROGRAM);
        ServerFolder folder = ServerFolder.open(config.data(), PROGRAM);
        KvServer server = new KvServer(config, inNode, coordinator, security, folder, ledger);
        try {
            server.open();
            return server;
        } catch (IOException | RuntimeException e) {
            try {
                server.close();
            } catch (RuntimeException onTop) {
                e.addSuppressed(onTop);
            }
            throw e;
        }
    }

    private void open() throws IOException {
        KvHandler handler = new KvHandler(shards, config, access, settings);
        ServerPages pages =
                new ServerPages(shards, replicas.counters(), replicas::startedNode, handler, security.tls());
        handler.setMetrics(pages::metrics);
        settingChanges = handler.settings();
        if (inNode != null) {
            inNode.shownSettings().forEach(handler.settings()::show);
        }
        Path disk = config.engine() == StorageEngine.ROCKSDB ? config.data() : null;
        reporter.use(new ServerSurvey(shards, handler.statistics(), loops, Migrator.Sizes.DEFAULT, disk));
        selectEvents(handler);
        shutdown = handler.shutdown();
        HostPort operators = config.admin().listen();
        if (operators != null) { // First, because it takes a while to open many shards.
            Map<String, Page> all = new HashMap<>(
                    pages.byPath(loops, PageGate.of(security), () -> inNode == null || inNode.isListening()));
            all.putAll(inNode == null ? Map.of() : inNode.pages(security, loops));
            admin = AdminServer.start(operators.host(), operators.port(), all, WrongPort.advice(config));
        }
        ClusterState known = link.load();
        handler.settings().useSaved();
        if (known.level() > FeatureLevel.own()) {
            // This release could not read all data.
            LOG.error(
                    "{}; its shards stay closed",
                    FeatureLevel.tooLow("this server", FeatureLevel.own(), known.level()));
        } else if (!known.clusterKey().isEmpty()) {
            replicas.start(known.clusterKey());
            replicas.openAdded();
            link.openKnown();
        }
        RespServer listening = listen(handler);
        server = listening;

        if (config.announce().port() == 0) {
            table.setSelf(config.announce().withPort(listening.port()));
        }
        LOG.info(
                "KV server {} listens; opened {} shards from its data folder",
                address(),
                table.groups().size());
        link.start();
        handler.startRecovery(loops.next());
        FeedLimits.start(table, shards.memory.heapBytes(), loops.next());
        handler.sentinel().start(loops.next());
        greetOthers();
    }

    private void selectEvents(KvHandler handler) {
        handler.usePeerLoop(loops.next());
        handler.notifier().startRelief(new NettyLoop(loops.next()));
        if (config.shareKeyspaceEvents()) {
            handler.notifier().shareEvents();
        }
        if (config.plain() != 0) {
            handler.notifier().servePlainClients();
        }
    }

    private RespServer listen(KvHandler handler) throws BindException {
        RespServer.Builder builder = RespServer.builder()
                .host(config.listen().host())
                .port(config.listen().port())
                .otherProtocol(NettyTransport.FIRST_BYTE, replicas::accept)
                .bossAndWorkers(loops)
                .handler(handler)
                .ledger(shards.memory.ledger())
                .tls(security.tls(), config.tls().tlsOnly())
                .limits(shards.limits.ofRequests())
                .maxConnections(config.maxConnections());
        if (config.plain() != 0) {
            // CLIENT LIST at the plain port shows the clients of all servers, so their ids must differ. They still fit
            // a double.
            long firstId = Math.floorMod(table.serverId(), 900_000) * 10_000_000_000L + 1;
            builder.secondPortLater().closeGraceMs(PLAIN_GRACE_MS).firstConnectionId(firstId);
        }
        if (config.plain() != 0 && inNode == null) {
            builder.secondPort(config.plain());
        }
        if (config.operation().sentinelPort() != 0) {
            builder.furtherPort(config.operation().sentinelPort());
        }
        return builder.start();
    }

    /**
     * Serves clients without cluster support at an address. Must not run beside {@link #close}.
     * @param needsTls whether clients without TLS are refused there
     * @param isAllowed see {@link RespServer#listenAlso}
     */
    @Internal
    public void listenPlain(HostPort address, boolean needsTls, Predicate<InetAddress> isAllowed) throws BindException {
        Objects.requireNonNull(server).listenAlso(address.host(), address.port(), needsTls, isAllowed);
    }

    /**
     * Gives this server an RDB file. Must be called once at most, and not beside {@link #close}.
     *
     * @param points null without the setting {@code save}
     */
    @Internal
    public void saveTo(SaveTarget target, @Nullable SavePoints points) throws IOException {
        shards.save.setFile(
                new FileSaves(target, points, new PlainData(table, loops.next()), ServerDisk.COPY_RESERVE_BYTES));
    }

    /** Serves clients without cluster support at a Unix socket. Must not run beside {@link #close}. */
    @Internal
    public void listenPlain(UnixSocket socket) throws IOException {
        Objects.requireNonNull(server).listenAlso(socket);
    }

    /** Enables SHUTDOWN. {@code endProcess} must not block, and may run several times. */
    @Internal
    public void onShutdown(Runnable endProcess) {
        Objects.requireNonNull(shutdown).onRequest(endProcess);
    }

    /** Writes the RDB file if Redis would before it ends. {@link #close} must follow. Blocks, and returns false after a failure. */
    @Internal
    public boolean prepareShutdown() {
        return Objects.requireNonNull(shutdown).prepare().join();
    }

    /** Returns the id of this server. */
    @Internal
    public long id() {
        return folder.serverId();
    }

    /** Returns the id in the data folder of a server that does not run. */
    @Internal
    public static long idIn(Path data) throws IOException {
        try (ServerFolder folder = ServerFolder.open(data, PROGRAM)) {
            return folder.serverId();
        }
    }

    /** Returns the id of a server as CLUSTER shows it. */
    @Internal
    public static String nodeIdOf(long serverId) {
        return Topology.nodeIdOf(serverId);
    }

    /** Returns the id of the cluster; empty until a coordinator has replied. */
    @Internal
    public String clusterId() {
        return table.state().clusterId();
    }

    /** Reads the settings of the cluster again. After a change, the other servers do so first. */
    @Internal
    public CompletableFuture<?> refreshSettings(boolean haveChanged) {
        SettingChanges settings = Objects.requireNonNull(settingChanges);
        return haveChanged ? settings.announce().thenCompose(replies -> settings.refresh()) : settings.refresh();
    }

    /** See {@link Greeting#sendToAll}. */
    @Internal
    public CompletableFuture<?> greetOthers() {
        return Greeting.sendToAll(table, loops.next());
    }

    /** See {@link SettingChanges#report}. */
    @Internal
    public ConfigReport configReport() {
        return Objects.requireNonNull(settingChanges).report();
    }

    /** See {@link SettingChanges#differences}. */
    @Internal
    public CompletableFuture<Optional<List<String>>> configDifferences() {
        return Objects.requireNonNull(settingChanges).differences();
    }

    /** Returns whether the cluster has no other server, as far as this one knows. */
    @Internal
    public boolean isOnlyServer() {
        return table.state().servers().size() == 1;
    }

    /** Returns whether the last state of the coordinator has this server at its present address. */
    @Internal
    public boolean isKnownByItsAddress() {
        return Long.valueOf(id())
                .equals(table.state().servers().get(table.self().toString()));
    }

    /** Returns whether this server has a replica of a shard. */
    @Internal
    public boolean hasReplicas() {
        return !table.groups().isEmpty();
    }

    /** Returns the users whom this server accepts. */
    @Internal
    public Users users() {
        return security.users();
    }

    /** Returns whether the address of this server belongs to another one, which has lost its data folder. */
    @Internal
    public boolean isAddressTaken() {
        return table.isAddressTaken();
    }

    /** Returns the address that clients and other servers use. */
    public HostPort address() {
        return table.self();
    }

    /**
     * Returns a future that completes with the reason if this server must stop: its disk failed, its address belongs to
     * another server, or its data belongs to another cluster. It never completes exceptionally.
     */
    public CompletableFuture<Throwable> failure() {
        return failure.copy();
    }

    /** Returns the replicas of this server, for tests. */
    public ShardTable table() {
        return table;
    }

    private void fail(Throwable why) {
        if (why instanceof IOException) {
            LOG.error("KV server {} must stop: {}", address(), why.getMessage());
        } else {
            LOG.error("KV server {} must stop", address(), why);
        }
        // On another thread, because close() may wait for this one.
        failure.completeAsync(() -> why, SideThread.named("failure"));
    }

    /**
     * Transfers the leadership of the shards to other servers, ends the session with the coordinator, replies to pending
     * requests and closes everything. Blocks until that is done.
     *
     * @throws UncheckedIOException if the log could not be closed; everything else is closed
     */
    @Override
    public void close() {
        if (!closed.compareAndSet(false, true)) {
            return;
        }
        shards.save.close();
        replicas.drain();
        link.close();
        users.close();
        endControlThread();
        if (server != null) {
            server.close();
        }
        if (admin != null) {
            admin.close();
        }
        try (folder) {
            replicas.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } finally {
            loops.shutdownGracefully(0, 5, TimeUnit.SECONDS).syncUninterruptibly();
        }
        if (server != null) { // A server that could not start has reported the reason.
            LOG.info("KV server {} is closed", address());
        }
    }

    private void endControlThread() {
        control.shutdown();
        try {
            if (!control.awaitTermination(10, TimeUnit.SECONDS)) {
                LOG.warn("the control thread did not end within 10 s; the session with the coordinator will expire");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}

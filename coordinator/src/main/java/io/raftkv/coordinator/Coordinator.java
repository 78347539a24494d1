package io.raftkv.coordinator;

import io.raftkv.access.ProcessSecurity;
import io.raftkv.admin.AdminServer;
import io.raftkv.admin.Page;
import io.raftkv.admin.PageGate;
import io.raftkv.config.CoordinatorConfig;
import io.raftkv.config.HostPort;
import io.raftkv.config.Internal;
import io.raftkv.coordinator.bootstrap.Bootstrap;
import io.raftkv.coordinator.bootstrap.Cluster;
import io.raftkv.coordinator.bootstrap.ClusterPlan;
import io.raftkv.coordinator.bootstrap.NodeFiles;
import io.raftkv.coordinator.firstformat.OldCoordinator;
import io.raftkv.coordinator.jgroups.NodeChannel;
import io.raftkv.coordinator.service.ClientCommands;
import io.raftkv.coordinator.state.Command;
import io.raftkv.coordinator.state.CommandCodec;
import io.raftkv.coordinator.state.Node;
import io.raftkv.ledger.Account;
import io.raftkv.ledger.Ledger;
import io.raftkv.net.tls.PeerKey;
import io.raftkv.overview.dashboard.Dashboard;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.protocol.WrongPort;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.log.FileDisk;
import io.raftkv.raft.repair.UnsafeRecovery;
import io.raftkv.raft.server.ServerFolder;
import io.raftkv.raft.session.SessionCommand;
import io.raftkv.resp.CommandGate;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A coordinator node: one of the three or five processes that store the slots, members, leaders and the shard map.
 *
 * <p>{@link #start} returns when the node listens. The node then founds a cluster with its peers, or rejoins the cluster that its
 * data folder belongs to, and serves clients. Until then, clients receive errors that say what the node waits for.
 *
 * <p>Threads: any.
 */
public final class Coordinator implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Coordinator.class);

    private static final String PROGRAM = "coordinator";

    /** The heap of an idle node: classes, threads, the channel and the buffers of the log. */
    private static final long BASE_BYTES = 16 << 20;

    /** The same beside a KV server, which counts all that both share. */
    private static final long BASE_BYTES_IN_NODE = 4 << 20;

    private final CloseStack resources;
    private final HostPort address;
    private final CoordinatorNode node;
    private final NodePages reports;

    /**
     * How the coordinator node in a process of {@code raftkv node} finds its cluster.
     *
     * @param mayFound whether it may found a cluster with the configured members. Otherwise it only joins
     * @param seeds the addresses of further coordinator nodes
     * @param openFrom see {@link io.raftkv.access.Users#keepPasswordUntil}
     * @param aclGate refuses ACL while that command is disabled
     */
    @Internal
    public record InNode(boolean mayFound, List<HostPort> seeds, CompletionStage<Long> openFrom, CommandGate aclGate) {
        public InNode {
            seeds = List.copyOf(seeds);
        }
    }

    private Coordinator(CloseStack resources, HostPort address, CoordinatorNode node, NodePages reports) {
        this.reports = reports;
        this.resources = resources;
        this.address = address;
        this.node = node;
    }

    /**
     * Starts a node.
     *
     * @throws IOException if a port is in use, or the data folder is damaged, in use or belongs to another program
     */
    public static Coordinator start(CoordinatorConfig config) throws IOException {
        return start(config, Ledger.ofHeap());
    }

    /** Like {@link #start(CoordinatorConfig)}, with the ledger of a process that runs only this node. */
    public static Coordinator start(CoordinatorConfig config, Ledger ledger) throws IOException {
        return start(config, ledger, null);
    }

    /** @param inNode null for a process that runs only this node */
    @Internal
    public static Coordinator start(CoordinatorConfig config, Ledger ledger, @Nullable InNode inNode)
            throws IOException {
        config.checkExposure(); // The port for the other nodes is on the same host.
        FeatureLevel.own(); // Reports an invalid level.
        CloseStack resources = new CloseStack();
        try {
            return start(config, ledger, inNode, resources);
        } catch (IOException | RuntimeException e) {
            resources.close();
            throw e;
        }
    }

    private static Coordinator start(
            CoordinatorConfig config, Ledger ledger, @Nullable InNode inNode, CloseStack resources) throws IOException {
        ProcessSecurity security = ProcessSecurity.open(config.tls(), config.password(), config.insecure());
        if (inNode != null) {
            security.users().keepPasswordUntil(inNode.openFrom());
        }
        OldCoordinator.convert(new FileDisk(config.data()), PROGRAM);
        ServerFolder folder = resources.add("the data folder", ServerFolder.open(config.data(), PROGRAM));
        NodeFiles files = new NodeFiles(folder.disk());
        files.checkNotRemoved(folder.serverId(), config.listen().toString());
        NodeUsers users = new NodeUsers(files, security.users());
        Threads threads =
                resources.add("the threads", new Threads(config.listen().port()));
        ledger.open("base", Account.Kind.LASTING, 0).add(inNode == null ? BASE_BYTES : BASE_BYTES_IN_NODE);
        StartupHandler startup = new StartupHandler();
        RespServer server = resources.add(
                "the port for clients",
                RespServer.builder()
                        .host(config.listen().host())
                        .port(config.listen().port())
                        .bossAndWorkers(threads.group())
                        .maxConnections(config.maxConnections())
                        .ledger(ledger)
                        .handler(startup)
                        .tls(security.tls(), config.tls().tlsOnly())
                        .start());
        HostPort address = config.listen().withPort(server.port());
        Node self = new Node(folder.serverId(), Node.normalAddress(address.toString()), config.jgroupsPort());
        Bootstrap bootstrap = bootstrap(config, inNode, self, files);
        NodeChannel channel = resources.add(
                "the channel to the other nodes", channel(config, inNode, security.peerKey(), self, bootstrap));
        CoordinatorNode node = resources.add(
                "the node", new CoordinatorNode(config, folder, files, users, bootstrap, threads, channel, ledger));
        NodePages reports = new NodePages(node, security.tls(), threads.metrics());
        HostPort operators = config.admin().listen();
        if (operators != null) {
            PageGate gate = PageGate.of(security);
            RespClient.Options toMembers = RespClient.Options.DEFAULT.withTls(security.toMembers());
            Dashboard dashboard =
                    resources.add("the dashboard", new Dashboard(address::toString, threads.group(), toMembers));
            Map<String, Page> pages = new HashMap<>(dashboard.pages(new DashboardGuard(gate), config.dashboardKeys()));
            pages.putAll(reports.byPath(threads.group(), gate));
            resources.add(
                    "the port for operators",
                    AdminServer.start(operators.host(), operators.port(), pages, WrongPort.advice(List.of(address))));
        }
        CommandGate aclGate = inNode == null ? CommandGate.OPEN : inNode.aclGate();
        startup.open(new ClientCommands(node.service(), reports, config.sessionTimeoutMs(), security, aclGate));
        channel.connect(node);
        LOG.info("coordinator listening on {}, {}", address, expectation(config, bootstrap));
        node.start();
        return new Coordinator(resources, address, node, reports);
    }

    private static NodeChannel channel(
            CoordinatorConfig config,
            @Nullable InNode inNode,
            @Nullable PeerKey peerKey,
            Node self,
            Bootstrap bootstrap)
            throws IOException {
        List<InetSocketAddress> known = PeerDiscovery.peerAddresses(bootstrap.members(), self.id()).stream()
                .map(HostPort::socketAddress)
                .toList();
        return new NodeChannel(new NodeChannel.Options(
                config.clusterName(),
                self.id(),
                config.listen().host(),
                config.jgroupsPort(),
                peers(config, inNode == null ? List.of() : inNode.seeds()),
                known,
                peerKey));
    }

    private static String expectation(CoordinatorConfig config, Bootstrap bootstrap) {
        Cluster cluster = bootstrap.cluster();
        return cluster == null
                ? bootstrap.isPlaced()
                        ? "in no cluster yet"
                        : "waiting for " + config.clusterSize() + " nodes to found a cluster"
                : "member of cluster " + cluster.publicId() + " of "
                        + bootstrap.members().nodes().size() + " nodes";
    }

    private static Bootstrap bootstrap(CoordinatorConfig config, @Nullable InNode inNode, Node self, NodeFiles files)
            throws IOException {
        List<String> members = config.members().stream()
                .map(member -> Node.normalAddress(member.toString()))
                .toList();
        int size = members.isEmpty() ? config.clusterSize() : members.size();
        Bootstrap.Settings settings = inNode == null || inNode.mayFound()
                ? new Bootstrap.Settings(config.clusterName(), size, planOf(config), members, inNode != null)
                : new Bootstrap.Settings(config.clusterName(), 0, planOf(config), List.of(), true);
        return new Bootstrap(self, settings, files, UUID::randomUUID);
    }

    /** Returns the configured settings of a new cluster. */
    static ClusterPlan planOf(CoordinatorConfig config) {
        return new ClusterPlan(config.shards(), config.reads().leaseMs(), config.databases());
    }

    /** Returns where the configured members listen for each other. The default port follows from the port for clients. */
    private static List<InetSocketAddress> peers(CoordinatorConfig config, List<HostPort> seeds) {
        return Stream.concat(config.members().stream(), seeds.stream())
                .distinct()
                .map(member -> member.equals(config.listen())
                        ? member.withPort(config.jgroupsPort())
                        : member.withPort(CoordinatorConfig.jgroupsPortOf(member.port())))
                .map(HostPort::socketAddress)
                .toList();
    }

    /**
     * Returns the first command of a coordinator whose majority was lost for good. It ends all sessions, and makes sure that ids
     * and epochs which the lost nodes may have given out are not given out again.
     *
     * @return null if the plan is not about a coordinator
     */
    public static @Nullable Bytes firstCommandAfter(UnsafeRecovery.Plan recovery) throws IOException {
        if (!NodeFiles.isMember(recovery.source().folder())) {
            return null;
        }
        List<Long> nodes =
                recovery.after().members().stream().map(ReplicaId::server).toList();
        return SessionCommand.plain(CommandCodec.encode(new Command.RecoverNodes(nodes)));
    }

    /** Returns whether a cluster has removed the node with this data folder. It cannot start then. */
    @Internal
    public static boolean isRemoved(Path data) throws IOException {
        return Files.isDirectory(data) && NodeFiles.isRemoved(new FileDisk(data));
    }

    /** Returns the id of this node. */
    @Internal
    public long id() {
        return node.id();
    }

    /** Returns the addresses of the nodes without which this one cannot found its cluster. */
    @Internal
    public List<String> missingFounders() {
        return node.missingFounders();
    }

    /** Returns the page of the metrics, which checks no rights. */
    @Internal
    public Page metricsPage() {
        return reports.metricsPage();
    }

    /** Returns the address for clients. */
    public HostPort address() {
        return address;
    }

    /** Returns whether this node leads and serves requests. */
    public boolean leads() {
        return node.service().leads();
    }

    /** Returns whether the cluster has removed this node, which then serves no clients. */
    public boolean isRemoved() {
        return node.isRemoved();
    }

    /** Waits until there is a leader; returns false after the time-out. */
    public boolean awaitReady(Duration timeout) throws InterruptedException {
        try {
            node.service().ready().get(timeout.toMillis(), TimeUnit.MILLISECONDS);
            return true;
        } catch (TimeoutException e) {
            return false;
        } catch (ExecutionException e) {
            throw new IllegalStateException("the node failed", e.getCause());
        }
    }

    /** Completed with the cause if the node had to stop, for example because its disk failed. */
    public CompletableFuture<Throwable> failure() {
        return node.failure().copy();
    }

    /** Stops the node. Returns when its ports are free and its threads have ended. */
    @Override
    public void close() {
        resources.close();
    }
}

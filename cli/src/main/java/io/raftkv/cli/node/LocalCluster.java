package io.raftkv.cli.node;

import io.raftkv.callback.ClientConfig;
import io.raftkv.callback.CoordinatorClient;
import io.raftkv.config.ConfigBuilder;
import io.raftkv.config.CoordinatorConfig;
import io.raftkv.config.HostPort;
import io.raftkv.config.MemoryLimit;
import io.raftkv.config.ServerConfig;
import io.raftkv.coordinator.Coordinator;
import io.raftkv.kvclient.KvClient;
import io.raftkv.kvserver.KvServer;
import io.raftkv.ledger.HeapWatch;
import io.raftkv.ledger.Ledger;
import io.raftkv.protocol.ShardRouting;
import io.raftkv.transfer.file.Folders;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs coordinator nodes and one group of KV servers in this process.
 *
 * <p>Threads: one; the nodes have threads of their own.
 */
final class LocalCluster implements AutoCloseable {
    /** The part of the heap for all servers, which share one process. */
    private static final int MEMORY_PERCENT = 70;

    /** Files that a data folder may hold before its first use. */
    private static final Set<String> HARMLESS = Set.of("certs", "password", "lost+found");

    private final Deque<AutoCloseable> running = new ArrayDeque<>();
    private final CompletableFuture<Throwable> failure = new CompletableFuture<>();
    private final Plan plan;
    private final List<HostPort> coordinators;
    private final List<HostPort> servers;
    private final List<HostPort> plain;
    /** The addresses for operators: of the coordinators, then of the servers. */
    private final List<HostPort> admin;
    /** Null if the cluster is open to this machine. */
    private @Nullable ClusterSecrets secrets;

    /** Whether the servers have never run before. */
    private boolean isNew;

    private LocalCluster(Plan plan, PortChoice ports) throws IOException {
        this.plan = plan;
        this.coordinators = ports.addresses(plan.coordinatorPort(), plan.coordinators());
        this.servers = ports.addresses(plan.serverPort(), plan.servers());
        this.plain = ports.addresses(plan.plainPort(), plan.servers());
        this.admin = ports.addresses(plan.adminPort(), plan.coordinators() + plan.servers());
    }

    /**
     * The size and the place of a cluster.
     *
     * @param coordinatorPort the port of the first coordinator node; the next nodes have the next ports; 0: free ports
     * @param serverPort the port of the first server; the next servers have the next ports; 0: free ports
     * @param plainPort the port of the first server for clients without cluster support; the next servers have the next ports; 0: free
     *     ports
     * @param adminPort the port for operators of the first coordinator; the next nodes and servers have the next ports; 0: free ports
     * @param engine the setting {@code engine} of the servers
     * @param data the folder for all data; null: a temporary folder
     * @param isSecure whether all connections need TLS, and clients a password
     */
    record Plan(
            int coordinators,
            int servers,
            int shards,
            int coordinatorPort,
            int serverPort,
            int plainPort,
            int adminPort,
            String engine,
            @Nullable Path data,
            boolean isSecure) {}

    /**
     * Starts all nodes, and joins the servers as group 1 unless the group exists.
     *
     * @param messages receives a line if the start waits for a port
     */
    static LocalCluster start(Plan plan, Consumer<String> messages) throws IOException, InterruptedException {
        LocalCluster cluster;
        try (PortChoice ports = new PortChoice()) {
            cluster = new LocalCluster(plan, ports);
        }
        // One wait for all nodes, because a connection of one node could hold the port of another for ever.
        return PortWaiter.start(cluster.ports(), messages, cluster::startNodes);
    }

    private List<HostPort> ports() {
        List<HostPort> peers = coordinators.stream()
                .map(node -> node.withPort(CoordinatorConfig.jgroupsPortOf(node.port())))
                .toList();
        return Stream.of(coordinators, peers, servers, plain, admin)
                .flatMap(List::stream)
                .toList();
    }

    private LocalCluster startNodes() throws IOException {
        try {
            Path data = plan.data() != null ? plan.data() : temporaryFolder();
            checkFolder(data);
            String name = "dev-" + (plan.data() != null ? data.getFileName() : UUID.randomUUID());
            secrets = plan.isSecure() ? ClusterSecrets.in(data) : null;
            startCoordinators(data, name);
            join();
            startServers(data);
            return this;
        } catch (IOException | RuntimeException e) {
            close();
            throw e;
        }
    }

    /**
     * Waits until all shards of a new cluster serve. Before that, its servers do not even know the users. After a restart, they have all that in
     * their folders.
     */
    void awaitFirstLeaders() {
        if (isNew) {
            try (KvClient client = KvClient.connect(clientConfig())) {
                client.scan("*").forEachRemaining(key -> {}); // Asks each shard until it replies.
            }
        }
    }

    List<HostPort> coordinators() {
        return coordinators;
    }

    List<HostPort> servers() {
        return servers;
    }

    /** Returns the addresses of the servers for clients without cluster support. */
    List<HostPort> plain() {
        return plain;
    }

    /** Returns the addresses for operators: of the coordinators, then of the servers. */
    List<HostPort> admin() {
        return admin;
    }

    /** Completes with the reason if a node fails. */
    CompletableFuture<Throwable> failure() {
        return failure;
    }

    ClientConfig clientConfig() {
        ClientConfig open =
                ClientConfig.of(coordinators).withService(ShardRouting.SERVICE).withRequestTimeoutMs(30_000);
        return secrets == null ? open : open.withAccess(secrets.access());
    }

    /** Returns the beginning of a command line that connects to the cluster. */
    String redisCli() {
        return secrets == null ? "redis-cli" : secrets.redisCli();
    }

    private <C extends Record> C build(ConfigBuilder<C> node) {
        return (secrets == null ? node : secrets.protect(node)).build();
    }

    /** Closes a client of the cluster before the nodes. */
    void closeFirst(AutoCloseable client) {
        running.push(client);
    }

    /** Refuses a folder with other content than this cluster: a new cluster in it would look like a loss of all data. */
    private void checkFolder(Path data) throws IOException {
        String first = "coordinator-" + coordinators.get(0).port();
        if (!Files.isDirectory(data)) {
            return;
        }
        List<String> names;
        try (Stream<Path> files = Files.list(data)) {
            names = files.map(file -> file.getFileName().toString())
                    .filter(name -> !HARMLESS.contains(name))
                    .sorted()
                    .toList();
        }
        if (!names.isEmpty() && !names.contains(first)) {
            throw new IllegalArgumentException(data + " holds " + names.get(0) + " and no " + first
                    + "; use the --coordinator-port of the cluster in it, or an empty folder");
        }
    }

    private Path temporaryFolder() throws IOException {
        Path folder = Files.createTempDirectory("raftkv-dev-");
        running.push(() -> Folders.delete(folder));
        return folder;
    }

    private void startCoordinators(Path data, String name) throws IOException {
        for (int i = 0; i < coordinators.size(); i++) {
            HostPort address = coordinators.get(i);
            Coordinator node = Coordinator.start(build(CoordinatorConfig.builder()
                    .set("ip", address)
                    .set("clusterSize", coordinators.size())
                    .set("member", coordinators)
                    .set("data", data.resolve("coordinator-" + address.port()))
                    .set("clusterName", name)
                    .set("shards", plan.shards())
                    .set("admin", admin.get(i))));
            running.push(node);
            node.failure().thenAccept(failure::complete);
        }
    }

    private void join() {
        try (CoordinatorClient client = CoordinatorClient.open(clientConfig())) {
            if (!client.query().groups().containsKey(1)) {
                List<String> group = servers.stream().map(HostPort::toString).toList();
                client.join(new TreeMap<>(Map.of(1, group)));
                isNew = true;
            }
        }
    }

    private void startServers(Path data) throws IOException {
        Ledger ledger = Ledger.ofHeap();
        running.push(HeapWatch.start(ledger));
        for (int i = 0; i < servers.size(); i++) {
            HostPort address = servers.get(i);
            KvServer node = KvServer.start(
                    build(ServerConfig.builder()
                            .set("ip", address)
                            .set("plain", plain.get(i).port())
                            .set("admin", admin.get(coordinators.size() + i))
                            .set("coordinator", coordinators)
                            .set("engine", plan.engine())
                            .set("data", data.resolve("server-" + address.port()))
                            .set("maxmemory", MemoryLimit.percent(Math.max(1, MEMORY_PERCENT / servers.size())))),
                    ledger);
            running.push(node);
            node.failure().thenAccept(failure::complete);
        }
    }

    /**
     * Closes the servers before the coordinators, so that the servers can leave the cluster.
     *
     * @throws IOException if a node did not close cleanly; all others are closed
     */
    @Override
    public void close() throws IOException {
        IOException failed = null;
        while (!running.isEmpty()) {
            try {
                running.pop().close();
            } catch (Exception e) {
                if (failed == null) {
                    failed = new IOException(e);
                } else {
                    failed.addSuppressed(e);
                }
            }
        }
        if (failed != null) {
            throw failed;
        }
    }
}

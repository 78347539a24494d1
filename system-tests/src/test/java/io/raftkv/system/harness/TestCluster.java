package io.raftkv.system.harness;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.callback.ClientConfig;
import io.raftkv.callback.CoordinatorClient;
import io.raftkv.config.ConfigBuilder;
import io.raftkv.config.CoordinatorConfig;
import io.raftkv.config.HostPort;
import io.raftkv.config.ServerConfig;
import io.raftkv.config.StorageEngine;
import io.raftkv.coordinator.Coordinator;
import io.raftkv.kvserver.KvServer;
import io.raftkv.ledger.Ledger;
import io.raftkv.testkit.FreePorts;
import io.raftkv.testkit.OwnThread;
import io.raftkv.testkit.Patience;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * Runs KV servers and a coordinator node in the process of a test. Each keeps its address and its folder when it starts again. Unlike
 * {@code TestingCluster}, it leaves the groups and all settings to the test. {@link FixedShards} prepares servers without a coordinator.
 *
 * <p>Threads: one at a time.
 */
public final class TestCluster implements AutoCloseable {
    private final Path root;
    private final List<HostPort> addresses;
    private final List<HostPort> plain;
    private final Map<String, Object> settings = new LinkedHashMap<>();
    private final Map<Integer, KvServer> running = new TreeMap<>();

    // Null until startCoordinator.
    private CoordinatorConfig coordinatorConfig;
    private Coordinator coordinator;
    private CoordinatorClient control;

    /** Chooses the addresses of the servers, and starts nothing. */
    public TestCluster(Path root, int servers) {
        this.root = root;
        addresses = Stream.generate(TestCluster::freeAddress).limit(servers).toList();
        plain = Stream.generate(TestCluster::freeAddress).limit(servers).toList();
    }

    public static HostPort freeAddress() {
        return new HostPort("127.0.0.1", FreePorts.next());
    }

    /** Changes a setting of the servers that start from now on. */
    public TestCluster set(String name, Object value) {
        settings.put(name, value);
        return this;
    }

    public TestCluster startCoordinator(int shards) throws IOException {
        return startCoordinator(shards, Map.of());
    }

    /** Founds a cluster with one coordinator node, which has these further settings. */
    public TestCluster startCoordinator(int shards, Map<String, Object> further) throws IOException {
        HostPort address = freeAddress();
        ConfigBuilder<CoordinatorConfig> config = CoordinatorConfig.builder()
                .set("ip", address)
                .set("member", List.of(address))
                .set("clusterName", "test-" + address.port())
                .set("shards", shards)
                .set("data", root.resolve("coordinator"));
        further.forEach(config::set);
        coordinatorConfig = config.build();
        startCoordinatorAgain();
        control = CoordinatorClient.open(clientConfig());
        return set("coordinator", List.of(address));
    }

    /** Starts the coordinator after the test has closed it. */
    public void startCoordinatorAgain() throws IOException {
        coordinator = Coordinator.start(coordinatorConfig);
        await("the coordinator").until(() -> coordinator.awaitReady(Patience.LIMIT));
    }

    public Coordinator coordinator() {
        return coordinator;
    }

    /** Returns a client of the coordinator, which is closed with this cluster. */
    public CoordinatorClient control() {
        return control;
    }

    public ClientConfig clientConfig() {
        return ClientConfig.of(List.of(coordinator.address()));
    }

    /** Joins all servers in their order, as the groups 1, 2 … of this size. Returns when each shard has registered a leader. */
    public TestCluster joinInGroupsOf(int size) {
        TreeMap<Integer, List<String>> groups = new TreeMap<>();
        for (int i = 0; i < addresses.size(); i++) {
            groups.computeIfAbsent(1 + i / size, gid -> new ArrayList<>())
                    .add(address(i).toString());
        }
        control.join(groups);
        int shards = control.query().shards();
        await().untilAsserted(
                        () -> assertThat(control.slots("kv")).hasSize(shards).doesNotContainNull());
        return this;
    }

    /** Runs a line such as {@code ctl status} as a command of {@code raftkv} for this cluster. */
    public Run run(String line) {
        List<String> words = new ArrayList<>(List.of(line.split(" ")));
        words.addAll(1, List.of("--coordinators", coordinator.address().toString(), "--timeout", "60s"));
        return Run.with("", words.toArray(String[]::new));
    }

    public Path folder(int server) {
        return root.resolve("server" + server);
    }

    public List<HostPort> addresses() {
        return addresses;
    }

    public HostPort address(int server) {
        return addresses.get(server);
    }

    /** Returns the address for clients without cluster support. */
    public HostPort plain(int server) {
        return plain.get(server);
    }

    public ServerConfig config(int server) {
        ConfigBuilder<ServerConfig> config = ServerConfig.builder()
                .set("ip", address(server))
                .set("plain", plain(server).port())
                .set("data", folder(server))
                .set("engine", TestEngine.of(server))
                .set("ioThreads", 2); // So that some requests change their loop.
        settings.forEach(config::set);
        return config.build();
    }

    public ServerConfig config(int server, StorageEngine engine) {
        return config(server).toBuilder().set("engine", engine).build();
    }

    public TestCluster startAll() throws IOException {
        for (int i = 0; i < addresses.size(); i++) {
            start(i);
        }
        return this;
    }

    public void start(int server) throws IOException {
        start(server, config(server));
    }

    public void start(int server, ServerConfig config) throws IOException {
        running.put(server, KvServer.start(config));
    }

    /** Starts a server that keeps its shards in memory, and counts with a heap of this size. Returns its ledger. */
    public Ledger startWithHeap(int server, long heapBytes) throws IOException {
        Ledger ledger = new Ledger(heapBytes);
        running.put(server, KvServer.start(config(server, StorageEngine.MEMORY), ledger));
        return ledger;
    }

    /** Waits for the leader of the shard that has a key, and returns its number. Another server may lead a moment later. */
    public int leader(RoutingClient client, String key) {
        return await().until(() -> presentLeader(client, key), server -> server >= 0);
    }

    private int presentLeader(RoutingClient client, String key) throws Exception {
        for (int server : running.keySet()) {
            if (!client.tryAsk(address(server), "EXISTS", key).isError()) {
                return server;
            }
        }
        return -1;
    }

    /** Returns null if the server is stopped. */
    public KvServer server(int server) {
        return running.get(server);
    }

    public void stop(int server) {
        KvServer stopped = running.remove(server);
        if (stopped != null) {
            stopped.close();
        }
    }

    /** Stops the servers together. One after the other, each would wait for a successor as leader. */
    @Override
    public void close() {
        running.values().stream()
                .map(server -> CompletableFuture.runAsync(server::close, OwnThread::start))
                .toList()
                .forEach(CompletableFuture::join);
        running.clear();
        if (control != null) {
            control.close();
        }
        if (coordinator != null) {
            coordinator.close();
        }
    }
}

package io.raftkv.system.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.access.Users;
import io.raftkv.callback.ClientConfig;
import io.raftkv.callback.CoordinatorClient;
import io.raftkv.config.HostPort;
import io.raftkv.config.PlacementSettings;
import io.raftkv.config.ServerConfig;
import io.raftkv.kvserver.KvServer;
import io.raftkv.kvserver.cluster.ClusterFile;
import io.raftkv.kvserver.cluster.ClusterSettings;
import io.raftkv.kvserver.cluster.ClusterUsers;
import io.raftkv.kvserver.cluster.CoordinatorLink;
import io.raftkv.kvserver.cluster.RoutingSettings;
import io.raftkv.kvserver.cluster.ServerReporter;
import io.raftkv.kvserver.cluster.ShardOpener;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.protocol.ClusterKey;
import io.raftkv.protocol.Genesis;
import io.raftkv.resp.RespValue;
import io.raftkv.system.harness.RoutingClient;
import io.raftkv.system.harness.TestCluster;
import io.raftkv.testkit.Patience;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Servers and a real coordinator. */
@Timeout(180)
class CoordinatorLinkTest {
    private static final int SHARDS = 3;

    @TempDir
    static Path root;

    private static TestCluster cluster;
    private static CoordinatorClient client;

    @BeforeAll
    static void start() throws Exception {
        cluster = new TestCluster(root, 2).startCoordinator(SHARDS).set("heartbeatMs", 50);
        client = cluster.control();
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private static ServerConfig config(int server, String folder) {
        return cluster.config(server).toBuilder()
                .set("data", root.resolve(folder))
                .build();
    }

    /** A program with the cluster key could pose as a server. */
    private static void noReportShowsTheClusterKey(RoutingClient clients, HostPort server) throws Exception {
        String key = client.bind(server, client.servers().get(server.toString()));
        assertThat(client.info().clusterId()).isEqualTo(ClusterKey.idOf(key)).isNotEqualTo(key);
        for (HostPort node : List.of(server, cluster.coordinator().address())) {
            assertThat(clients.ask(node, "INFO").asText())
                    .contains(ClusterKey.idOf(key))
                    .doesNotContain(key);
        }
    }

    /** One test, because each step needs the state of the previous one. */
    @Test
    void opensItsShardsWhenItsGroupIsKnownRegistersThemAndRefusesOthersAtItsAddress() throws Exception {
        HostPort first = cluster.address(0);
        HostPort second = cluster.address(1);
        try (RoutingClient clients = new RoutingClient();
                KvServer one = KvServer.start(config(0, "one"))) {
            assertThat(clients.ask(first, "GET", "a").errorMessage()).startsWith("CLUSTERDOWN");
            client.join(new TreeMap<>(Map.of(1, List.of("LocalHost:" + first.port(), ":" + second.port()))));
            await().untilAsserted(() -> assertThat(states(clients, first))
                    .hasSize(SHARDS)
                    .allSatisfy(
                            state -> assertThat(state).startsWith("waiting for").contains("" + second.port())));

            try (KvServer two = KvServer.start(config(1, "two"))) {
                await().untilAsserted(() ->
                        assertThat(client.slots("kv")).hasSize(SHARDS).isSubsetOf(first.toString(), second.toString()));
                assertThat(clients.call(first, "SET", "a", "1")).isEqualTo(RespValue.ok());
                assertThat(clients.call(second, "GET", "a")).isEqualTo(RespValue.bulk("1"));
                await().untilAsserted(() ->
                        assertThat(client.alive("kv")).containsExactlyInAnyOrder(first.toString(), second.toString()));
                // The coordinator informs the servers later.
                await().untilAsserted(() -> assertThat(
                                clients.ask(first, "CLUSTER", "INFO").asText())
                        .startsWith("cluster_state:ok\r\n")
                        .contains("cluster_known_nodes:2\r\n"));
                noReportShowsTheClusterKey(clients, first);
                assertThat(one.failure()).isNotDone();
                assertThat(two.address()).isEqualTo(second);
            }
            await().untilAsserted(() -> assertThat(client.alive("kv")).containsExactly(first.toString()));
            try (KvServer impostor = KvServer.start(config(1, "impostor"))) {
                Throwable why = Patience.get(impostor.failure());
                assertThat(why).hasMessageContaining(second.toString()).hasMessageContaining("belongs to server");
            }
            try (KvServer again = KvServer.start(config(1, "two"))) {
                assertThat(clients.call(second, "GET", "a")).isEqualTo(RespValue.bulk("1"));
                assertThat(again.failure()).isNotDone();
            }
        }
    }

    /** A server stops only if its disk fails, or if its address or its data belong to others. */
    @Test
    @Tag("full")
    void retriesARoundThatThrows() throws Exception {
        HostPort address = TestCluster.freeAddress();
        ShardTable table = new ShardTable(address.port(), address);
        AtomicInteger attempts = new AtomicInteger();
        List<Exception> fatal = new CopyOnWriteArrayList<>();
        ShardOpener opener = new ShardOpener() {
            @Override
            public void start(String clusterKey) {
                if (attempts.incrementAndGet() < 3) {
                    throw new IllegalStateException("planted");
                }
            }

            @Override
            public Map<Integer, String> open(List<Genesis> shards) {
                return Map.of();
            }
        };
        ScheduledExecutorService control = Executors.newSingleThreadScheduledExecutor();
        try (CoordinatorLink link = link(cluster.clientConfig(), client, table, opener, control, fatal)) {
            link.start();
            await().until(() -> attempts.get() >= 4);
            assertThat(fatal).isEmpty();
        } finally {
            control.shutdownNow();
        }
    }

    @Test
    void aRoundAtRestTakesAsFewBytesWith300ServersAsWith3() throws Exception {
        HostPort address = TestCluster.freeAddress();
        HostPort front = TestCluster.freeAddress();
        ShardTable table = new ShardTable(1_000, address);
        List<Exception> fatal = new CopyOnWriteArrayList<>();
        List<Long> bytesAtRounds = new CopyOnWriteArrayList<>();
        ScheduledExecutorService control = Executors.newSingleThreadScheduledExecutor();
        try (TestCluster large = new TestCluster(root.resolve("large"), 0).startCoordinator(1_024);
                LossyProxy proxy = new LossyProxy(front, large.coordinator().address(), 0)) {
            ShardOpener opener = new ShardOpener() {
                @Override
                public void start(String clusterKey) {
                    bytesAtRounds.add(proxy.bytes());
                }

                /** A waiting shard makes the rounds frequent. */
                @Override
                public Map<Integer, String> open(List<Genesis> shards) {
                    return Map.of(0, "waiting for the test");
                }
            };
            try (CoordinatorLink link =
                    link(ClientConfig.of(List.of(front)), large.control(), table, opener, control, fatal)) {
                link.start();
                long[] bytes = new long[2];
                int bound = 0;
                for (int step = 0; step < bytes.length; step++) {
                    int servers = step == 0 ? 3 : 300;
                    addGroups(large.control(), bound, servers);
                    bound = servers;
                    await().until(() -> table.state().map().groups().size() == servers / 3);
                    assertThat(table.state().servers()).hasSize(servers + 1);
                    bytes[step] = leastBytesOfARound(bytesAtRounds);
                }
                // Only the digits of the versions differ.
                assertThat(bytes[1]).isBetween(1L, bytes[0] + 10).isLessThan(500);
                assertThat(fatal).isEmpty();
            }
        } finally {
            control.shutdownNow();
        }
    }

    /** Binds servers that never run, and joins them in groups of three. */
    private static void addGroups(CoordinatorClient coordinator, int from, int to) {
        TreeMap<Integer, List<String>> groups = new TreeMap<>();
        for (int server = from; server < to; server++) {
            HostPort address = new HostPort("127.0.0.2", 7_000 + server);
            coordinator.bind(address, server + 1);
            groups.computeIfAbsent(1 + server / 3, gid -> new ArrayList<>()).add(address.toString());
        }
        coordinator.join(groups);
    }

    /** Other rounds contain a heartbeat. */
    private static long leastBytesOfARound(List<Long> bytesAtRounds) {
        int first = bytesAtRounds.size();
        int rounds = 6;
        await().until(() -> bytesAtRounds.size() > first + rounds);
        return IntStream.range(first, first + rounds)
                .mapToLong(round -> bytesAtRounds.get(round + 1) - bytesAtRounds.get(round))
                .min()
                .orElseThrow();
    }

    private static CoordinatorLink link(
            ClientConfig config,
            CoordinatorClient coordinator,
            ShardTable table,
            ShardOpener opener,
            ScheduledExecutorService control,
            List<Exception> fatal)
            throws IOException {
        ClusterFile file = new ClusterFile(Files.createTempDirectory(root, "link"));
        return new CoordinatorLink(
                config.withService("kv"),
                table,
                new RoutingSettings(),
                file,
                new ClusterUsers(new Users(), table, file, coordinator, null, fatal::add),
                new ClusterSettings(table, file, coordinator, null, fatal::add),
                new ServerReporter(table, PlacementSettings.NONE, false, coordinator),
                opener,
                (server, command) -> new CompletableFuture<>(),
                control,
                fatal::add);
    }

    private static List<String> states(RoutingClient clients, HostPort server) throws Exception {
        return clients.ask(server, "RKV.STATUS").asList().stream()
                .map(row -> row.asMap().get("state").asText())
                .toList();
    }
}

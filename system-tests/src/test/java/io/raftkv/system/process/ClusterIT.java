package io.raftkv.system.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.lettuce.core.RedisURI;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.cluster.api.StatefulRedisClusterConnection;
import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.kvclient.KvClient;
import io.raftkv.kvclient.KvClientConfig;
import io.raftkv.kvclient.KvException;
import io.raftkv.net.SocketIo;
import io.raftkv.protocol.KeySlot;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import io.raftkv.system.harness.Processes;
import io.raftkv.system.harness.Run;
import io.raftkv.testkit.Patience;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.UnifiedJedis;
import redis.clients.jedis.csc.CacheConfig;

/** Three coordinators and two groups of three KV servers as processes; one cluster for all tests, in their order. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("full")
class ClusterIT {
    private static final int SHARDS = 16;

    @TempDir
    static Path folder;

    private static Processes cluster;

    @BeforeAll
    static void start() {
        cluster = new Processes(folder, 3, 6, SHARDS);
        cluster.startCoordinators();
        cluster.awaitCoordinator();
        cluster.ctl("join 1 " + Processes.addresses(cluster.serverPorts().subList(0, 3)) + " 2 "
                + Processes.addresses(cluster.serverPorts().subList(3, 6)));
        cluster.startServers();
        cluster.awaitShards();
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    /** Requests wait long enough for an election on a busy machine. */
    private static KvClient client() {
        return KvClient.connect(KvClientConfig.of(cluster.coordinators()).withRequestTimeoutMs(30_000));
    }

    @Test
    @Order(1)
    void theShellDoesWhatItSays() {
        Run result = Run.with(
                "PUT hello world\nget hello\nAPPEND hello !\nGET hello\nGET nokey\ndelete hello\nGET hello\nINCR n\n",
                "shell",
                "--coordinators",
                cluster.coordinators());
        assertThat(result.err()).isEmpty();
        assertThat(result.out().lines().toList())
                .containsExactly("ok", "world", "ok", "world!", "(nil)", "ok", "(nil)", "(integer) 1");
        assertThat(result.code()).isZero();
    }

    @Test
    @Order(2)
    void takesKeysAndValuesOfEveryKind() {
        byte[] binary = new byte[256];
        for (int i = 0; i < binary.length; i++) {
            binary[i] = (byte) i;
        }
        byte[] large = new byte[1 << 20];
        Arrays.fill(large, (byte) 'x');
        Map<byte[], byte[]> pairs = Map.of(
                "order1".getBytes(StandardCharsets.UTF_8),
                "negative Java hash".getBytes(StandardCharsets.UTF_8),
                "键".getBytes(StandardCharsets.UTF_8),
                "值".getBytes(StandardCharsets.UTF_8),
                binary,
                binary,
                "empty".getBytes(StandardCharsets.UTF_8),
                new byte[0],
                "large".getBytes(StandardCharsets.UTF_8),
                large);
        try (KvClient client = client()) {
            pairs.forEach(client::put);
            pairs.forEach((key, value) -> assertThat(client.get(key)).isEqualTo(value));
        }
    }

    @Test
    @Order(3)
    void jedisAndLettuceWork() {
        Set<HostAndPort> nodes = cluster.serverPorts().stream()
                .map(port -> new HostAndPort("127.0.0.1", port))
                .collect(Collectors.toSet());
        try (UnifiedJedis jedis =
                redis.clients.jedis.RedisClusterClient.builder().nodes(nodes).build()) {
            for (int i = 0; i < 200; i++) {
                assertThat(jedis.set("jedis:" + i, "v" + i)).isEqualTo("OK");
            }
            for (int i = 0; i < 200; i++) {
                assertThat(jedis.get("jedis:" + i)).isEqualTo("v" + i);
            }
            assertThat(jedis.incrBy("jedis:n", 5)).isEqualTo(5);
            assertThat(jedis.mget("{a}1", "{a}2")).containsExactly(null, null);
        }
        RedisClusterClient lettuce = RedisClusterClient.create(
                RedisURI.create("127.0.0.1", cluster.serverPorts().get(4)));
        try (StatefulRedisClusterConnection<String, String> connection = lettuce.connect()) {
            for (int i = 0; i < 200; i++) {
                assertThat(connection.sync().set("lettuce:" + i, "v" + i)).isEqualTo("OK");
            }
            for (int i = 0; i < 200; i++) {
                assertThat(connection.sync().get("jedis:" + i)).isEqualTo("v" + i);
                assertThat(connection.sync().get("lettuce:" + i)).isEqualTo("v" + i);
            }
        } finally {
            lettuce.shutdown(Duration.ZERO, Duration.ofSeconds(2));
        }
    }

    /** Writes 1,000 keys at once. */
    private static void write(KvClient client, String prefix) {
        List<CompletableFuture<Void>> writes = IntStream.range(0, 1000)
                .mapToObj(i -> client.async().put("key:" + i, prefix + i))
                .toList();
        writes.forEach(CompletableFuture::join);
    }

    private static void check(KvClient client, String prefix) {
        List<CompletableFuture<String>> reads = IntStream.range(0, 1000)
                .mapToObj(i -> client.async().get("key:" + i))
                .toList();
        for (int i = 0; i < reads.size(); i++) {
            assertThat(reads.get(i).join()).isEqualTo(prefix + i);
        }
    }

    @Test
    @Order(4)
    @Tag("soak")
    void losesNothingWhenALeaderIsKilledUnderLoad() throws Exception {
        try (KvClient client = client()) {
            write(client, "value:");
            int victim = cluster.leaders().get(0);
            Load load = new Load(false);
            load.await(200);
            cluster.kill(victim);
            load.await(400);
            check(client, "value:");
            write(client, "again:");
            load.stopAndCheck();
            cluster.startServer(cluster.serverPorts().indexOf(victim));
        }
    }

    @Test
    @Order(5)
    void losesNothingWhenEverythingIsKilledUnderLoad() throws Exception {
        try (KvClient client = client()) {
            write(client, "killed:");
            client.put("killed".getBytes(StandardCharsets.UTF_8), new byte[1 << 20]);
        }
        Load load = new Load(true);
        load.await(200);
        cluster.killAll();
        load.stop();
        cluster.startCoordinators();
        cluster.startServers();
        cluster.awaitCoordinator();
        cluster.awaitShards();
        load.check();
        try (KvClient client = client()) {
            check(client, "killed:");
            assertThat(client.get("killed".getBytes(StandardCharsets.UTF_8))).hasSize(1 << 20);
        }
    }

    @Test
    @Order(6)
    @Tag("soak")
    void servesWithoutTheCoordinator() {
        try (KvClient client = client()) {
            client.put("before", "x");
            cluster.coordinatorPorts().forEach(cluster::kill);
            for (int i = 0; i < 100; i++) {
                client.put("without:" + i, "v" + i);
                assertThat(client.get("without:" + i)).isEqualTo("v" + i);
            }
            // Asks the servers themselves for the leaders, because servers may start and stop meanwhile.
            for (int port :
                    List.of(cluster.serverPorts().get(0), cluster.serverPorts().get(1))) {
                cluster.kill(port);
                for (int i = 0; i < 100; i++) {
                    client.put("without:" + i, "w" + i);
                }
                cluster.startAgain(port);
                cluster.awaitAnswer(port);
            }
            for (int i = 0; i < 100; i++) {
                assertThat(client.get("without:" + i)).isEqualTo("w" + i);
            }
            cluster.startCoordinators();
            cluster.awaitCoordinator();
        }
    }

    /**
     * The other servers elect another leader. The stopped leader then continues with requests in its sockets, and must
     * not answer them from its old state.
     */
    @Test
    @Order(7)
    void aLeaderThatWasStoppedAnswersNothingStale() throws Exception {
        String key = "stale{" + keyOf(0) + "}";
        // The first server of the group is the preferred leader of the shard. After the transfer to it, the leadership
        // stays there.
        int port = cluster.serverPorts().get(0);
        cluster.awaitLeadership(port, 0);
        EventLoopGroup loops = SocketIo.newLoops(1, new DefaultThreadFactory("test-loop", true));
        try (KvClient client = client();
                RespClient direct =
                        Patience.get(RespClient.connect(loops, "127.0.0.1", port, RespClient.Options.DEFAULT))) {
            client.put(key, "old");
            assertThat(Patience.get(direct.send("GET", key))).isEqualTo(RespValue.bulk("old"));
            long term = cluster.termLed(port, 0);
            cluster.signal(port, "STOP");
            List<CompletableFuture<RespValue>> answers = new ArrayList<>();
            try {
                client.put(key, "new");
                for (int i = 0; i < 100; i++) {
                    answers.add(direct.send("GET", key));
                }
            } finally {
                cluster.signal(port, "CONT");
            }
            for (CompletableFuture<RespValue> answer : answers) {
                assertThat(Patience.get(answer)).isNotEqualTo(RespValue.bulk("old"));
            }
            assertThat(client.get(key)).isEqualTo("new");
            // The slot may name the stopped server again, but only after a new election.
            cluster.awaitSlot(0, term + 1);
        } finally {
            loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
        }
    }

    /** Executes the steps of docs/operate/large-clusters.md, with a server that does not return. */
    @Test
    @Order(8)
    @Tag("soak")
    void aRestartOfAllServersStopsBeforeAMajorityIsLost() {
        List<Integer> ports = cluster.serverPorts();
        assertThat(ctl("wait").code()).isZero();
        assertThat(canStop(ports.get(0)).code()).isZero();
        cluster.terminate(ports.get(0));
        Run lost = ctl("wait", "--for", "3s");
        assertThat(lost.code()).as(lost.err()).isEqualTo(1);
        assertThat(lost.err()).contains("127.0.0.1:" + ports.get(0) + " does not reply");
        assertThat(ctl("wait", "--placed").code()).isZero();
        assertThat(canStop(ports.get(1)).out()).startsWith("no: shards ").contains("1 of 3 replicas would be left");
        assertThat(canStop(ports.get(1)).code()).isEqualTo(1);
        assertThat(canStop(ports.get(3)).code())
                .as("a server of the other group")
                .isZero();
        assertThat(canStop(cluster.coordinatorPorts().get(0)).code())
                .as("a coordinator node")
                .isZero();
        cluster.startServer(0);
        assertThat(ctl("wait").code()).isZero();
        Run again = ctl("can-stop", ":" + ports.get(1), "--for", "10s");
        assertThat(again.code()).as(again.out()).isZero();
    }

    private static Run canStop(int port) {
        return ctl("can-stop", ":" + port, "--for", "2s");
    }

    private static Run ctl(String... command) {
        List<String> arguments = new ArrayList<>(List.of("ctl", "--coordinators", cluster.coordinators()));
        arguments.addAll(List.of(command));
        return Run.with("", arguments.toArray(String[]::new));
    }

    /** Returns a key whose hash slot is in the shard. */
    private static String keyOf(int shard) {
        int i = 0;
        while (KeySlot.shardOf(String.valueOf(i).getBytes(StandardCharsets.UTF_8), SHARDS) != shard) {
            i++;
        }
        return String.valueOf(i);
    }

    /**
     * Runs writers that count, each on its own key, and records the acknowledged counts. Each attempt counts at most
     * once, however often it is sent.
     */
    private static final class Load {
        private static final int WRITERS = 8;

        private final AtomicBoolean stop = new AtomicBoolean();
        private final Map<String, Integer> acknowledged = new ConcurrentHashMap<>();
        private final Map<String, Integer> attempted = new ConcurrentHashMap<>();
        private final ExecutorService threads = Executors.newFixedThreadPool(WRITERS);
        private final List<Future<?>> writers = new ArrayList<>();
        private final KvClient client = client();

        private final boolean mayFail;
        private volatile CountDownLatch goal = new CountDownLatch(0);

        /** @param mayFail whether there are so many faults that writes may end without a reply */
        Load(boolean mayFail) {
            this.mayFail = mayFail;
            for (int i = 0; i < WRITERS; i++) {
                String key = "load:" + System.nanoTime() + ":" + i;
                writers.add(threads.submit(() -> write(key)));
            }
        }

        private void write(String key) {
            for (int i = 1; !stop.get(); i++) {
                attempted.put(key, i);
                try {
                    long value = client.increment(key, 1);
                    int before = acknowledged.getOrDefault(key, 0);
                    assertThat(value).as(key).isBetween(before + 1L, (long) i);
                    acknowledged.put(key, before + 1);
                    goal.countDown();
                } catch (KvException notAcknowledged) {
                    assertThat(mayFail || stop.get())
                            .as("one server is not enough to fail a write: %s", notAcknowledged)
                            .isTrue();
                }
            }
        }

        /** Waits for {@code writes} more acknowledgements. */
        void await(int writes) throws InterruptedException {
            CountDownLatch latch = new CountDownLatch(writes);
            goal = latch;
            assertThat(latch.await(60, TimeUnit.SECONDS)).as("writes go on").isTrue();
        }

        void stop() throws Exception {
            stop.set(true);
            client.close();
            threads.shutdown();
            assertThat(threads.awaitTermination(30, TimeUnit.SECONDS)).isTrue();
            for (Future<?> writer : writers) {
                writer.get();
            }
        }

        void check() {
            assertThat(acknowledged).hasSize(WRITERS);
            try (KvClient reader = client()) {
                acknowledged.forEach((key, value) ->
                        assertThat(Integer.parseInt(reader.get(key))).as(key).isBetween(value, attempted.get(key)));
            }
        }

        void stopAndCheck() throws Exception {
            stop();
            check();
        }
    }

    /** At the plain port, Jedis stays connected to a server that survives. At the cluster port, it must find the new leader. */
    @Test
    @Order(9)
    @Tag("soak")
    void theCacheOfJedisShowsNewValuesAfterItsLeaderIsKilled() {
        cluster.awaitShards();
        int leader = cluster.leaders().get(0);
        String key = IntStream.range(0, 1_000)
                .mapToObj(i -> "cached" + i)
                .filter(name -> KeySlot.shardOf(KeySlot.of(name.getBytes(StandardCharsets.UTF_8)), SHARDS)
                        == 0) // As the databases of the plain port.
                .findFirst()
                .orElseThrow();
        int other = cluster.serverPorts().stream()
                .filter(port -> port != leader)
                .findFirst()
                .orElseThrow();
        HostAndPort plain = new HostAndPort("127.0.0.1", Processes.plainPort(other));
        Set<HostAndPort> nodes = Set.of(new HostAndPort("127.0.0.1", other));
        try (UnifiedJedis atCluster = redis.clients.jedis.RedisClusterClient.builder()
                        .nodes(nodes)
                        .cacheConfig(CacheConfig.builder().build())
                        .build();
                UnifiedJedis atPlain = redis.clients.jedis.RedisClient.builder()
                        .hostAndPort(plain)
                        .cacheConfig(CacheConfig.builder().build())
                        .build();
                UnifiedJedis clusterWriter = redis.clients.jedis.RedisClusterClient.builder()
                        .nodes(nodes)
                        .build();
                UnifiedJedis plainWriter = redis.clients.jedis.RedisClient.builder()
                        .hostAndPort(plain)
                        .build()) {
            for (String value : List.of("before", "after", "later")) {
                if (value.equals("after")) {
                    cluster.kill(leader);
                    atCluster.ttl(
                            key); // Jedis empties its cache when it finds a broken connection. TTL is never cached.
                }
                plainWriter.set(key, value);
                clusterWriter.set(key, value);
                for (UnifiedJedis cached : List.of(atCluster, atPlain)) {
                    Processes.patiently().until(() -> cached.get(key), value::equals);
                    long hits = cached.getCache().getStats().getHitCount();
                    Processes.patiently()
                            .until(() -> cached.get(key).equals(value)
                                    && cached.getCache().getStats().getHitCount() > hits);
                }
            }
        }
    }
}

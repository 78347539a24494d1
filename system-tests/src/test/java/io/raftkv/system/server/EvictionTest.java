package io.raftkv.system.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftkv.config.EvictionPolicy;
import io.raftkv.config.HostPort;
import io.raftkv.config.StorageEngine;
import io.raftkv.resp.RespValue;
import io.raftkv.system.harness.FixedShards;
import io.raftkv.system.harness.RoutingClient;
import io.raftkv.system.harness.TestCluster;
import io.raftkv.system.harness.TestEngine;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import redis.clients.jedis.CommandArguments;
import redis.clients.jedis.Connection;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Pipeline;
import redis.clients.jedis.Protocol;
import redis.clients.jedis.params.SetParams;

/** Fills servers beyond {@code maxmemory}, through the plain port. */
@Timeout(value = 3, unit = TimeUnit.MINUTES)
@Tag("full")
class EvictionTest {
    private static final int MAX_BYTES = 4 << 20;
    private static final String VALUE = "x".repeat(2_000);
    /** About as many keys fit. */
    private static final int FITTING = MAX_BYTES / VALUE.length();

    private static final int PRECIOUS = 100;

    @TempDir
    static Path folder;

    private static TestCluster one;
    private Jedis cache;

    @BeforeAll
    static void start() throws IOException {
        one = FixedShards.cluster(folder, 1, 1).startAll();
    }

    @AfterAll
    static void stop() {
        one.close();
    }

    private static Jedis connect(TestCluster cluster, int server, int database) {
        Jedis jedis =
                new Jedis(cluster.plain(server).host(), cluster.plain(server).port(), 60_000);
        jedis.select(database);
        return jedis;
    }

    @BeforeEach
    void clear() {
        cache = connect(one, 0, 1);
        await().ignoreExceptions().until(() -> cache.flushAll().equals("OK"));
        configure(cache, "noeviction", "none");
    }

    @AfterEach
    void close() {
        cache.close();
    }

    /** Either limit applies, depending on the engine of the test. */
    private static void configure(Jedis client, String policy, String overrides) {
        client.configSet(Map.of("maxmemory-policy", policy, "maxmemory-policy-overrides", overrides));
        client.configSet("maxdisk-mb", Integer.toString(MAX_BYTES >> 20));
        if (TestEngine.of(0) == StorageEngine.MEMORY) {
            client.configSet("maxmemory", Integer.toString(MAX_BYTES));
        }
    }

    /** Writes keys with a deadline, and fails if one is refused. */
    private static void write(Jedis client, String prefix, int from, int to, long seconds) {
        try (Pipeline pipeline = client.pipelined()) {
            IntStream.range(from, to)
                    .forEach(i -> pipeline.set(
                            prefix + i, VALUE, seconds == 0 ? new SetParams() : new SetParams().ex(seconds)));
            assertThat(pipeline.syncAndReturnAll()).containsOnly("OK");
        }
    }

    private static String[] names(String prefix, int count) {
        return IntStream.range(0, count).mapToObj(i -> prefix + i).toArray(String[]::new);
    }

    private static long info(Jedis client, String name) {
        return client.info()
                .lines()
                .filter(line -> line.startsWith(name + ":"))
                .mapToLong(line -> Long.parseLong(line.split(":")[1]))
                .sum();
    }

    @Test
    @DisabledIfSystemProperty(
            named = "raftkv.engine",
            matches = "rocksdb",
            disabledReason = "data on disk do not fill maxmemory")
    void aWriteRightAfterFlushallFindsRoom() {
        cache.configSet("maxmemory", Integer.toString(4 * MAX_BYTES));
        write(cache, "k", 0, 3 * FITTING, 0);
        cache.configSet("maxmemory", Integer.toString(MAX_BYTES));
        assertThatThrownBy(() -> cache.set("new", VALUE)).hasMessageStartingWith("OOM");

        cache.flushAll();
        assertThat(cache.set("new", VALUE)).isEqualTo("OK");
    }

    @ParameterizedTest
    @EnumSource(value = EvictionPolicy.class, names = "NOEVICTION", mode = EnumSource.Mode.EXCLUDE)
    void eachPolicyKeepsWhatItValues(EvictionPolicy policy) {
        configure(cache, policy.toString(), "none");
        long before = info(cache, "evicted_keys");
        long lasting = policy == EvictionPolicy.VOLATILE_RANDOM ? 0 : 20_000;
        write(cache, "precious", 0, PRECIOUS, lasting);
        for (int from = 0; from < 3 * FITTING; from += 100) {
            if (policy.toString().endsWith("lrm")) {
                write(cache, "precious", 0, PRECIOUS, lasting);
            } else if (policy.toString().matches(".*(lru|lfu)")) {
                cache.touch(names("precious", PRECIOUS));
            }
            write(cache, "k", from, from + 100, 10_000);
        }

        await().untilAsserted(() -> assertThat(cache.dbSize()).isBetween(FITTING / 2L, (long) FITTING));
        assertThat(info(cache, "evicted_keys") - before).isGreaterThan(FITTING);
        assertThat(cache.exists(names("precious", PRECIOUS)))
                .matches(kept ->
                        policy == EvictionPolicy.ALLKEYS_RANDOM ? kept < PRECIOUS / 2 : kept > PRECIOUS * 9 / 10);
    }

    @ParameterizedTest
    @EnumSource(names = {"ALLKEYS_LRU", "ALLKEYS_LFU", "VOLATILE_TTL"})
    @Tag("soak")
    void hotKeysStayWhileAnotherDatabaseHasColdOnes(EvictionPolicy policy) throws Exception {
        configure(cache, policy.toString(), "none");
        try (Jedis sessions = connect(one, 0, 0)) {
            write(sessions, "precious", 0, PRECIOUS, 20_000);
            fillBeside(cache, () -> sessions.touch(names("precious", PRECIOUS)));
        }
    }

    @Test
    @Tag("soak")
    void hotKeysStayWhileAShardOfAnotherLeaderHasColdOnes(@TempDir Path root) throws Exception {
        try (TestCluster three = FixedShards.cluster(root, 3, 4).startAll();
                RoutingClient routing = new RoutingClient();
                Jedis pages = connect(three, 0, 1)) {
            await().ignoreExceptions().until(() -> pages.flushAll().equals("OK"));
            configure(pages, "allkeys-lru", "none");
            // The databases and "b" lie in shard 0, and "c" in shard 1.
            await().until(() -> three.leader(routing, "c") != three.leader(routing, "b"));
            HostPort leader = three.address(three.leader(routing, "c"));
            String[] names = names("{c}", PRECIOUS);
            for (String name : names) {
                assertThat(routing.call(leader, "SET", name, VALUE)).isEqualTo(RespValue.ok());
            }
            String[] touch = Stream.concat(Stream.of("TOUCH"), Stream.of(names)).toArray(String[]::new);
            fillBeside(pages, () -> routing.call(leader, touch).asLong());
        }
    }

    /** Writes several times as many keys as fit, and never reads them. All precious keys must stay. */
    private static void fillBeside(Jedis client, Callable<Long> useOthers) throws Exception {
        for (int from = 0; from < 5 * FITTING; from += 100) {
            assertThat(useOthers.call()).isEqualTo(PRECIOUS);
            write(client, "k", from, from + 100, 10_000);
        }
        await().untilAsserted(() -> assertThat(client.dbSize()).isLessThan(FITTING));
    }

    @Test
    @Tag("soak")
    void aVolatilePolicyFindsItsKeysAmongManyHashesWithFieldDeadlines() {
        int hashes = 5_000;
        cache.eval(
                "for i = 1, ARGV[1] do redis.call('HSETEX', 'h' .. i, 'EX', 5000, 'FIELDS', 1, 'f', 'v') end",
                0,
                Integer.toString(hashes));
        configure(cache, "volatile-lru", "none");
        String large = VALUE.repeat(50);
        for (int i = 0; i < 200; i++) {
            assertThat(cache.set("k" + i, large, new SetParams().ex(10_000))).isEqualTo("OK");
        }
        await().untilAsserted(
                        () -> assertThat(cache.dbSize() - hashes).isBetween(1L, (long) MAX_BYTES / large.length()));
        assertThat(cache.exists(names("h", hashes + 1))).isEqualTo(hashes);
    }

    @Test
    void withoutCandidatesWritesAreRefused() {
        cache.configSet(Map.of("maxmemory-policy", "volatile-lru", "maxmemory", Integer.toString(MAX_BYTES)));
        write(cache, "expiring", 0, 100, 10_000);
        assertThatThrownBy(() -> IntStream.range(0, 100 * FITTING).forEach(i -> cache.set("k" + i, VALUE.repeat(20))))
                .hasMessageStartingWith("OOM");
        assertThat(cache.exists(names("expiring", 100))).isZero();
        assertThat(cache.exists(names("k", 50))).isEqualTo(50);
    }

    @Test
    @Tag("soak")
    void aCacheTakesWritesWhileItsDeletedValuesAreFreed() {
        cache.configSet("maxmemory", "0");
        cache.eval("for i = 1, 200000 do redis.call('SET', i, ARGV[1]) end", 0, "x".repeat(200));
        cache.flushAll();
        configure(cache, "allkeys-lru", "none");
        write(cache, "k", 0, 100, 0);
        assertThat(cache.dbSize()).isEqualTo(100);
    }

    @Test
    void objectTellsWhatThePolicyUses() {
        configure(cache, "allkeys-lfu", "2=allkeys-lru");
        cache.set("k", "v");
        cache.objectFreq("k");
        IntStream.range(0, 300).forEach(i -> cache.get("k"));
        assertThat(cache.objectFreq("k")).isBetween(7L, 20L);
        assertThatThrownBy(() -> cache.objectIdletime("k")).hasMessageContaining("An LFU maxmemory policy is selected");
        assertThat(cache.info("memory")).contains("maxmemory_policy:allkeys-lfu");

        cache.select(2);
        cache.set("k", "v");
        assertThat(cache.info("memory")).contains("maxmemory_policy:allkeys-lru");
        await().until(() -> cache.exists("k") && cache.objectIdletime("k") >= 1);
        cache.get("k");
        assertThat(cache.objectIdletime("k")).isZero();
    }

    @Test
    void clientsLearnOfEvictedKeysAndExpiredFields() throws Exception {
        configure(cache, "allkeys-random", "none");
        cache.configSet("notify-keyspace-events", "Eehg");
        try (Jedis listener = connect(one, 0, 1)) {
            Connection connection = listener.getConnection();
            connection.executeCommand(new CommandArguments(Protocol.Command.PSUBSCRIBE).add("__keyevent@1__:*"));
            Supplier<String> next = () ->
                    new String((byte[]) ((List<?>) connection.getOne()).get(2), StandardCharsets.UTF_8).split(":")[1];
            cache.hset("h", "f", "v");
            cache.hpexpire("h", 1, "f");
            assertThat(Stream.generate(next).limit(4)).containsExactly("hset", "hexpire", "hexpired", "del");
            write(cache, "k", 0, 2 * FITTING, 0);
            assertThat(next.get()).isEqualTo("evicted");
        } finally {
            cache.configSet("notify-keyspace-events", "");
        }
    }

    @Test
    void aQueueBesideTheCacheLosesNothingWhenTheLeaderStops(@TempDir Path root) throws Exception {
        try (TestCluster three = FixedShards.cluster(root, 3, 1).startAll();
                RoutingClient routing = new RoutingClient()) {
            int leader = three.leader(routing, "k");
            try (Jedis client = connect(three, (leader + 1) % 3, 1);
                    Jedis queue = connect(three, (leader + 2) % 3, 0)) {
                configure(client, "noeviction", "1=allkeys-lru");
                int rounds = 10 * FITTING / 100;
                for (int round = 0; round < rounds; round++) {
                    write(client, "k", 100 * round, 100 * round + 100, 0);
                    queue.eval(
                            "redis.call('SET', 'job' .. ARGV[1], 'x') return redis.call('LPUSH', 'jobs', ARGV[1])",
                            0,
                            Integer.toString(round));
                    if (round == rounds / 2) {
                        three.stop(leader);
                    }
                }
                assertThat(queue.llen("jobs")).isEqualTo(rounds);
                assertThat(queue.dbSize()).isEqualTo(rounds + 1);
                await().untilAsserted(() -> assertThat(client.dbSize()).isBetween(FITTING / 2L, (long) FITTING));
            }
        }
    }

    @Test
    void cachedPagesFollowALowerMaxmemory(@TempDir Path root) throws Exception {
        try (TestCluster disk = FixedShards.cluster(root, 1, 1)) {
            disk.start(0, disk.config(0, StorageEngine.ROCKSDB));
            try (Jedis client = connect(disk, 0, 0)) {
                await().ignoreExceptions().until(() -> client.flushAll().equals("OK"));
                write(client, "k", 0, 3 * FITTING, 0);
                client.configSet("maxmemory", Integer.toString(MAX_BYTES));

                await().ignoreExceptions()
                        .until(() -> info(client, "used_memory") < MAX_BYTES
                                && client.set("new", VALUE).equals("OK"));
                assertThat(client.dbSize()).isEqualTo(3L * FITTING + 1);
            }
        }
    }
}

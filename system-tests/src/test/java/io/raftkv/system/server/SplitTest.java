package io.raftkv.system.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.config.HostPort;
import io.raftkv.kvclient.KvAsync;
import io.raftkv.kvclient.KvClient;
import io.raftkv.protocol.KeySlot;
import io.raftkv.protocol.SlotOwners;
import io.raftkv.resp.Fields;
import io.raftkv.resp.RespValue;
import io.raftkv.system.harness.RoutingClient;
import io.raftkv.testkit.Patience;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Protocol;
import redis.clients.jedis.util.SafeEncoder;

/** What clients see of real servers while shards are split and merged. */
@Timeout(300)
@Tag("full")
class SplitTest {
    /** A key in slot 3,300 of shard 0. */
    private static final String MOVING = "{b}";

    @TempDir
    static Path root;

    private static SplittingCluster cluster;
    private final RoutingClient client = new RoutingClient();
    private final HostPort leader = cluster.servers.get(0);

    @BeforeAll
    static void start() throws Exception {
        cluster = new SplittingCluster(root);
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @AfterEach
    void reset() throws Exception {
        assertThat(call("FLUSHALL")).isEqualTo(RespValue.ok());
        cluster.mergeBack();
        client.close();
    }

    private RespValue call(String... args) throws Exception {
        return client.call(leader, args);
    }

    private static KvClient kvClient() {
        return KvClient.connect(cluster.clientConfig().withRequestTimeoutMs(60_000));
    }

    private static void fill(int keys) throws Exception {
        try (KvClient writer = kvClient()) {
            for (int from = 0; from < keys; from += 1_000) {
                Patience.get(CompletableFuture.allOf(IntStream.range(from, from + 1_000)
                        .mapToObj(i -> writer.async().put("key" + i, "v".repeat(500)))
                        .toArray(CompletableFuture[]::new)));
            }
        }
    }

    @Test
    void allTypesScriptsAndDatabasesSurvive() throws Exception {
        String digest =
                call("SCRIPT", "LOAD", "return redis.call('get', KEYS[1])").asText();
        call(
                "FUNCTION",
                "LOAD",
                "REPLACE",
                "#!lua name=l\nredis.register_function('f', function(k) return redis.call('get', k[1]) end)");
        List<String> keys = new ArrayList<>();
        for (String line : List.of(
                "SET {b}text hello PXAT 4000000000000",
                "SETBIT {b}sparse 50000000 1",
                "HSET {b}hash a 1 b 2",
                "HPEXPIREAT {b}hash 4000000000000 FIELDS 1 a",
                "RPUSH {b}list c a b a",
                "SADD {b}set x y",
                "ZADD {b}sorted 2 a 1 b",
                "XADD {b}stream 1-1 f v")) {
            assertThat(call(line.split(" ")).isError()).as(line).isFalse();
            keys.add(line.split(" ", -1)[1]);
        }
        call("XGROUP", "CREATE", "{b}stream", "g", "0");
        call("XREADGROUP", "GROUP", "g", "c", "STREAMS", "{b}stream", ">");
        for (String database : List.of("2", "3")) {
            client.ask(cluster.plain, "SELECT", database);
            client.ask(cluster.plain, "SET", MOVING, database);
        }
        List<RespValue> before = contents(keys);

        cluster.splitAt(MOVING);
        cluster.awaitMigrations();

        assertThat(cluster.shardOf(MOVING)).isEqualTo(2);
        assertThat(contents(keys)).isEqualTo(before);
        assertThat(call("EVALSHA", digest, "1", "{b}text").asText()).isEqualTo("hello");
        assertThat(call("FCALL", "f", "1", "{b}text").asText()).isEqualTo("hello");
        assertThat(call("EVAL", "redis.call('incr', KEYS[1]) return {err='WRONGSHARD 1 0 16383 99'}", "1", "{b}n")
                        .errorMessage())
                .startsWith("ERR WRONGSHARD");
        assertThat(call("GET", "{b}n").asText()).isEqualTo("1");
        for (String database : List.of("2", "3")) {
            client.ask(cluster.plain, "SELECT", database);
            assertThat(client.ask(cluster.plain, "GET", MOVING).asText()).isEqualTo(database);
        }
        cluster.mergeBack();
        assertThat(contents(keys)).isEqualTo(before);
        assertThat(cluster.control.query().layout().unused()).contains(2);
        String later = call("SCRIPT", "LOAD", "return 2").asText();
        await().untilAsserted(() ->
                assertThat(call("SCRIPT", "EXISTS", later).asList()).containsExactly(RespValue.integer(1)));
        cluster.splitAt(MOVING);
        cluster.awaitMigrations();
        assertThat(call("EVALSHA", later, "1", MOVING).asLong()).isEqualTo(2);
    }

    private List<RespValue> contents(List<String> keys) throws Exception {
        List<RespValue> values = new ArrayList<>();
        for (String key : keys) {
            values.add(call("DUMP", key));
            values.add(call("PEXPIRETIME", key));
        }
        return values;
    }

    @Test
    @Tag("soak")
    void aSplitLeavesALargeSlotAndAMergeMovesIt() throws Exception {
        cluster.splitAt(MOVING);
        cluster.awaitMigrations();
        for (int from = 0; from <= 100_000; from += 5_000) {
            String script = "for i = ARGV[1], ARGV[1] + 4999 do redis.call('set', KEYS[1] .. i, i) end";
            assertThat(call("EVAL", script, "1", "{c}", String.valueOf(from)).isError())
                    .isFalse();
        }
        String row = "r".repeat(9 << 20);
        assertThat(call("HSET", "{c}hash", "field", row).asLong()).isOne();
        int first = cluster.shardOf("{c}");

        cluster.control.split(first, KeySlot.of("{c}") - 10);
        cluster.awaitMigrations();
        SlotOwners owners = cluster.control.query().owners();
        assertThat(owners.shardOf(KeySlot.of("{c}")))
                .isEqualTo(first)
                .isNotEqualTo(owners.shardOf(KeySlot.of("{c}") + 1));

        cluster.mergeBack();
        assertThat(cluster.shardOf("{c}")).isZero();
        assertThat(call("HSTRLEN", "{c}hash", "field").asLong()).isEqualTo(row.length());
        assertThat(client.ask(leader, "CLUSTER", "COUNTKEYSINSLOT", String.valueOf(KeySlot.of("{c}")))
                        .asLong())
                .isEqualTo(105_001);
    }

    @Test
    void waitingClientsWatchesAndCachesFollowTheirSlot() throws Exception {
        call("SET", "{b}cached", "1");
        try (KvClient blocked = kvClient();
                RoutingClient watcher = new RoutingClient();
                Jedis cache = new Jedis(leader.host(), leader.port());
                Jedis invalidations = new Jedis(leader.host(), leader.port())) {

            CompletableFuture<RespValue> pop = blocked.async().command("BLPOP", "{b}queue", "0");
            await().until(() -> client.ask(leader, "INFO", "clients").asText().contains("blocked_clients:1"));
            assertThat(watcher.ask(leader, "WATCH", "{b}watched")).isEqualTo(RespValue.ok());
            String receiver = String.valueOf(invalidations.clientId());
            invalidations.sendCommand(Protocol.Command.SUBSCRIBE, "__redis__:invalidate");
            invalidations.getConnection().setSoTimeout(60_000);
            cache.sendCommand(Protocol.Command.CLIENT, "TRACKING", "ON", "REDIRECT", receiver);
            assertThat(cache.get("{b}cached")).isEqualTo("1");

            cluster.splitAt(MOVING);

            assertThat(SafeEncoder.encodeObject(invalidations.getConnection().getOne()))
                    .isEqualTo(List.of("message", "__redis__:invalidate", List.of("{b}cached")));
            cluster.awaitMigrations();
            watcher.ask(leader, "MULTI");
            watcher.ask(leader, "SET", "{b}watched", "1");
            RespValue result = watcher.ask(leader, "EXEC");
            assertThat(result).isEqualTo(RespValue.nil());
            call("RPUSH", "{b}queue", "job");
            assertThat(Patience.get(pop).asList(RespValue::asText)).containsExactly("{b}queue", "job");
        }
    }

    @Test
    @Tag("soak")
    void scansSeeEachKeyAndFlushesMissNone() throws Exception {
        fill(10_000);
        cluster.control.split(0, 100);
        try (KvClient scanner = kvClient()) {
            do {
                List<String> keys = new ArrayList<>();
                scanner.scan("*").forEachRemaining(keys::add);
                assertThat(keys).hasSize(10_000).doesNotHaveDuplicates();
            } while (cluster.isMigrating());

            cluster.control.merge(cluster.shardOf(MOVING), 0);
            await().until(() -> !cluster.isMigrating() || isHalfMerged());
            assertThat(call("FLUSHALL")).isEqualTo(RespValue.ok());
            cluster.awaitMigrations();
            assertThat(scanner.scan("*")).isExhausted();
        }
    }

    private boolean isHalfMerged() throws Exception {
        return client.ask(leader, "RKV.STATUS").asList(Fields::of).get(0).number("slots") > 100;
    }

    @Test
    void writesAreExecutedOnceAndInTheirOrder() throws Exception {
        fill(5_000);
        int lists = 200;
        int rounds = 0;
        try (KvClient writer = kvClient()) {
            for (Runnable change : List.<Runnable>of(
                    () -> cluster.control.split(0, 100),
                    () -> cluster.splitAt(MOVING),
                    () -> cluster.control.merge(cluster.shardOf(MOVING), 0))) {
                change.run();
                do {
                    try (KvClient fresh = kvClient()) { // Its map is as old as the migration.
                        KvAsync either = (rounds % 2 == 0 ? writer : fresh).async();
                        List<CompletableFuture<RespValue>> lengths = new ArrayList<>();
                        for (int i = 0; i < lists; i++) {
                            String key = "list" + (i + rounds) % lists;
                            lengths.add(either.command("RPUSH", key, "x"));
                            lengths.add(either.command("RPUSH", key, "x"));
                            lengths.add(either.command("LLEN", key));
                        }
                        for (int i = 0; i < lengths.size(); i++) {
                            assertThat(Patience.get(lengths.get(i)).asLong())
                                    .isEqualTo(2L * rounds + Math.min(2, i % 3 + 1));
                        }
                    }
                    rounds++;
                } while (cluster.isMigrating());
            }
        }
    }

    @Test
    void callsAcrossSlotsKeepTheirPlaceAmongTheOthers() throws Exception {
        fill(2_000);
        try (KvClient writer = kvClient()) {
            KvAsync async = writer.async();
            cluster.control.split(0, 100);
            do {
                List<CompletableFuture<List<String>>> reads = new ArrayList<>();
                for (int i = 0; i < 50; i++) {
                    async.put("from" + i, "1");
                    async.command("RENAME", "from" + i, "to" + i);
                    async.append("to" + i, "2");
                    reads.add(async.getAll("from" + i, "to" + i));
                }
                for (CompletableFuture<List<String>> read : reads) {
                    assertThat(Patience.get(read)).containsExactly(null, "12");
                }
            } while (cluster.isMigrating());
        }
    }

    /** As the client of release 303bbb09, which keeps one session for all keys of a founding shard. */
    @Test
    void aRepeatedWriteOfAnOldSessionHasItsFirstResult() throws Exception {
        String session = call("RKV.SESSION", "OPEN", MOVING).asText();
        Function<Integer, String[]> write =
                number -> new String[] {"RKV.ONCE", MOVING, session, number.toString(), "1", "INCR", MOVING};
        assertThat(call(write.apply(1)).asLong()).isOne();
        cluster.control.split(0, 100);
        cluster.awaitMigrations();
        assertThat(call(write.apply(2)).asLong()).isEqualTo(2);
        cluster.splitAt(MOVING);
        cluster.awaitMigrations();
        assertThat(call(write.apply(3)).asLong()).isEqualTo(3);
        assertThat(client.call(cluster.servers.get(1), "RKV.ONCE", MOVING, "+" + session, "4", "1", "INCR", MOVING)
                        .errorMessage())
                .startsWith("WRONGSHARD");
        String script = "return {err='TRYAGAIN own'}";
        for (HostPort server : cluster.servers) {
            assertThat(client.ask(server, "RKV.ONCE", MOVING, session, "5", "1", "EVAL", script, "1", MOVING))
                    .isEqualTo(RespValue.error("TRYAGAIN own"));
        }
        cluster.mergeBack();

        for (HostPort server : cluster.servers) {
            for (int number = 1; number <= 3; number++) {
                assertThat(client.call(server, write.apply(number)).asLong()).isEqualTo(number);
            }
        }
        assertThat(call("GET", MOVING).asText()).isEqualTo("3");
    }
}

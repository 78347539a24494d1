package io.raftkv.system.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftkv.kvclient.KvClient;
import io.raftkv.kvclient.KvClientConfig;
import io.raftkv.kvclient.KvClientConfig.Writes;
import io.raftkv.kvclient.KvException;
import io.raftkv.protocol.AcrossSlots;
import io.raftkv.protocol.KeySlot;
import io.raftkv.resp.RespValue;
import io.raftkv.system.harness.FixedShards;
import io.raftkv.system.harness.TestCluster;
import io.raftkv.testkit.Patience;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import redis.clients.jedis.Jedis;

/** {@link KvClient} with keys of four shards on three servers. */
@Timeout(300)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("full")
class ClientAcrossShardsTest {
    private static final int SERVERS = 3;
    /** Each in another shard. */
    private static final String[] KEYS = {"a", "b", "c", "d"};

    private static final String FAILS = "return redis.error_reply(ARGV[1])";
    private static final List<String> LIKE_REFUSALS = List.of(
            "TRYAGAIN later",
            "CLUSTERDOWN now",
            "LOADING data",
            "UNKNOWN user",
            "MOVED 1 127.0.0.1:0",
            "BUSY now; nothing was executed",
            "SESSIONEXPIRED now; nothing was executed",
            "REPLYDROPPED here",
            "ALREADYACKED job",
            "RKV.RESULT own");

    private TestCluster cluster;
    private KvClient client;

    @BeforeAll
    void start(@TempDir Path folder) throws Exception {
        cluster = FixedShards.cluster(folder, SERVERS, 4).startAll();
        client = KvClient.connect(
                KvClientConfig.of(cluster.address(0).toString()).withRequestTimeoutMs(60_000));
    }

    @AfterAll
    void stop() {
        client.close();
        cluster.close();
    }

    @BeforeEach
    void empty() {
        client.deleteAll(KEYS);
    }

    private RespValue command(String line) {
        return client.command(line.split(" "));
    }

    @Test
    void tenCommandsSpanShards() {
        assertThat(command("MSET a 1 b 2")).isEqualTo(RespValue.ok());
        assertThat(command("MSETNX c 3 a 4").asLong()).isZero();
        assertThat(command("RENAME a c")).isEqualTo(RespValue.ok());
        assertThat(command("RENAMENX c b").asLong()).isZero();
        assertThat(command("COPY b d").asLong()).isEqualTo(1);
        assertThat(client.getAll(KEYS)).containsExactly(null, "2", "1", "2");
        assertThat(command("EXISTS a b c").asLong()).isEqualTo(2);
        assertThat(command("TOUCH a b c d").asLong()).isEqualTo(3);
        assertThat(command("UNLINK a b").asLong()).isEqualTo(1);
        assertThat(client.deleteAll(KEYS)).isEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(strings = {"SUNIONSTORE a b", "SUNION a b", "BLPOP a b 0", "EVAL return(1) 2 a b", "SORT a BY w*"})
    void otherCommandsNameTheRemedy(String line) {
        assertThat(command(line).errorMessage()).startsWith("CROSSSLOT").endsWith(AcrossSlots.REMEDY);
    }

    @Test
    void asynchronousCallsTakeEffectInTheirOrder() throws Exception {
        List<CompletableFuture<List<String>>> reads = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
            client.async().putAll(Map.of("a", "x" + i, "b", "x" + i));
            client.async().append("b", "y");
            client.async().command("RENAME", "b", "c");
            client.async().append("c", "z");
            reads.add(client.async().getAll("a", "b", "c"));
        }
        for (int i = 0; i < reads.size(); i++) {
            assertThat(Patience.get(reads.get(i))).containsExactly("x" + i, null, "x" + i + "yz");
        }
    }

    @Test
    void aTransactionRunsAgainAfterAChangeOfAKeyThatItHasRead() {
        AtomicInteger runs = new AtomicInteger();
        List<RespValue> replies = client.transaction(tx -> {
            RespValue values = tx.read("MGET", "a", "b");
            if (runs.incrementAndGet() == 1) {
                client.put("b", "text");
            }
            tx.queue("SET", "c", String.valueOf(values.asList().get(1).asNullableText()));
            tx.queue("INCR", "b");
            tx.queue("INCR", "d");
        });
        assertThat(runs).hasValue(2);
        assertThat(replies).extracting(RespValue::isError).containsExactly(false, true, false);
        assertThat(client.getAll(KEYS)).containsExactly(null, "text", "text", "1");
    }

    @Test
    void aTransactionThatFailsLeavesNothingForTheNextOne() {
        assertThatThrownBy(() -> client.transaction(tx -> {
                    tx.queue("SET", "a", "1");
                    tx.queue("NONSENSE");
                }))
                .hasMessageContaining("unknown command");
        assertThatThrownBy(() -> client.transaction(tx -> {
                    tx.queue("SET", "a", "1");
                    throw new ArithmeticException(tx.get("a"));
                }))
                .isInstanceOf(ArithmeticException.class);
        assertThat(client.increment("a", 1)).isEqualTo(1);

        AtomicInteger runs = new AtomicInteger();
        client.transaction(tx -> tx.queue("INCRBY", "a", Integer.toString(runs.incrementAndGet())));
        assertThat(client.get("a")).isEqualTo("2");
    }

    @Test
    @Tag("soak")
    void oneCallTakesManyKeys() {
        String[] keys = IntStream.range(0, 100_000).mapToObj(i -> "many:" + i).toArray(String[]::new);
        client.putAll(Arrays.stream(keys).collect(Collectors.toMap(key -> key, key -> key)));
        assertThat(client.getAll(keys)).isEqualTo(List.of(keys));
        assertThat(client.transaction(tx -> Arrays.stream(keys, 0, 5_000).forEach(key -> tx.queue("DEL", key))))
                .hasSize(5_000);
        assertThat(client.deleteAll(keys)).isEqualTo(95_000);
    }

    /** The property {@code across.stops} sets the number of rounds. */
    @Test
    void transfersKeepTheirSumWhileServersStop() throws Exception {
        client.putAll(Map.of("a", "0", "b", "0", "c", "0", "d", "0"));
        AtomicInteger confirmed = new AtomicInteger();
        AtomicInteger unknown = new AtomicInteger();
        AtomicBoolean isOver = new AtomicBoolean();
        ExecutorService threads = Executors.newCachedThreadPool();
        List<CompletableFuture<Void>> workers = IntStream.range(0, 8)
                .mapToObj(Random::new)
                .map(random -> CompletableFuture.runAsync(
                        () -> {
                            while (!isOver.get()) {
                                (transfer(random) ? confirmed : unknown).incrementAndGet();
                                assertThat(client.getAll(KEYS).stream()
                                                .mapToLong(Long::parseLong)
                                                .sum())
                                        .isZero();
                            }
                        },
                        threads))
                .toList();
        try {
            for (int round = 0; round < Integer.getInteger("across.stops", SERVERS); round++) {
                cluster.stop(round % SERVERS);
                int before = confirmed.get();
                await().until(() ->
                        confirmed.get() > before + 30 || workers.stream().anyMatch(CompletableFuture::isDone));
                cluster.start(round % SERVERS);
            }
        } finally {
            isOver.set(true);
            threads.shutdown();
        }
        Patience.get(CompletableFuture.allOf(workers.toArray(new CompletableFuture<?>[0])));
        assertThat((int) client.increment("transfers", 0)).isBetween(confirmed.get(), confirmed.get() + unknown.get());
    }

    /** Returns false if the outcome is unknown. It writes sums in place of increments, so a lost watch would change the total. */
    private boolean transfer(Random random) {
        int from = random.nextInt(KEYS.length);
        String to = KEYS[(from + 1 + random.nextInt(KEYS.length - 1)) % KEYS.length];
        try {
            client.transaction(tx -> {
                tx.queue("SET", KEYS[from], Long.toString(Long.parseLong(tx.get(KEYS[from])) - 1));
                tx.queue("SET", to, Long.toString(Long.parseLong(tx.get(to)) + 1));
                tx.queue("INCR", "transfers");
            });
            return true;
        } catch (KvException e) {
            assertThat(e.mayHaveHappened()).as(e.getMessage()).isTrue();
            return false;
        }
    }

    @ParameterizedTest
    @EnumSource(Writes.class)
    void theErrorOfAScriptIsItsResult(Writes writes) throws Exception {
        String body = "redis.call('INCR', KEYS[1]) return redis.error_reply(ARGV[1])";
        client.command(
                "FUNCTION",
                "LOAD",
                "REPLACE",
                "#!lua name=l\nredis.register_function('f', function(KEYS, ARGV) " + body + " end)");
        try (KvClient own =
                KvClient.connect(KvClientConfig.of(cluster.address(0).toString())
                        .withRequestTimeoutMs(60_000)
                        .withWrites(writes))) {
            for (String text : LIKE_REFUSALS) {
                RespValue error = RespValue.error(text);
                assertThat(own.command("EVAL", body, "1", "a", text)).isEqualTo(error);
                assertThat(own.command("FCALL", "f", "1", "b", text)).isEqualTo(error);
                assertThat(own.transaction(tx -> tx.queue("EVAL", body, "1", "c", text)))
                        .containsExactly(error);
                assertThat(own.command("EVAL_RO", FAILS, "0", text)).isEqualTo(error);
                assertThat(own.command("RKV.PLAIN", "0", "EVAL", FAILS, "0", text))
                        .isEqualTo(error);
            }
        }
        assertThat(client.getAll("a", "b", "c")).containsOnly(String.valueOf(LIKE_REFUSALS.size()));
    }

    @Test
    void otherClientsGetTheErrorOfAScriptUnchangedFromEachServer() {
        for (int server = 0; server < SERVERS; server++) {
            for (String mode : List.of("READONLY", "RKV.ACROSS")) {
                try (Jedis redis =
                        new Jedis("127.0.0.1", cluster.address(server).port(), 60_000)) {
                    redis.sendCommand(() -> mode.getBytes(StandardCharsets.UTF_8));
                    LIKE_REFUSALS.forEach(
                            text -> assertThatThrownBy(() -> redis.evalReadonly(FAILS, List.of("a"), List.of(text)))
                                    .hasMessage(text));
                }
            }
        }
    }

    @Test
    void commandsOnAllKeysCoverAllShardsInTheOrderOfTheCalls() throws Exception {
        client.async().put("before", "x");
        client.async().command("FLUSHDB");
        List.of(KEYS).forEach(key -> client.async().put(key, "x"));
        CompletableFuture<RespValue> size = client.async().command("DBSIZE");
        CompletableFuture<RespValue> keys = client.async().command("KEYS", "*");
        CompletableFuture<RespValue> page = client.async().command("SCAN", "0");
        client.async().command("FLUSHALL");
        client.async().put("d", "x");

        assertThat(command("DBSIZE").asLong()).isEqualTo(1);
        assertThat(Patience.get(size).asLong()).isEqualTo(KEYS.length);
        assertThat(Patience.get(keys).asList(RespValue::asText)).containsExactlyInAnyOrder(KEYS);
        assertThat(Patience.get(page).asList().get(1).asList(RespValue::asText)).containsExactlyInAnyOrder(KEYS);
        assertThat(command("RANDOMKEY").asText()).isEqualTo("d");
        assertThat(command("CLUSTER COUNTKEYSINSLOT " + KeySlot.of("d")).asLong())
                .isEqualTo(1);
        assertThat(command("CLUSTER GETKEYSINSLOT " + KeySlot.of("d") + " 9").asList())
                .hasSize(1);
        assertThat(command("CLUSTER COUNTKEYSINSLOT 16384").errorMessage()).isEqualTo("ERR Invalid slot");
    }

    @ParameterizedTest
    @ValueSource(strings = {"DBSIZE", "KEYS *", "SCAN 0", "RANDOMKEY", "FLUSHALL", "PUBSUB NUMPAT"})
    void transactionsAndScriptsRefuseWhatWouldCoverAPart(String line) {
        assertThatThrownBy(() -> client.transaction(tx -> tx.queue(line.split(" "))))
                .isInstanceOf(KvException.class);
        assertThat(command("EVAL return(redis.call(unpack(ARGV))) 1 a " + line).errorMessage())
                .contains("not allowed from script");
    }
}

package io.raftkv.system.server;

import static io.raftkv.testkit.Patience.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.netty.channel.EventLoopGroup;
import io.raftkv.config.HostPort;
import io.raftkv.config.ReadPolicy;
import io.raftkv.kvserver.script.Script;
import io.raftkv.net.SocketIo;
import io.raftkv.protocol.KeySlot;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import io.raftkv.system.harness.FixedShards;
import io.raftkv.system.harness.RoutingClient;
import io.raftkv.system.harness.TestCluster;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Database 2 is shared among four shards on three servers. A fourth server has no replicas. */
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("full")
class SharedDatabaseTest {
    private static final int SERVERS = 4;
    /** In the order of their shards. */
    private static final List<String> KEYS = List.of("b", "c", "d", "a");

    private static final String COUNT = "return(redis.call('incr',KEYS[1]))";

    private final EventLoopGroup loops = SocketIo.newLoops(1, Thread::new);
    private final RoutingClient router = new RoutingClient();
    private TestCluster cluster;
    private RespClient shared;

    @BeforeAll
    void start(@TempDir Path folder) throws Exception {
        assertThat(KEYS.stream().map(key -> KeySlot.shardOf(KeySlot.of(key), 4)))
                .containsExactly(0, 1, 2, 3);
        cluster = FixedShards.cluster(folder, 3, 1, 4, ReadPolicy.STRICT)
                .set("shareKeyspaceEvents", true)
                .startAll();
        KEYS.forEach(key -> cluster.leader(router, key));
        assertThat(text(router.ask(cluster.address(0), "RKV.SHARE", "2", "SHARE")))
                .isEqualTo("[2, shared]");
        for (int server = 0; server < SERVERS; server++) {
            ask(plain(server, 2), "EXISTS a"); // Without a coordinator, each server learns it from the shard.
        }
        shared = plain(3, 2);
    }

    @AfterAll
    void stop() {
        router.close();
        loops.shutdownGracefully(0, 0, TimeUnit.SECONDS);
        cluster.close();
    }

    @BeforeEach
    void empty() throws Exception {
        assertThat(ask(shared, "FLUSHALL")).isEqualTo("OK");
    }

    private RespClient connect(HostPort address, Consumer<RespValue.Push> messages) throws Exception {
        RespClient.Options options = RespClient.Options.DEFAULT.withProtocol(3).withOnPush(messages);
        return get(RespClient.connect(loops, address.host(), address.port(), options));
    }

    private RespClient plain(int server, int database) throws Exception {
        return plain(server, database, message -> {});
    }

    private RespClient plain(int server, int database, Consumer<RespValue.Push> messages) throws Exception {
        RespClient client = connect(cluster.plain(server), messages);
        assertThat(ask(client, "SELECT " + database)).isEqualTo("OK");
        return client;
    }

    private static String ask(RespClient client, String command) throws Exception {
        return text(get(client.send(command.split(" "))));
    }

    private static List<String> pipeline(RespClient client, List<String> commands) throws Exception {
        List<CompletableFuture<RespValue>> sent = commands.stream()
                .map(command -> client.send(command.split(" ")))
                .toList();
        List<String> replies = new ArrayList<>();
        for (CompletableFuture<RespValue> reply : sent) {
            replies.add(text(get(reply)));
        }
        return replies;
    }

    private static String text(RespValue value) {
        if (value instanceof RespValue.Array || value instanceof RespValue.Push) {
            List<RespValue> items = value instanceof RespValue.Push push ? push.items() : value.asList();
            return items.stream().map(SharedDatabaseTest::text).toList().toString();
        } else if (value instanceof RespValue.Int number) {
            return Long.toString(number.value());
        }
        return value.isNull() ? "nil" : value.isError() ? value.errorMessage() : value.asText();
    }

    @Test
    void bothPortsSeeTheSameKeys() throws Exception {
        assertThat(ask(shared, "MSET a 1 b 2 c 3")).isEqualTo("OK");
        assertThat(text(router.call(cluster.address(0), "INCR", "b"))).isEqualTo("3");

        assertThat(ask(shared, "MGET a b c d")).isEqualTo("[1, 3, 3, nil]");
        assertThat(ask(shared, "DBSIZE")).isEqualTo("3");
        assertThat(ask(shared, "SCAN 0")).isEqualTo("[0, [b, c, a]]");
        assertThat(ask(shared, "KEYS [ab]")).isEqualTo("[b, a]");
        assertThat(ask(shared, "RANDOMKEY")).isIn("a", "b", "c");
        await().untilAsserted(() -> assertThat(ask(shared, "INFO keyspace")).contains("db2:keys=3,"));
        assertThat(ask(plain(0, 0), "DBSIZE")).isEqualTo("0");
        assertThat(text(router.call(cluster.address(0), "MGET", "a", "b"))).startsWith("CROSSSLOT");
    }

    @Test
    void repliesEqualThoseOfAWholeDatabase() throws Exception {
        RespClient whole = plain(0, 1);
        for (int seed = 0; seed < 30; seed++) {
            Random random = new Random(seed);
            List<String> commands = new ArrayList<>();
            while (commands.size() < 40) {
                if (random.nextInt(6) == 0) {
                    commands.addAll(List.of(filled("WATCH @ @", random), any(SEPARABLE, random), "MULTI"));
                    random.ints(random.nextInt(4)).forEach(i -> commands.add(any(SEPARABLE, random)));
                    commands.add("EXEC");
                }
                commands.add(any(random.nextInt(3) == 0 ? ALONE : SEPARABLE, random));
            }
            assertThat(pipeline(plain(seed % SERVERS, 2), commands))
                    .as("seed %d: %s", seed, commands)
                    .isEqualTo(pipeline(whole, commands));
        }
    }

    private static final List<String> SEPARABLE = List.of(
            "SET @ #",
            "GET @",
            "INCR @",
            "RPUSH @ # #",
            "LRANGE @ 0 -1",
            "PEXPIREAT @ 99999999999999",
            "PEXPIRETIME @",
            "MSET @ # @ # @ #",
            "MSET @ # @ # @",
            "MGET @ @ @",
            "DEL @ @",
            "UNLINK @ @",
            "EXISTS @ @ @",
            "TOUCH @ @",
            "PING",
            "SUNIONSTORE {a}x {a}y",
            "EVAL return(redis.call('append',KEYS[1],'#')) 1 @");

    private static final List<String> ALONE = List.of(
            "MSETNX @ # @ #",
            "MSETNX @ # @ # @",
            "MSETEX 3 @ # @ # @ # PXAT 99999999999999",
            "MSETEX 2 @ # @ # NX",
            "MSETEX 2 @ # @ # XX KEEPTTL",
            "MSETEX 2 @ # @ # NX EX 0",
            "MSETEX 2x @ # @ #",
            "RENAME @ @",
            "RENAMENX @ @",
            "COPY @ @",
            "COPY @ @ REPLACE",
            "COPY @ @ NONSENSE",
            "DBSIZE",
            "BLPOP @ 0.001");

    private static String any(List<String> forms, Random random) {
        return random.nextInt(100) == 0 ? "FLUSHDB" : filled(forms.get(random.nextInt(forms.size())), random);
    }

    private static String filled(String form, Random random) {
        return Pattern.compile("[@#]")
                .matcher(form)
                .replaceAll(place -> place.group().equals("@")
                        ? String.valueOf((char) ('a' + random.nextInt(7)))
                        : Integer.toString(random.nextInt(10)));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "SUNIONSTORE a b c",
                "BLPOP a b 0",
                "SORT a BY weight_*",
                "LMOVE a b LEFT LEFT",
                "EVAL return(1) 2 a b",
                "EVAL redis.call('set',KEYS[1],1);redis.pcall('set','b',1) 1 a"
            })
    void aCommandThatCannotSpanSlotsNamesTheWayOutAndChangesNothing(String command) throws Exception {
        assertThat(ask(shared, command)).startsWith("CROSSSLOT").contains("hash tag", "whole database");
        assertThat(ask(shared, "DBSIZE")).isEqualTo("0");
    }

    @Test
    void oneRefusedCommandEndsATransactionAndNoPipeline() throws Exception {
        String script = "EVAL redis.call('get','b') 1 a";
        assertThat(pipeline(shared, List.of("MULTI", "SET b 1", "SET c 1", script, "EXEC", "DBSIZE"))
                        .subList(4, 6))
                .satisfiesExactly(exec -> assertThat(exec).startsWith("CROSSSLOT"), size -> assertThat(size)
                        .isEqualTo("0"));
        assertThat(pipeline(shared, List.of("MULTI", "SET b 1", "RENAME b c", "EXEC"))
                        .get(3))
                .startsWith("EXECABORT");

        List<String> replies = pipeline(shared, List.of("PING", "SET b 1", "SET c 1", script, "SET d 1", "DBSIZE"));
        assertThat(replies.get(3)).startsWith("CROSSSLOT");
        assertThat(replies.get(5)).isEqualTo("3");
    }

    @Test
    void otherDatabasesCannotReachIt() throws Exception {
        RespClient whole = plain(1, 1);
        assertThat(ask(whole, "SET a 1")).isEqualTo("OK");
        for (String command : List.of(
                "MOVE a 2", "SWAPDB 1 2", "COPY a b DB 2", "EVAL redis.call('select',2);redis.call('set','a',1) 0")) {
            assertThat(ask(whole, command)).as(command).contains("database 2 is shared");
        }
        assertThat(pipeline(whole, List.of("MULTI", "SELECT 2", "SET a 1", "EXEC"))
                        .get(3))
                .contains("is shared");
        assertThat(ask(shared, "MOVE a 1")).contains("another database");
        assertThat(ask(shared, "SWAPDB 1 3")).isEqualTo("OK");
        assertThat(text(router.ask(cluster.address(1), "RKV.SHARE", "5", "SHARE")))
                .isEqualTo("[2, shared]");
    }

    @Test
    void aTrialHasTheResultOfItsCommit() throws Exception {
        ask(shared, "SADD b 1 2 3 4 5 6 7 8 9");
        String timed = "EVAL local\tt=redis.call('time')[2];redis.call('set',KEYS[1],t);return(t) 1 c";
        RespValue exec = get(Stream.of("MULTI", "SPOP b", timed, "SET a 1", "EXEC")
                .map(command -> shared.send(command.split(" ")))
                .reduce((first, last) -> last)
                .orElseThrow());

        assertThat(ask(shared, "SISMEMBER b " + text(exec.asList().get(0)))).isEqualTo("0");
        assertThat(ask(shared, "SCARD b")).isEqualTo("8");
        assertThat(ask(shared, "GET c")).isEqualTo(text(exec.asList().get(1)));
    }

    @Test
    void aTrialLeavesItsScriptInTheCache() throws Exception {
        pipeline(shared, List.of("MULTI", "EVAL return(1) 1 b", "SET a 1", "EXEC"));

        assertThat(ask(shared, byDigest("return(1)") + " 1 b")).isEqualTo("1");
    }

    private static String byDigest(String script) {
        return "EVALSHA " + Script.digestOf(script.getBytes(StandardCharsets.UTF_8));
    }

    private static String transaction(RespClient client, String... commands) throws Exception {
        ask(client, "MULTI");
        pipeline(client, List.of(commands));
        return ask(client, "EXEC");
    }

    @Test
    void aTransactionNamesItsOwnScriptInOtherShards() throws Exception {
        ask(shared, "SCRIPT FLUSH");
        String again = byDigest(COUNT);
        assertThat(transaction(
                        shared,
                        "INCR a",
                        byDigest("unknown") + " 1 d",
                        "EVAL " + COUNT + " 1 c",
                        again + " 1 b",
                        again + " 1 a",
                        again + " 1 b"))
                .isEqualTo("[1, NOSCRIPT No matching script. Please use EVAL., 1, 1, 2, 2]");
        assertThat(ask(shared, "MGET a b c d")).isEqualTo("[2, 2, 1, nil]");
    }

    @Test
    void aScriptThatDoesNotCompileStaysUnknown() throws Exception {
        assertThat(transaction(shared, "EVAL return( 1 a", byDigest("return(") + " 1 b", "INCR b"))
                .startsWith("[ERR Error compiling")
                .endsWith(", NOSCRIPT No matching script. Please use EVAL., 1]");
    }

    @Test
    void aScriptIsKnownAtEachServerAndDatabaseUntilItIsFlushed() throws Exception {
        String again = byDigest(COUNT);
        String exists = again.replace("EVALSHA", "SCRIPT EXISTS");
        RespClient whole = plain(1, 1);
        for (int round = 1; round <= 2; round++) {
            ask(plain(2, 0), "SCRIPT FLUSH");
            assertThat(ask(shared, again + " 1 c")).startsWith("NOSCRIPT");
            assertThat(ask(shared, exists)).isEqualTo("[0]");

            String count = ask(plain(0, 2), "EVAL " + COUNT + " 1 a");
            assertThat(ask(shared, exists)).isEqualTo("[1]");
            assertThat(ask(shared, again.replace("EVALSHA", "SCRIPT SHOW"))).isEqualTo(COUNT);
            assertThat(ask(shared, again.replace("EVALSHA", "EVALSHA_RO") + " 1 d"))
                    .contains("read-only scripts");
            assertThat(pipeline(shared, List.of("INCR b", again + " 1 c", again + " 1 d")))
                    .containsOnly(count);
            assertThat(
                            round == 1
                                    ? pipeline(whole, List.of("INCR b", again + " 1 a"))
                                            .toString()
                                    : transaction(whole, "INCR b", again + " 1 a"))
                    .isEqualTo(List.of(count, count).toString());
        }
    }

    @Test
    void aScriptThatImitatesTheRefusalOfItsShardRunsOnce() throws Exception {
        for (RespClient client : List.of(shared, plain(0, 1))) {
            assertThat(ask(client, "EVAL redis.call('incr',KEYS[1]);return{err='NEEDSCRIPT\\32x'} 1 a"))
                    .startsWith("NEEDSCRIPT");
            assertThat(ask(client, "GET a")).isEqualTo("1");
        }
    }

    @Test
    void copyMayNameTheSharedDatabase() throws Exception {
        String script = "EVAL return(redis.call('copy',KEYS[1],KEYS[2],'db',ARGV[1])) 2 a {a}y ";
        ask(shared, "SET a 1");
        assertThat(pipeline(shared, List.of("COPY a b DB 2", "COPY a b DB 2", "COPY a b DB 2 REPLACE")))
                .containsExactly("1", "0", "1");
        assertThat(pipeline(shared, List.of("COPY a c DB 0", "COPY a c DB 2 DB 0", script + 0)))
                .allMatch(reply -> reply.contains("another database"));
        assertThat(transaction(shared, "COPY a {a}x DB 2", script + 2)).isEqualTo("[1, 1]");
    }

    @Test
    void noShardLocksKeysForAHomeThatDoesNotExist() throws Exception {
        HostPort leader = cluster.address(cluster.leader(router, "b"));
        String part = "RKV.FORWARD 0 PART 1-1 6 0 0 1 1 6 100 1 0 2 0 9999 0 0 3 set b 1";

        assertThat(text(router.ask(leader, part.split(" ")))).contains("does not know all shards");
    }

    @Test
    void keysAreRenamedAboveMaxmemory() throws Exception {
        assertThat(ask(shared, "SET b " + "v".repeat(2 << 20))).isEqualTo("OK");
        String before =
                get(shared.send("CONFIG", "GET", "maxmemory")).asList().get(1).asText();
        try {
            assertThat(ask(shared, "CONFIG SET maxmemory 1mb")).isEqualTo("OK");
            assertThat(ask(shared, "RENAME b c")).isEqualTo("OK");
        } finally {
            assertThat(ask(shared, "CONFIG SET maxmemory " + before)).isEqualTo("OK");
        }
    }

    @Test
    void transfersKeepTheirSumInEachRead() throws Exception {
        ask(shared, "MSET a 0 b 0 c 0 d 0");
        List<CompletableFuture<RespValue>> transfers = new ArrayList<>();
        Random random = new Random(1);
        for (int writer = 0; writer < 8; writer++) {
            RespClient client = plain(writer % SERVERS, 2);
            for (int i = 0; i < 25; i++) {
                client.send("MULTI");
                client.send("DECRBY", KEYS.get(random.nextInt(4)), "5");
                client.send("INCRBY", KEYS.get(random.nextInt(4)), "5");
                transfers.add(client.send("EXEC"));
            }
        }
        do {
            List<RespValue> accounts =
                    get(shared.send("MGET", "a", "b", "c", "d")).asList();
            assertThat(accounts.stream()
                            .mapToLong(account -> Long.parseLong(account.asText()))
                            .sum())
                    .isZero();
        } while (!transfers.stream().allMatch(CompletableFuture::isDone));
        assertThat(transfers).allMatch(transfer -> transfer.join() instanceof RespValue.Array);
    }

    @Test
    @Tag("soak")
    void largeValuesAndManyKeysSpanShards() throws Exception {
        String large = "v".repeat(3 << 20);
        assertThat(get(shared.send("MSET", "a", large, "b", large))).isEqualTo(RespValue.ok());
        assertThat(ask(shared, "RENAME b c")).isEqualTo("OK");
        assertThat(ask(shared, "MGET a c").length()).isEqualTo(2 * large.length() + 4);
        assertThat(pipeline(shared, List.of("SET d 1", "GET a", "GET c", "DEL a c d")).stream()
                        .map(String::length))
                .containsExactly(2, large.length(), large.length(), 1);

        List<String> keys = IntStream.range(0, 20_000).mapToObj(i -> "k" + i).toList();
        assertThat(ask(
                        shared,
                        "MSET " + keys.stream().map(key -> key + " " + key).collect(Collectors.joining(" "))))
                .isEqualTo("OK");
        assertThat(ask(shared, "MGET " + String.join(" ", keys))).isEqualTo(keys.toString());
        assertThat(get(shared.send("KEYS", "*")).asList()).hasSameSizeAs(keys);
    }

    @Test
    void eventsOfAllShardsReachEachServer() throws Exception {
        BlockingQueue<String> events = new LinkedBlockingQueue<>();
        RespClient listener = plain(cluster.leader(router, "a"), 0, message -> events.add(text(message)));
        assertThat(ask(listener, "CONFIG SET notify-keyspace-events EA")).isEqualTo("OK");
        listener.send("PSUBSCRIBE", "__keyevent@[02]__:*");
        await().until(() -> !events.isEmpty());
        events.clear();
        BlockingQueue<String> ofCluster = new LinkedBlockingQueue<>();
        connect(cluster.address(3), message -> ofCluster.add(text(message))).send("SUBSCRIBE", "__keyevent@0__:set");
        await().until(() -> !ofCluster.isEmpty());
        RespClient elsewhere = plain(3, 0, message -> events.add(text(message)));
        elsewhere.send("PSUBSCRIBE", "__keyevent@0__:*");
        events.take();

        ask(shared, "MSET a 1 b 2");
        ask(shared, "RENAME b c");

        await().untilAsserted(() -> assertThat(events.stream().map(event -> event.replaceFirst(".*:", "")))
                .containsExactlyInAnyOrder("set, a]", "set, b]", "rename_from, b]", "rename_to, c]"));
        await().until(() -> ofCluster.size() == 3);
        assertThat(ask(shared, "CONFIG SET notify-keyspace-events E")).isEqualTo("OK");
    }

    @ParameterizedTest
    @ValueSource(strings = {"CLIENT TRACKING ON", "CLIENT TRACKING ON BCAST"})
    void cachesGetInvalidationsFromAllShards(String tracking) throws Exception {
        for (int server : List.of(0, 3)) {
            BlockingQueue<String> messages = new LinkedBlockingQueue<>();
            RespClient cache = plain(server, 2, message -> messages.add(text(message)));
            ask(cache, tracking);
            ask(cache, "MGET a b c d");

            ask(shared, "MSET a 1 b 2");
            router.call(cluster.address(0), "SET", "c", "3");

            await().untilAsserted(() -> assertThat(messages)
                    .contains("[invalidate, [a]]", "[invalidate, [b]]", "[invalidate, [c]]")
                    .doesNotContain("[invalidate, [d]]"));
            cache.close();
        }
    }

    @Test
    void aClusterClientSpansSlotsAfterAskingForIt() throws Exception {
        RespClient client = connect(cluster.address(3), message -> {});
        assertThat(pipeline(
                        client,
                        List.of("RKV.ACROSS", "MSET a 1 b 2", "WATCH a b", "MULTI", "INCR a", "INCR b", "EXEC")))
                .endsWith("[2, 3]");
        assertThat(ask(shared, "MGET a b")).isEqualTo("[2, 3]");
        assertThat(pipeline(client, List.of("KEYS *", "FLUSHDB", "DBSIZE"))).containsExactly("[b, a]", "OK", "0");
    }
}

package io.raftkv.system.server;

import static io.raftkv.testkit.Patience.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.netty.channel.EventLoopGroup;
import io.raftkv.config.HostPort;
import io.raftkv.kvserver.script.Script;
import io.raftkv.net.SocketIo;
import io.raftkv.protocol.AcrossSlots;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import io.raftkv.system.harness.RoutingClient;
import io.raftkv.testkit.OwnThread;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Shares database 1 of a cluster whose databases are spread, and changes its shards while clients use it. */
@Tag("full")
@Timeout(180)
class SharedSplitTest {
    private static final int KEYS = 20_000;

    @TempDir
    Path folder;

    private final EventLoopGroup loops = SocketIo.newLoops(1, Thread::new);
    private final RoutingClient router = new RoutingClient();
    private SplittingCluster cluster;

    @BeforeEach
    void start() throws Exception {
        cluster = new SplittingCluster(folder);
    }

    @AfterEach
    void stop() {
        router.close();
        loops.shutdownGracefully(0, 0, TimeUnit.SECONDS);
        cluster.close();
    }

    private String step(int database, String step) throws Exception {
        List<RespValue> state = router.ask(cluster.servers.get(1), "RKV.SHARE", Integer.toString(database), step)
                .asList();
        return state.get(0).asLong() + " " + state.get(1).asText();
    }

    private RespClient connect() throws Exception {
        RespClient client =
                get(RespClient.connect(loops, cluster.plain.host(), cluster.plain.port(), RespClient.Options.DEFAULT));
        assertThat(get(client.send("SELECT", "1"))).isEqualTo(RespValue.ok());
        return client;
    }

    private static String[] forAllKeys(String command, String... behindKey) {
        return Stream.concat(
                        Stream.of(command),
                        IntStream.range(0, KEYS)
                                .boxed()
                                .flatMap(i -> Stream.concat(Stream.of("k" + i), Stream.of(behindKey))))
                .toArray(String[]::new);
    }

    @Test
    void clientsOfAWholeDatabaseContinueInTheSharedOne() throws Exception {
        RespClient client = connect();
        get(client.send("SET", "old", "1"));
        assertThat(step(1, "SHARE")).isEqualTo("-1 whole");
        CompletableFuture<RespValue> popped = connect().send("BLPOP", "queue", "0");
        RespClient watcher = connect();
        get(watcher.send("WATCH", "old"));

        assertThat(step(1, "FREEZE")).isEqualTo("1 frozen");
        assertThat(step(2, "SHARE")).isEqualTo("1 frozen");
        CompletableFuture<RespValue> paused = connect().send("INCR", "old");
        assertThat(get(client.send("GET", "old")).asText()).isEqualTo("1");
        assertThat(step(1, "COPY")).isEqualTo("1 copying");
        router.call(cluster.servers.get(0), "SET", "old", "1");
        assertThat(paused).isNotDone();
        assertThat(step(1, "SWITCH")).isEqualTo("1 shared");

        assertThat(get(paused).asLong()).isEqualTo(2);
        router.call(cluster.servers.get(0), "RPUSH", "queue", "job");
        assertThat(get(popped).asList(RespValue::asText)).containsExactly("queue", "job");
        watcher.send("MULTI");
        assertThat(get(watcher.send("EXEC")).isNull()).isTrue();
        assertThat(cluster.control.settings().values()).containsEntry(AcrossSlots.SETTING, "1");
    }

    @Test
    void aPausedWriteEndsWhenItsClientHasLeft() throws Exception {
        assertThat(step(1, "FREEZE")).isEqualTo("1 frozen");
        try (Socket client = new Socket(cluster.plain.host(), cluster.plain.port())) {
            client.setSoTimeout(30_000);
            client.getOutputStream().write("SELECT 1\r\nSET k stale\r\n".getBytes(StandardCharsets.US_ASCII));
            client.shutdownOutput();

            assertThat(new String(client.getInputStream().readAllBytes(), StandardCharsets.US_ASCII))
                    .contains("-TRYAGAIN the command was not executed");
        }
    }

    @Test
    void aScriptOfEvalOutlastsItsShard() throws Exception {
        assertThat(step(1, "SHARE")).isEqualTo("1 shared");
        RespClient client = connect();
        String script = "return redis.call(ARGV[1], KEYS[1])";
        String digest = Script.digestOf(script.getBytes(StandardCharsets.UTF_8));
        cluster.splitAt("d");
        cluster.awaitMigrations();
        assertThat(get(client.send("EVAL", script, "1", "d", "incr")).asLong()).isEqualTo(1);
        cluster.mergeBack();
        assertThat(router.call(cluster.servers.get(0), "EVALSHA", digest, "1", "d", "incr")
                        .asLong())
                .isEqualTo(2);
        assertThat(get(client.send("EVALSHA", digest, "1", "b", "incr")).asLong())
                .isEqualTo(1);
    }

    @Test
    void splitsMergesAndMovesArePauses() throws Exception {
        assertThat(step(1, "SHARE")).isEqualTo("1 shared");
        RespClient writer = connect();
        RespClient reader = connect();
        assertThat(get(writer.send(forAllKeys("MSET", "0")))).isEqualTo(RespValue.ok());
        CompletableFuture<RespValue> popped = connect().send("BLPOP", "a", "0");
        HostPort other = cluster.startFourthServer();
        CompletableFuture<Void> operator = CompletableFuture.runAsync(
                () -> {
                    cluster.splitAt("d");
                    cluster.mergeBack();
                    cluster.splitAt("d");
                    cluster.awaitMigrations();
                    cluster.control.join(new TreeMap<>(Map.of(2, List.of(other.toString()))), true);
                    await().until(() -> cluster.control.slots("kv").contains(other.toString()));
                },
                OwnThread::start);
        int round = 0;
        while (!operator.isDone()) {
            CompletableFuture<RespValue> written = writer.send(forAllKeys("MSET", Integer.toString(++round)));
            CompletableFuture<RespValue> counted = writer.send("INCR", "d");
            assertThat(Set.copyOf(get(reader.send(forAllKeys("MGET"))).asList()))
                    .hasSize(1);
            assertThat(get(written)).isEqualTo(RespValue.ok());
            assertThat(get(counted).asLong()).isEqualTo(round);
            assertThat(get(reader.send("DBSIZE")).asLong()).isEqualTo(KEYS + 1);
        }
        operator.get();

        get(writer.send("RPUSH", "a", "job"));
        assertThat(get(popped).asList(RespValue::asText)).containsExactly("a", "job");
        assertThat(get(writer.send("FLUSHDB"))).isEqualTo(RespValue.ok());
        assertThat(get(reader.send("DBSIZE")).asLong()).isZero();
    }
}

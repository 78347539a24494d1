package io.raftkv.system.server;

import static io.raftkv.testkit.Patience.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.netty.channel.EventLoopGroup;
import io.raftkv.config.HostPort;
import io.raftkv.net.SocketIo;
import io.raftkv.protocol.KeySlot;
import io.raftkv.protocol.WriteStop;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import io.raftkv.system.harness.RoutingClient;
import io.raftkv.system.harness.TestCluster;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Three servers with both engines have two shards, whose keys are also database 2. The keys b and a lie in different shards. */
@Timeout(300)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("full")
class WriteStopTest {
    private static final int SERVERS = 3;
    private static final String SHARED = "2";
    private static final String INCR = "return(redis.call('incr',KEYS[1]))";
    private static final String LARGE = "v".repeat(9 << 20);

    private final EventLoopGroup loops = SocketIo.newLoops(1, Thread::new);
    private final RoutingClient router = new RoutingClient();
    private TestCluster cluster;

    @BeforeAll
    void start(@TempDir Path folder) throws Exception {
        cluster = new TestCluster(folder, SERVERS)
                .startCoordinator(2, Map.of())
                .set("electionMinMs", 1_500) // Clients would get errors if a slow machine caused an election.
                .set("electionMaxMs", 2_000)
                .startAll()
                .joinInGroupsOf(SERVERS);
        cluster.run("ctl database share " + SHARED).succeeded();
    }

    @AfterAll
    void stop() {
        router.close();
        loops.shutdownGracefully(0, 0, TimeUnit.SECONDS);
        cluster.close();
    }

    @AfterEach
    void empty() throws Exception {
        assertThat(cluster.run("ctl writes resume").succeeded()).contains("writes are accepted");
        assertThat(ask(plain(0, "0"), "FLUSHALL")).isEqualTo("OK");
    }

    private RespClient connect(HostPort address) throws Exception {
        return get(RespClient.connect(loops, address.host(), address.port(), RespClient.Options.DEFAULT));
    }

    private RespClient plain(int server, String database) throws Exception {
        RespClient client = connect(cluster.plain(server));
        assertThat(ask(client, "SELECT " + database)).isEqualTo("OK");
        return client;
    }

    private RespClient leaderOf(String key) throws Exception {
        return connect(cluster.address(cluster.leader(router, key)));
    }

    /** Sends commands at once. The result is the reply to the last one. */
    private static CompletableFuture<String> send(RespClient client, String commands) {
        List<CompletableFuture<RespValue>> replies = new ArrayList<>();
        List.of(commands.split("; ")).forEach(command -> replies.add(client.send(command.split(" "))));
        return replies.get(replies.size() - 1).thenApply(WriteStopTest::text);
    }

    private static String ask(RespClient client, String commands) throws Exception {
        return get(send(client, commands));
    }

    private static String text(RespValue value) {
        if (value instanceof RespValue.Array array) {
            return array.items().stream().map(WriteStopTest::text).toList().toString();
        } else if (value instanceof RespValue.Int number) {
            return Long.toString(number.value());
        }
        return value.isNull() ? "nil" : value.isError() ? value.errorMessage() : value.asText();
    }

    private List<WriteStop> change(String words) throws Exception {
        return get(connect(cluster.address(0)).send(("RKV.WRITES " + words).split(" ")))
                .asList(WriteStop::of);
    }

    private static void assertRefused(String reply) {
        assertThat(reply).matches("READONLY .* since 2\\S+Z by raftkv ctl writes stop; .*: raftkv ctl writes resume");
    }

    @Test
    void aStopRefusesEachWriteAndNoRead() throws Exception {
        List<RespClient> clients = List.of(leaderOf("a"), plain(0, "0"), plain(1, "1"), plain(2, SHARED));
        for (RespClient client : clients) {
            assertThat(ask(client, "SET a 1; DEL {a}list; RPUSH {a}list x")).isEqualTo("1");
        }
        String stop = cluster.run("ctl writes stop").succeeded().strip();
        assertThat(cluster.run("ctl status").succeeded()).contains(stop, "writes are stopped");
        assertThat(cluster.run("ctl status --output json").succeeded()).contains("since-ms");

        for (RespClient client : clients) {
            for (String write : List.of(
                    "INCR a",
                    "EVAL " + INCR + " 1 a",
                    "MULTI; GET a; INCR a; EXEC",
                    "BLPOP {a}list 0",
                    "FLUSHALL",
                    "FUNCTION FLUSH")) {
                assertRefused(ask(client, write));
            }
            assertThat(ask(client, "INCR a; DEL a; GET a")).isEqualTo("1");
            assertThat(ask(client, "MULTI; GET a; LLEN {a}list; EXEC")).isEqualTo("[1, 1]");
            assertThat(ask(client, "EVAL_RO return(redis.call('get',KEYS[1])) 1 a"))
                    .isEqualTo("1");
        }
        assertRefused(ask(clients.get(0), "SET a " + LARGE));
        assertRefused(ask(clients.get(3), "MSET a 2 b 2"));
        assertThat(ask(clients.get(0), "RKV.BOOKMARK DEL 0 mirror:none")).startsWith("[");
    }

    @Test
    void aStopRefusesWorkersThatWaitAndLeavesReaders() throws Exception {
        List<RespClient> clients = List.of(leaderOf("a"), plain(0, "0"), plain(1, "1"), plain(2, SHARED));
        List<CompletableFuture<String>> workers =
                clients.stream().map(client -> send(client, "BLPOP {a}empty 0")).toList();
        CompletableFuture<String> reader = send(plain(0, "0"), "XREAD BLOCK 0 STREAMS stream 0");
        await().until(() -> blockedClients() == clients.size() + 1);
        cluster.run("ctl writes stop").succeeded();
        for (int i = 0; i < clients.size(); i++) {
            assertRefused(get(workers.get(i)));
            assertRefused(ask(clients.get(i), "BLPOP {a}empty 0"));
        }
        change("RESUME");
        assertThat(ask(plain(0, "0"), "XADD stream 1-1 f v")).isEqualTo("1-1");
        assertThat(get(reader)).contains("1-1");
    }

    private int blockedClients() throws Exception {
        int sum = 0;
        for (int server = 0; server < SERVERS; server++) {
            try (RespClient client = connect(cluster.address(server))) {
                sum += Integer.parseInt(
                        ask(client, "INFO clients").replaceAll("(?s).*\\bblocked_clients:(\\d+).*", "$1"));
            }
        }
        return sum;
    }

    @Test
    void aSessionKeepsResultsButNoRefusal() throws Exception {
        RespClient client = leaderOf("a");
        String session = ask(client, "RKV.SESSION OPEN a");
        assertThat(ask(client, "RKV.ONCE a " + session + " 1 1 INCR a")).isEqualTo("1");
        cluster.run("ctl writes stop").succeeded();
        assertThat(ask(client, "RKV.ONCE a " + session + " 1 1 INCR a")).isEqualTo("1");
        assertRefused(ask(client, "RKV.ONCE a " + session + " 2 1 INCR a"));
        change("RESUME");
        assertThat(ask(client, "RKV.ONCE a " + session + " 2 1 INCR a")).isEqualTo("2");
    }

    /** Returns writes of all kinds that wait, with their results. */
    private Map<CompletableFuture<String>, String> pausedWrites(long leaseMs) throws Exception {
        assertThat(ask(plain(0, "1"), "RPUSH list x")).isEqualTo("1");
        assertThat(ask(leaderOf("a"), "RPUSH {a}list y")).isEqualTo("1");
        change("STOP drill " + leaseMs);
        return Map.of(
                send(leaderOf("a"), "SET a 1; APPEND a 2; APPEND a 3; GET a"), "123",
                send(leaderOf("a"), "SET {a}large " + LARGE), "OK",
                send(leaderOf("a"), "BLPOP {a}list 0"), "[{a}list, y]",
                send(leaderOf("a"), "SCRIPT FLUSH"), "OK",
                send(plain(0, "0"), "MULTI; INCR a; INCR a; EXEC"), "[1, 2]",
                send(plain(1, "1"), "BLPOP list 0"), "[list, x]",
                send(plain(2, SHARED), "MSET {a}2 1 {b}2 1"), "OK");
    }

    private static void assertEnd(Map<CompletableFuture<String>, String> writes) throws Exception {
        for (Map.Entry<CompletableFuture<String>, String> write : writes.entrySet()) {
            assertThat(get(write.getKey())).isEqualTo(write.getValue());
        }
    }

    @Test
    void writesWaitDuringAPause() throws Exception {
        Map<CompletableFuture<String>, String> writes = pausedWrites(600_000);
        assertThat(cluster.run("ctl writes resume").succeeded()).contains("paused since", "by drill");
        assertThat(ask(plain(2, SHARED), "MGET a {a}2")).isEqualTo("[nil, nil]");
        assertThat(writes.keySet()).noneMatch(CompletableFuture::isDone);
        assertThat(change("RESUME drill")).isEmpty();
        assertEnd(writes);
    }

    @Test
    @Tag("soak")
    void aPauseOutlastsAllTimeOutsOfTheServers() throws Exception {
        Map<CompletableFuture<String>, String> writes = pausedWrites(600_000);
        await().during(Duration.ofSeconds(70)).atMost(Duration.ofMinutes(3)).until(() -> writes.keySet().stream()
                .noneMatch(CompletableFuture::isDone));
        change("RESUME drill");
        assertEnd(writes);
    }

    @Test
    @Tag("soak")
    void aNewLeaderKeepsAPauseAndEndsIt() throws Exception {
        int leader = cluster.leader(router, "b");
        RespClient client = plain((leader + 1) % SERVERS, SHARED);
        change("STOP killed 15000");
        CompletableFuture<String> write = send(client, "INCR b");
        cluster.stop(leader);
        cluster.leader(router, "b");
        assertThat(write).isNotDone();
        cluster.start(leader);
        assertThat(get(write)).isEqualTo("1");
        change("RESUME killed"); // Each log has its own time.
    }

    @Test
    void aPauseEndsWithoutItsOwner() throws Exception {
        RespClient client = leaderOf("a");
        change("STOP killed 2000");
        assertThat(ask(client, "INCR a")).isEqualTo("1");
        await().until(() -> cluster.run("ctl writes").out().contains("writes are accepted"));
    }

    @Test
    void waitingWritesAreRefusedWhenThePauseBecomesAStop() throws Exception {
        change("STOP switch 600000");
        List<CompletableFuture<String>> writes = List.of(send(leaderOf("a"), "INCR a"), send(plain(1, "0"), "INCR a"));
        change("STOP switch");
        for (CompletableFuture<String> write : writes) {
            assertThat(get(write)).startsWith("READONLY");
        }
    }

    @Test
    void theWriteOfAClientThatHasLeftIsDropped() throws Exception {
        HostPort leader = cluster.address(cluster.leader(router, "a"));
        change("STOP drill 600000");
        for (HostPort port : List.of(leader, cluster.plain(0))) {
            try (Socket client = new Socket(port.host(), port.port())) {
                client.getOutputStream().write("INCR a\r\n".getBytes(StandardCharsets.UTF_8));
                client.shutdownOutput();
                assertThat(client.getInputStream().readAllBytes()).asString().contains("not executed", "has left");
            }
        }
        change("RESUME drill");
        assertThat(ask(leaderOf("a"), "INCR a")).isEqualTo("1");
    }

    @Test
    void aStopLeavesNoTransactionHalfDone() throws Exception {
        RespClient client = plain(1, SHARED);
        List<CompletableFuture<String>> writes = IntStream.range(0, 200)
                .mapToObj(i -> send(client, "MULTI; INCR a; INCR b; EXEC"))
                .toList();
        get(writes.get(5));
        change("STOP one");
        String atStop = ask(plain(0, SHARED), "MGET a b");
        get(writes.get(writes.size() - 1));
        long done =
                writes.stream().filter(write -> write.join().startsWith("[")).count();
        assertThat(atStop).isEqualTo("[" + done + ", " + done + "]");
        assertThat(writes).allMatch(write -> write.join().matches("(\\[|READONLY).*"));
    }

    @Test
    void aStopReachesANewShardAndOutlastsRestarts() throws Exception {
        cluster.stop(2);
        cluster.run("ctl writes stop").succeeded();
        cluster.start(2);
        cluster.control().split(1, KeySlot.of("a"));
        await().until(() -> cluster.control().query().layout().migrations().isEmpty());
        assertThat(cluster.control().query().owners().shardOf(KeySlot.of("a"))).isEqualTo(2);
        assertRefused(ask(plain(2, SHARED), "INCR a"));

        assertThat(ask(leaderOf("a"), "BGSAVE")).doesNotStartWith("ERR");
        IntStream.range(0, SERVERS).forEach(cluster::stop);
        cluster.startAll();
        cluster.run("ctl wait").succeeded();
        for (int server = 0; server < SERVERS; server++) {
            assertRefused(ask(plain(server, SHARED), "INCR a"));
            assertRefused(ask(plain(server, "0"), "INCR a"));
        }
    }

    @Test
    void badArgumentsStopNothing() throws Exception {
        RespClient client = plain(0, "0");
        for (String words :
                List.of("STOP", "STOP a 0", "STOP a x", "STOP a 86400001", "STOP a\nb", "RESUME a b", "GO")) {
            assertThat(ask(client, "RKV.WRITES " + words)).startsWith("ERR");
        }
        assertThat(ask(client, "INCR a")).isEqualTo("1");
    }
}

package io.raftkv.system.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.config.DatabaseLayout;
import io.raftkv.config.HostPort;
import io.raftkv.config.ReadPolicy;
import io.raftkv.net.SocketIo;
import io.raftkv.resp.ConnectionLost;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import io.raftkv.system.harness.FixedShards;
import io.raftkv.system.harness.RoutingClient;
import io.raftkv.system.harness.TestCluster;
import io.raftkv.testkit.OwnThread;
import io.raftkv.testkit.Patience;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Clients without cluster support, which use any of three servers as if it were one Redis. */
@Timeout(180)
@Tag("full")
class PlainEndpointTest {
    private static final int JOBS = 200;

    private static EventLoopGroup loops;

    @TempDir
    Path folder;

    @BeforeAll
    static void open() {
        loops = SocketIo.newLoops(1, new DefaultThreadFactory("test-client"));
    }

    @AfterAll
    static void close() {
        loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
    }

    private static RespClient connect(HostPort server) throws Exception {
        return Patience.get(RespClient.connect(loops, server.host(), server.port(), RespClient.Options.DEFAULT));
    }

    private static RespValue call(RespClient client, String command) throws Exception {
        return Patience.get(client.send(command.split(" ")));
    }

    private static RespValue text(String text) {
        return RespValue.bulk(text);
    }

    private static RespValue number(long number) {
        return RespValue.integer(number);
    }

    @Test
    void allServersShowTheSameDatabases() throws Exception {
        try (TestCluster cluster = FixedShards.cluster(folder, 3, 4).startAll();
                RespClient first = connect(cluster.plain(0));
                RespClient second = connect(cluster.plain(1));
                RespClient third = connect(cluster.plain(2))) {
            assertThat(call(first, "MSET a 1 b 2 c 3")).isEqualTo(RespValue.ok());
            assertThat(call(second, "MGET a b c")).isEqualTo(RespValue.array(text("1"), text("2"), text("3")));
            assertThat(call(third, "SELECT 1")).isEqualTo(RespValue.ok());
            assertThat(call(third, "GET a")).isEqualTo(RespValue.nil());
            assertThat(call(first, "MOVE a 1")).isEqualTo(number(1));
            assertThat(call(third, "GET a")).isEqualTo(text("1"));
            assertThat(call(third, "COPY a z DB 0")).isEqualTo(number(1));
            assertThat(call(second, "DBSIZE")).isEqualTo(number(3));
            assertThat(call(second, "SWAPDB 0 1")).isEqualTo(RespValue.ok());
            assertThat(call(first, "KEYS *")).isEqualTo(RespValue.array(text("a")));
            assertThat(call(
                            third,
                            "EVAL return{redis.call('GET','b'),redis.call('SELECT','0'),redis.call('GET','a')} 0"))
                    .isEqualTo(RespValue.array(text("2"), RespValue.ok(), text("1")));
            assertThat(call(first, "FLUSHALL")).isEqualTo(RespValue.ok());
            assertThat(call(third, "DBSIZE")).isEqualTo(number(0));

            RespValue deep = number(1);
            for (int i = 0; i < 100; i++) {
                deep = RespValue.array(deep);
            }
            for (RespClient client : List.of(first, second, third)) {
                assertThat(Patience.get(client.send("EVAL", "local t = 1 for i = 1, 100 do t = {t} end return t", "0")))
                        .isEqualTo(deep);
            }
        }
    }

    @Test
    void transactionsUseSeveralDatabases() throws Exception {
        try (TestCluster cluster = FixedShards.cluster(folder, 3, 4).startAll();
                RespClient first = connect(cluster.plain(0));
                RespClient second = connect(cluster.plain(1))) {
            call(first, "WATCH a b");
            for (String command : List.of("MULTI", "SET a 1", "SELECT 2", "SET b 2", "DBSIZE")) {
                call(first, command);
            }
            assertThat(call(first, "EXEC"))
                    .isEqualTo(RespValue.array(RespValue.ok(), RespValue.ok(), RespValue.ok(), number(1)));
            assertThat(call(first, "GET b")).isEqualTo(text("2"));
            call(first, "WATCH b");
            call(second, "SELECT 2");
            call(second, "SET b 3");
            call(first, "MULTI");
            call(first, "SET b 4");
            assertThat(call(first, "EXEC").isNull()).isTrue();
        }
    }

    /** Then each database has the throughput of a shard, and no command can use two of them. */
    @Test
    void databasesCanBeSpreadOverTheShards() throws Exception {
        try (TestCluster cluster = FixedShards.cluster(folder, 3, 0, 4, ReadPolicy.STRICT, DatabaseLayout.SPREAD)
                        .startAll();
                RespClient first = connect(cluster.plain(0));
                RespClient second = connect(cluster.plain(1))) {
            List<CompletableFuture<RespValue>> replies = new ArrayList<>();
            for (int database = 0; database < 16; database++) {
                replies.add(first.send("SELECT", Integer.toString(database)));
                replies.add(first.send("SET", "a", Integer.toString(database)));
            }
            for (CompletableFuture<RespValue> reply : replies) {
                assertThat(Patience.get(reply)).isEqualTo(RespValue.ok());
            }
            call(second, "SELECT 7");
            assertThat(call(second, "GET a")).isEqualTo(text("7"));
            String refusal =
                    " cannot use several databases here, because they are spread over the shards of this cluster";
            for (String command : List.of("MOVE a 3", "SWAPDB 7 3", "COPY a b DB 3")) {
                assertThat(call(second, command))
                        .isEqualTo(RespValue.error("ERR " + command.substring(0, command.indexOf(' ')) + refusal));
            }
            assertThat(call(second, "COPY a b")).isEqualTo(number(1));
            assertThat(call(second, "EVAL return{redis.pcall('SELECT','3').err,redis.call('GET','b')} 0"))
                    .isEqualTo(RespValue.array(text("ERR SELECT" + refusal), text("7")));
            call(second, "WATCH a");
            call(second, "MULTI");
            assertThat(call(second, "SELECT 3")).isEqualTo(RespValue.error("ERR SELECT" + refusal));
            assertThat(call(second, "EXEC").errorMessage()).startsWith("EXECABORT");
            call(second, "WATCH a");
            call(second, "SELECT 3");
            call(second, "MULTI");
            call(second, "SET a b");
            assertThat(call(second, "EXEC").errorMessage()).startsWith("ERR a transaction can watch only keys");
            assertThat(call(second, "GET a")).isEqualTo(text("3"));
            assertThat(call(second, "FLUSHALL")).isEqualTo(RespValue.ok());
            call(first, "SELECT 15");
            assertThat(call(first, "DBSIZE")).isEqualTo(number(0));
        }
    }

    @Test
    void largeValuesReachTheClientsOfAllServers() throws Exception {
        try (TestCluster cluster = FixedShards.cluster(folder, 3, 1).startAll()) {
            String large = "x".repeat(3 << 20);
            for (int i = 0; i < 3; i++) {
                try (RespClient client = connect(cluster.plain(i))) {
                    call(client, "SET a " + large);
                    List<CompletableFuture<RespValue>> replies = new ArrayList<>();
                    for (String command : List.of("GET a", "STRLEN a", "GET a", "MGET a a", "GETDEL a")) {
                        replies.add(client.send(command.split(" ")));
                    }
                    List<RespValue> expected = List.of(
                            text(large),
                            number(large.length()),
                            text(large),
                            RespValue.array(text(large), text(large)),
                            text(large));
                    for (int reply = 0; reply < replies.size(); reply++) {
                        assertThat(Patience.get(replies.get(reply)).equals(expected.get(reply)))
                                .as("reply %d of server %d", reply, i)
                                .isTrue();
                    }
                }
            }
        }
    }

    @Test
    void aServerWithoutReplicasDescribesTheDatabases() throws Exception {
        try (TestCluster cluster = FixedShards.cluster(folder, 1, 1, 2, ReadPolicy.STRICT, DatabaseLayout.SPREAD)
                        .startAll();
                RespClient client = connect(cluster.plain(1))) {
            call(client, "SETEX a 100 b");
            call(client, "SELECT 3");
            call(client, "SET a b");
            assertThat(call(client, "INFO keyspace").asText())
                    .isEqualTo("# Keyspace\r\ndb0:keys=1,expires=1,avg_ttl=0\r\ndb3:keys=1,expires=0,avg_ttl=0\r\n");
            String digest = call(client, "SCRIPT LOAD return").asText();
            RespClient other = connect(cluster.plain(0));
            assertThat(call(other, "SCRIPT EXISTS " + digest)).isEqualTo(RespValue.array(number(1)));
            other.close();
        }
    }

    /** See {@link SentinelTest} for several servers. */
    @Test
    void aSingleServerIsASentinelThatNamesItself() throws Exception {
        try (TestCluster cluster = FixedShards.cluster(folder, 1, 1).startAll();
                RespClient client = connect(cluster.plain(0))) {
            RespValue address = RespValue.array(
                    text("127.0.0.1"), text(Integer.toString(cluster.plain(0).port())));
            assertThat(call(client, "SENTINEL get-master-addr-by-name mymaster"))
                    .isEqualTo(address);
            assertThat(call(client, "SENTINEL MASTERS").asList().get(0).asMap())
                    .containsEntry("name", text("mymaster"))
                    .containsEntry("flags", text("master"));
            assertThat(call(client, "INFO").asText())
                    .contains(
                            "redis_mode:standalone\r\n",
                            "cluster_enabled:0\r\n",
                            "tcp_port:" + cluster.plain(0).port() + "\r\n");
            call(client, "SET a 1");
            assertThat(call(client, "INFO keyspace").asText()).contains("db0:keys=1,expires=0");
            try (RoutingClient routing = new RoutingClient()) {
                assertThat(routing.ask(cluster.address(0), "DBSIZE")).isEqualTo(number(0));
            }
        }
    }

    /** The client pipelines from a follower. It sees a pause, and each command is executed once. */
    @Test
    void theLossOfTheLeaderIsAPause() throws Exception {
        try (TestCluster cluster =
                        FixedShards.cluster(folder, 3, 1, 1, ReadPolicy.STRICT).startAll();
                RoutingClient routing = new RoutingClient()) {
            for (int round = 0; round < 2; round++) {
                int leader = cluster.leader(routing, "x");
                // The last server has no replica of the shard.
                try (RespClient client = connect(cluster.plain(round == 0 ? (leader + 1) % 3 : 3))) {
                    call(client, "FLUSHALL");
                    List<CompletableFuture<RespValue>> replies = new ArrayList<>();
                    for (int i = 1; i <= 300; i++) {
                        replies.add(client.send("INCR", "counter"));
                        replies.add(client.send("RPUSH", "list", Integer.toString(i)));
                        replies.add(client.send("LINDEX", "list", "-1"));
                        if (i == 150) {
                            Patience.get(replies.get(5));
                            cluster.stop(leader);
                        }
                    }
                    for (int i = 1; i <= 300; i++) {
                        int at = 3 * (i - 1);
                        assertThat(Patience.get(replies.get(at))).isEqualTo(number(i));
                        assertThat(Patience.get(replies.get(at + 1))).isEqualTo(number(i));
                        assertThat(Patience.get(replies.get(at + 2))).isEqualTo(text(Integer.toString(i)));
                    }
                }
                cluster.start(leader);
            }
        }
    }

    /** Workers at all servers wait while the leader stops. Each job goes to one that is still there, in the order of the list. */
    @Test
    void workersWaitAtTheNextLeader() throws Exception {
        try (TestCluster cluster = FixedShards.cluster(folder, 3, 1).startAll();
                RoutingClient routing = new RoutingClient()) {
            int leader = cluster.leader(routing, "x");
            HostPort one = cluster.plain((leader + 1) % 3);
            HostPort other = cluster.plain((leader + 2) % 3);
            try (RespClient worker = connect(one);
                    RespClient mover = connect(other);
                    RespClient own = connect(cluster.address((leader + 1) % 3));
                    RespClient client = connect(one)) {
                CompletableFuture<RespValue> popped = worker.send("BLPOP", "a", "jobs", "0");
                awaitBlocked(client, worker);
                CompletableFuture<RespValue> moved = mover.send("BLMOVE", "jobs", "busy", "LEFT", "RIGHT", "20");
                List<RespClient> leaving = new ArrayList<>();
                for (int i = 0; i < 10; i++) {
                    leaving.add(connect(one));
                    leaving.get(i).send("BLPOP", "jobs", "0");
                }
                await().until(() -> blocked(client, "CLIENT LIST") == 2 + leaving.size());
                leaving.subList(0, 5).forEach(RespClient::close);
                cluster.stop(leader);
                leaving.forEach(RespClient::close);
                // Only this server is asked. The others would answer after the election.
                await().pollDelay(Duration.ZERO).until(() -> blocked(own, "RKV.CLIENTS LIST") == 1);
                assertThat(call(client, "RPUSH jobs 1 2 3")).isEqualTo(number(3));
                List<RespValue> taken = List.of(Patience.get(popped).asList().get(1), Patience.get(moved));
                assertThat(taken).containsExactlyInAnyOrder(text("1"), text("2"));
                assertThat(call(client, "LRANGE jobs 0 -1")).isEqualTo(RespValue.array(text("3")));
                assertThat(call(client, "BRPOP nothing 0.01").isNull()).isTrue();
                CompletableFuture<RespValue> ended = worker.send("BLPOP", "nothing", "0");
                awaitBlocked(client, worker);
                assertThat(call(
                                client,
                                "CLIENT UNBLOCK "
                                        + call(client, "CLIENT LIST")
                                                .asText()
                                                .lines()
                                                .filter(line -> line.contains("cmd=blpop"))
                                                .findFirst()
                                                .orElseThrow()
                                                .replaceAll("^id=(\\d+) .*", "$1")))
                        .isEqualTo(number(1));
                assertThat(Patience.get(ended).isNull()).isTrue();
            }
        }
    }

    /** Often, the time of a worker is over just when a job arrives or when the leader changes. */
    @Test
    void noJobIsLostOrTakenTwice() throws Exception {
        try (TestCluster cluster = FixedShards.cluster(folder, 3, 1).startAll();
                RoutingClient routing = new RoutingClient();
                RespClient producer = connect(cluster.plain(0))) {
            List<CompletableFuture<List<Integer>>> workers = new ArrayList<>();
            for (int i = 0; i < 3; i++) {
                HostPort server = cluster.plain(i);
                workers.add(CompletableFuture.supplyAsync(() -> work(server), OwnThread::start));
            }
            for (int job = 0; job < JOBS; job++) {
                assertThat(call(producer, "LPUSH jobs " + job).isError()).isFalse();
                if (job % 50 == 0) {
                    int leader = cluster.leader(routing, "jobs");
                    HostPort next = cluster.address((leader + 1) % 3);
                    routing.tryAsk(cluster.address(leader), "RKV.TRANSFER", "0", next.toString());
                }
            }
            call(producer, "LPUSH jobs -1 -1 -1");
            List<Integer> taken = new ArrayList<>();
            for (CompletableFuture<List<Integer>> worker : workers) {
                taken.addAll(Patience.get(worker));
            }
            assertThat(taken)
                    .containsExactlyInAnyOrderElementsOf(
                            IntStream.range(0, JOBS).boxed().toList());
        }
    }

    /** Takes jobs until the first negative one. */
    private static List<Integer> work(HostPort server) {
        List<Integer> taken = new ArrayList<>();
        try (RespClient client = connect(server)) {
            while (true) {
                RespValue popped = call(client, "BRPOP jobs 0.005");
                int job = popped.isNull()
                        ? 0
                        : Integer.parseInt(popped.asList().get(1).asText());
                if (job < 0) {
                    return taken;
                } else if (!popped.isNull()) {
                    taken.add(job);
                }
            }
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }

    /** The server replies to what it has taken, ends the waiting, and closes. What has no reply was executed once or not at all. */
    @Test
    void aServerThatStopsLeavesNoErrors() throws Exception {
        try (TestCluster cluster = FixedShards.cluster(folder, 3, 1).startAll();
                RoutingClient routing = new RoutingClient()) {
            int leader = cluster.leader(routing, "x");
            try (RespClient worker = connect(cluster.plain(leader));
                    RespClient client = connect(cluster.plain(leader));
                    RespClient other = connect(cluster.plain((leader + 1) % 3))) {
                CompletableFuture<RespValue> popped = worker.send("BLPOP", "nothing", "0");
                awaitBlocked(client, worker);
                List<CompletableFuture<RespValue>> replies = new ArrayList<>();
                for (int i = 0; i < 500; i++) {
                    replies.add(client.send("INCR", "counter"));
                }
                Patience.get(replies.get(0));
                cluster.stop(leader);
                assertThatThrownBy(() -> Patience.get(popped)).hasCauseInstanceOf(ConnectionLost.class);
                long executed = 0;
                for (CompletableFuture<RespValue> reply : replies) {
                    RespValue value = Patience.get(reply.exceptionally(lost -> RespValue.nil()));
                    if (!value.isNull()) {
                        executed++;
                        assertThat(value).isEqualTo(number(executed));
                    }
                }
                assertThat(call(other, "GET counter").asLong()).isBetween(executed, 500L);
            }
        }
    }

    @Test
    void eventsOfKeysReachAllServers() throws Exception {
        BlockingQueue<RespValue.Push> messages = new LinkedBlockingQueue<>();
        try (TestCluster cluster = FixedShards.cluster(folder, 3, 1).startAll();
                RespClient client = connect(cluster.plain(0))) {
            List<RespClient> subscribers = new ArrayList<>();
            for (int i = 0; i < 3; i++) {
                HostPort server = cluster.plain(i);
                RespClient subscriber = Patience.get(RespClient.connect(
                        loops,
                        server.host(),
                        server.port(),
                        RespClient.Options.DEFAULT.withProtocol(3).withOnPush(messages::add)));
                subscribers.add(subscriber);
                subscriber.send("SUBSCRIBE", "__keyspace@2__:a");
                messages.poll(30, TimeUnit.SECONDS);
            }
            call(client, "CONFIG SET notify-keyspace-events KA");
            for (int i = 0; i < 3; i++) {
                HostPort server = cluster.plain(i);
                await().until(() -> {
                    try (RespClient asked = connect(server)) {
                        return call(asked, "CONFIG GET notify-keyspace-events")
                                .asList()
                                .get(1)
                                .equals(text("AK"));
                    }
                });
            }
            call(client, "SELECT 2");
            call(client, "SET a 1");
            for (int i = 0; i < 3; i++) {
                assertThat(messages.poll(30, TimeUnit.SECONDS))
                        .isEqualTo(new RespValue.Push(List.of(text("message"), text("__keyspace@2__:a"), text("set"))));
            }
            subscribers.forEach(RespClient::close);
        }
    }

    private static void awaitBlocked(RespClient client, RespClient waiting) {
        await().until(() -> waiting.inFlight() == 1 && blocked(client, "CLIENT LIST") > 0);
    }

    private static long blocked(RespClient client, String listing) throws Exception {
        return call(client, listing)
                .asText()
                .lines()
                .filter(line -> line.contains(" flags=b "))
                .count();
    }
}

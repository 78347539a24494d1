package io.raftkv.kvserver.service;

import static io.raftkv.testkit.Patience.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.command.Limits;
import io.raftkv.kvserver.route.UpgradeGate;
import io.raftkv.kvserver.shard.FakeGroup;
import io.raftkv.protocol.Feature;
import io.raftkv.protocol.KeySlot;
import io.raftkv.protocol.KvCommands;
import io.raftkv.raft.RaftException;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Replies of a server that does not lead the shard. */
@Timeout(180)
class RoutingTest {
    private static final int SHARDS = 2;
    private static final RespValue CLUSTER_DOWN = RespValue.error(
            "CLUSTERDOWN shard 1 has no leader, 2 of its 2 servers are up; for more: raftkv ctl explain 1");

    private FakeServer server;
    private RespClient client;

    @BeforeEach
    void start() throws Exception {
        server = new FakeServer(SHARDS);
        client = server.client();
    }

    @AfterEach
    void stop() {
        server.close();
    }

    /** Sends a request and waits until the shard holds it. Its waiting time starts then. */
    private CompletableFuture<RespValue> held(RespClient sender, String... request) {
        long before = server.memory.heldRequests.usedBytes();
        CompletableFuture<RespValue> reply = sender.send(request);
        await().until(() -> server.memory.heldRequests.usedBytes() > before);
        return reply;
    }

    private FakeGroup groupOf(String key) {
        return server.groups.get(KeySlot.shardOf(KeySlot.of(key), SHARDS));
    }

    private static RespValue movedToOther(String key) {
        return RespValue.error("MOVED " + KeySlot.of(key) + " 127.0.0.1:7002");
    }

    /** Clients repeat a command after CLUSTERDOWN, but not after an error about the release. */
    @Test
    void doesNotKnowTheFeatureLevelBeforeTheShards() {
        UpgradeGate gate = new UpgradeGate(new ShardTable(FakeGroup.SELF.server(), FakeServer.OTHER));
        assertThatThrownBy(() -> gate.check("sadd", Feature.REDIS_7))
                .hasMessageStartingWith("CLUSTERDOWN this server does not know");
    }

    @Test
    void namesTheLeaderIfAnotherLeads() throws Exception {
        groupOf("foo").lead(FakeGroup.OTHER, 2, false);
        assertThat(server.call("GET", "foo")).isEqualTo(movedToOther("foo"));
        assertThat(server.call("SET", "foo", "1")).isEqualTo(movedToOther("foo"));
        assertThat(server.call("RKV.SCAN", Long.toString((long) KeySlot.of("foo") << 48)))
                .isEqualTo(movedToOther("foo"));
    }

    @Test
    void holdsRequestsDuringAnElectionAndServesThemInOrderWhenItWins() throws Exception {
        FakeGroup group = groupOf("foo");
        group.lead(null, 2, false);
        List<CompletableFuture<RespValue>> answers = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            answers.add(client.send("APPEND", "foo", i + ","));
            answers.add(client.send("GET", "foo"));
        }
        assertThat(get(server.client().send("PING"))).isEqualTo(RespValue.simple("PONG"));
        group.lead(FakeGroup.SELF, 2, true);
        StringBuilder expected = new StringBuilder();
        for (int i = 0; i < 100; i++) {
            expected.append(i).append(',');
            assertThat(get(answers.get(2 * i))).isEqualTo(RespValue.integer(expected.length()));
            assertThat(get(answers.get(2 * i + 1))).isEqualTo(RespValue.bulk(expected.toString()));
        }
    }

    /** The entries of such writes are sent together with the first entry of the term. */
    @Test
    void acceptsRequestsAsSoonAsItLeads() throws Exception {
        FakeGroup group = groupOf("foo");
        group.lead(null, 2, false);
        CompletableFuture<RespValue> write = client.send("SET", "foo", "1");
        group.keepBack();
        group.lead(FakeGroup.SELF, 2, false);
        await().until(() -> group.proposals() == 1);
        assertThat(write).isNotDone();
        group.release();
        assertThat(get(write)).isEqualTo(RespValue.simple("OK"));
    }

    @Test
    void redirectsHeldRequestsToTheNewLeader() throws Exception {
        groupOf("foo").lead(null, 2, false);
        CompletableFuture<RespValue> held = client.send("GET", "foo");
        CompletableFuture<RespValue> write = client.send("SET", "foo", "1");
        groupOf("foo").lead(FakeGroup.OTHER, 2, false);
        assertThat(get(held)).isEqualTo(movedToOther("foo"));
        assertThat(get(write)).isEqualTo(movedToOther("foo"));
    }

    @Test
    void repliesClusterDownAfterTheElectionTimeAndLaterAtOnce() throws Exception {
        groupOf("foo").lead(FakeGroup.OTHER, 2, false);
        groupOf("foo").lead(null, 2, false);
        CompletableFuture<RespValue> first = held(client, "GET", "foo");
        server.advance(Duration.ofMillis(1_000));
        CompletableFuture<RespValue> second = held(server.client(), "GET", "foo");
        assertThat(first).isNotDone();
        server.advance(Duration.ofMillis(600));
        assertThat(get(first)).isEqualTo(CLUSTER_DOWN);
        assertThat(second).isNotDone();
        // The shard has been without a leader for longer than an election, so that waiting is useless.
        assertThat(server.call("SET", "foo", "1")).isEqualTo(CLUSTER_DOWN);
        assertThat(second).isNotDone();
        server.advance(Duration.ofMillis(1_000));
        assertThat(get(second)).isEqualTo(CLUSTER_DOWN);
    }

    /** A leader that is cut off steps down after a second or more. */
    @Test
    void countsTheWaitingTimeAtAFormerLeader() throws Exception {
        FakeGroup group = groupOf("foo");
        group.failWith(() -> new RaftException.TransferInProgress(1));
        CompletableFuture<RespValue> write = held(client, "SET", "foo", "1");
        server.advance(Duration.ofMillis(1_600));
        assertThat(write).isNotDone();
        group.lead(null, 2, false);
        assertThat(get(write)).isEqualTo(movedToOther("foo")); // The other servers may have a new leader.
    }

    @Test
    void aLeaderThatLostItsMajorityForGoodRepliesClusterDown() throws Exception {
        server.table.setAlive(List.of());
        groupOf("foo").lead(null, 2, false);
        CompletableFuture<RespValue> read = held(client, "GET", "foo");
        server.advance(Duration.ofMillis(1_600));
        assertThat(get(read).errorMessage()).startsWith("CLUSTERDOWN shard 1 has no leader, 1 of its 2 servers are up");
    }

    /** The size of their replies is known only after they were executed, and may be large. */
    @Test
    void limitsThePendingWritesThatReturnOldValues() throws Exception {
        FakeGroup group = groupOf("foo");
        group.keepBack();
        List<CompletableFuture<RespValue>> answers = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            answers.add(client.send("SET", "foo", "" + i, i % 2 == 0 ? "get" : "GET"));
        }
        await().until(() -> group.proposals() >= 16);
        assertThat(get(server.client().send("PING"))).isEqualTo(RespValue.simple("PONG"));
        assertThat(group.proposals()).isEqualTo(16);
        group.release();
        assertThat(get(answers.get(99))).isEqualTo(RespValue.bulk("98"));
    }

    @Test
    void errorsNameTheShardAndNotItsGroup() throws Exception {
        FakeGroup group = groupOf("foo");
        group.failWith(() -> new RaftException.OutcomeUnknown("leadership of group " + group.id() + " was lost"));
        assertThat(server.call("SET", "foo", "1").errorMessage()).endsWith("leadership of shard 1 was lost");
    }

    @Test
    void holdsWritesInOrderWhileTheGroupIsBusy() throws Exception {
        FakeGroup group = groupOf("foo");
        group.failWith(() -> new RaftException.Busy("too much waits", 50));
        List<CompletableFuture<RespValue>> replies = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            replies.add(client.send("APPEND", "foo", i + ","));
        }
        assertThat(get(server.client().send("PING"))).isEqualTo(RespValue.simple("PONG"));
        server.advance(Duration.ofSeconds(9));
        group.failWith(null);
        StringBuilder expected = new StringBuilder();
        for (int i = 0; i < 100; i++) {
            expected.append(i).append(',');
            assertThat(get(replies.get(i))).isEqualTo(RespValue.integer(expected.length()));
        }
        assertThat(server.call("GET", "foo")).isEqualTo(RespValue.bulk(expected.toString()));
        assertThat(server.memory.heldRequests.usedBytes()).isZero();
    }

    @Test
    void aWriteThatWaitedForTenSecondsFailsWithTryAgain() throws Exception {
        groupOf("foo").failWith(() -> new RaftException.Busy("the log is full", 50));
        CompletableFuture<RespValue> write = held(client, "SET", "foo", "1");
        CompletableFuture<RespValue> next = client.send("PING");
        server.advance(Duration.ofSeconds(10));
        assertThat(get(write).errorMessage())
                .startsWith("TRYAGAIN the command was not executed")
                .contains("the log is full");
        assertThat(get(next)).isEqualTo(RespValue.simple("PONG"));
    }

    /** While a request is held, the server reads no further requests of this client. */
    @Test
    void readsNoMoreFromAClientWhoseRequestIsHeld() throws Exception {
        FakeGroup group = groupOf("foo");
        group.failWith(() -> new RaftException.Busy("the log is full", 50));
        CompletableFuture<RespValue> write = client.send("SET", "foo", "1");
        // Each attempt takes the request out for a moment.
        long held = await().until(server.memory.heldRequests::usedBytes, bytes -> bytes > 0);
        // Waits for the loop of the shard, and then for the loop of the connection.
        CompletableFuture<RespValue> done = new CompletableFuture<>();
        server.table.groupOf(KeySlot.of("foo")).readLocally(view -> RespValue.ok(), done::complete);
        get(done);
        server.loops.forEach(loop -> loop.submit(() -> {}).syncUninterruptibly());
        List<CompletableFuture<RespValue>> replies = new ArrayList<>();
        for (int i = 0; i < 10; i++) {
            replies.add(client.send("SET", "foo", "v".repeat(60_000)));
        }
        assertThat(get(server.client().send("PING"))).isEqualTo(RespValue.simple("PONG"));
        await().until(() -> server.memory.heldRequests.usedBytes() == held);
        group.failWith(null);
        assertThat(get(write)).isEqualTo(RespValue.ok());
        for (CompletableFuture<RespValue> reply : replies) {
            assertThat(get(reply)).isEqualTo(RespValue.ok());
        }
    }

    /** This happens in every move. */
    @Test
    void holdsRequestsDuringATransferAndRedirectsThemToTheNewLeader() throws Exception {
        FakeGroup group = groupOf("foo");
        group.failWith(() -> new RaftException.TransferInProgress(1));
        List<CompletableFuture<RespValue>> answers =
                List.of(client.send("SET", "foo", "1"), client.send("GET", "foo"), client.send("INCR", "foo"));
        assertThat(get(server.client().send("PING"))).isEqualTo(RespValue.simple("PONG"));
        group.failWith(() -> new RaftException.NotLeader(FakeGroup.OTHER));
        group.lead(FakeGroup.OTHER, 3, false);
        for (CompletableFuture<RespValue> answer : answers) {
            assertThat(get(answer)).isEqualTo(movedToOther("foo"));
        }
    }

    /** The last event of a replica may be its removal. */
    @Test
    void redirectsToTheLastLeaderAfterItsRemoval() throws Exception {
        FakeGroup group = groupOf("foo");
        group.lead(FakeGroup.OTHER, 3, false);
        group.lead(null, 3, false);
        CompletableFuture<RespValue> held = client.send("SET", "foo", "1");
        assertThat(get(server.client().send("PING"))).isEqualTo(RespValue.simple("PONG"));
        group.leave();
        assertThat(get(held)).isEqualTo(movedToOther("foo"));
        group.lead(null, 3, false);
        assertThat(server.call("GET", "foo")).isEqualTo(movedToOther("foo"));
    }

    @Test
    void servesHeldRequestsInOrderIfItStaysLeader() throws Exception {
        FakeGroup group = groupOf("foo");
        group.failWith(() -> new RaftException.TransferInProgress(1));
        List<CompletableFuture<RespValue>> answers =
                List.of(client.send("SET", "foo", "1"), client.send("GET", "foo"), client.send("INCR", "foo"));
        assertThat(get(server.client().send("PING"))).isEqualTo(RespValue.simple("PONG"));
        group.failWith(null);
        assertThat(get(answers.get(0))).isEqualTo(RespValue.ok());
        assertThat(get(answers.get(1))).isEqualTo(RespValue.bulk("1"));
        assertThat(get(answers.get(2))).isEqualTo(RespValue.integer(2));
    }

    @Test
    void reportsUnknownOutcomes() throws Exception {
        groupOf("foo").failWith(() -> new RaftException.OutcomeUnknown("it was deposed"));
        assertThat(server.call("SET", "foo", "1").errorMessage()).startsWith("UNKNOWN the write may have been applied");
        groupOf("foo").failWith(() -> new RaftException.NotLeader(FakeGroup.OTHER));
        assertThat(server.call("SET", "foo", "1")).isEqualTo(movedToOther("foo"));
        groupOf("foo").failWith(null);
        assertThat(server.call("SET", "foo", "1")).isEqualTo(RespValue.ok());
    }

    @Test
    void retriesARefusedRequestAndNeverRedirectsToItself() throws Exception {
        groupOf("foo").failWith(() -> new RaftException.NotLeader(FakeGroup.SELF));
        CompletableFuture<RespValue> write = client.send("SET", "foo", "1");
        CompletableFuture<RespValue> read = client.send("GET", "foo");
        assertThat(get(server.client().send("PING"))).isEqualTo(RespValue.simple("PONG"));
        groupOf("foo").failWith(null);
        assertThat(get(write)).isEqualTo(RespValue.ok());
        assertThat(get(read)).isEqualTo(RespValue.bulk("1"));
    }

    @Test
    void aReadWaitsOnlyForEarlierWritesOfItsKey() throws Exception {
        groupOf("foo").keepBack();
        CompletableFuture<RespValue> write = client.send("SET", "foo", "1");
        CompletableFuture<RespValue> read = client.send("GET", "foo");
        RespClient another = server.client();
        assertThat(get(another.send("GET", "foo"))).isEqualTo(RespValue.nil());
        CompletableFuture<RespValue> size = client.send("DBSIZE");
        CompletableFuture<RespValue> scan = client.send("SCAN", "0", "COUNT", "100");
        groupOf("foo").release();
        assertThat(get(write)).isEqualTo(RespValue.ok());
        assertThat(get(read)).isEqualTo(RespValue.bulk("1"));
        assertThat(get(size)).isEqualTo(RespValue.integer(1));
        assertThat(get(scan).asList().get(1).asList()).containsExactly(RespValue.bulk("foo"));
    }

    @Test
    void refusesWhatIsTooLong() throws Exception {
        server.close();
        server = new FakeServer(1, new Limits(10, 100));
        assertThat(server.call("GET", "12345678901").errorMessage())
                .isEqualTo("ERR key of 11 bytes is longer than the limit of 10 bytes");
        assertThat(server.call("SET", "k", "v".repeat(101)).errorMessage()).startsWith("ERR string exceeds");
        assertThat(server.call("SET", "k", "v".repeat(100))).isEqualTo(RespValue.ok());
        assertThat(server.call("GET", "k")).isEqualTo(RespValue.bulk("v".repeat(100)));
    }

    @Test
    void keepsBinaryKeysAndValues() throws Exception {
        byte[] key = {0, (byte) 0xff, '\r', '\n', (byte) 0x80};
        byte[] value = new byte[60_000];
        for (int i = 0; i < value.length; i++) {
            value[i] = (byte) i;
        }
        assertThat(get(client.send("SET".getBytes(), key, value))).isEqualTo(RespValue.ok());
        assertThat(get(client.send("GET".getBytes(), key))).isEqualTo(RespValue.bulk(value));
        assertThat(server.call("SET", "order1", "негатив")).isEqualTo(RespValue.ok());
        assertThat(server.call("GET", "order1")).isEqualTo(RespValue.bulk("негатив"));
    }

    @Test
    void scansOnlyTheShardsThatItLeads() throws Exception {
        Set<String> all = new HashSet<>();
        for (int i = 0; i < 300; i++) {
            all.add("key" + i);
            client.send("SET", "key" + i, "v");
        }
        assertThat(server.call("DBSIZE")).isEqualTo(RespValue.integer(300));
        assertThat(scan("SCAN")).isEqualTo(all);
        assertThat(scan("RKV.SCAN")).isEqualTo(all);
        server.groups.get(0).lead(FakeGroup.OTHER, 2, false);
        Set<String> rest = new HashSet<>(all);
        rest.removeIf(key -> KeySlot.shardOf(KeySlot.of(key), SHARDS) == 0);
        assertThat(scan("SCAN")).isEqualTo(rest);
        assertThat(server.call("DBSIZE")).isEqualTo(RespValue.integer(rest.size()));
    }

    @Test
    void aHostilePatternEndsAScanEarlyWithAValidCursor() throws Exception {
        for (int i = 0; i < 20; i++) {
            server.call("SET", "a".repeat(1_000) + i, "v");
        }
        Set<String> keys = new HashSet<>();
        int calls = 0;
        String pattern = "*" + "a".repeat(500) + "b";
        String cursor = "0";
        do {
            List<RespValue> page = server.call("SCAN", cursor, "COUNT", "1000", "MATCH", pattern)
                    .asList();
            page.get(1).asList().forEach(key -> keys.add(key.asText()));
            cursor = page.get(0).asText();
            calls++;
        } while (!cursor.equals("0"));
        assertThat(keys).isEmpty();
        assertThat(calls).isBetween(2, 20);
    }

    private Set<String> scan(String command) throws Exception {
        Set<String> keys = new HashSet<>();
        String cursor = "0";
        do {
            List<RespValue> page = server.call(command, cursor, "COUNT", "13").asList();
            page.get(1).asList().forEach(key -> assertThat(keys.add(key.asText()))
                    .isTrue());
            cursor = page.get(0).asText();
        } while (!cursor.equals("0"));
        return keys;
    }

    @Test
    void returnsTheStatusOfItsShards() throws Exception {
        server.call("SET", "foo", "1");
        server.groups.get(0).lead(FakeGroup.OTHER, 2, false);
        var rows = server.call("RKV.STATUS").asList();
        assertThat(rows).hasSize(SHARDS);
        assertThat(rows.get(0).asMap().get("state").asText()).isEqualTo("following");
        assertThat(rows.get(0).asMap().get("leader").asText()).isEqualTo("127.0.0.1:7002");
        assertThat(rows.get(1).asMap().get("state").asText()).isEqualTo("serving");
        assertThat(rows.get(1).asMap().get("role").asText()).isEqualTo("leader");
        server.table.setWaiting(java.util.Map.of(7, "waiting for servers: 127.0.0.1:7003"));
        assertThat(server.call("RKV.STATUS")
                        .asList()
                        .get(2)
                        .asMap()
                        .get("state")
                        .asText())
                .isEqualTo("waiting for servers: 127.0.0.1:7003");
    }

    @Test
    void showsAChangeOfLeaderAtOnce() throws Exception {
        assertThat(server.call("CLUSTER", "SLOTS").asList()).hasSize(1);
        server.groups.get(1).lead(FakeGroup.OTHER, 2, false);
        await().until(() -> server.call("CLUSTER", "SLOTS").asList().size() == 2);
        assertThat(server.call("CLUSTER", "NODES").asText())
                .contains("myself,master - 0 0 4 connected 0-8191\n")
                .contains("7002@7002 master - 0 0 4 connected 8192-16383\n");
    }

    /** redis-py stores the last role of a server, and sends SCAN and DBSIZE only to masters. */
    @Test
    void everyServerIsAMasterAndNoneIsAReplica() throws Exception {
        server.groups.get(1).lead(FakeGroup.OTHER, 2, false);
        await().until(() -> server.call("CLUSTER", "SLOTS").asList().size() == 2);
        assertThat(server.call("CLUSTER", "SLOTS").asList())
                .allSatisfy(range -> assertThat(range.asList()).hasSize(3));
        List<RespValue> shards = server.call("CLUSTER", "SHARDS").asList();
        assertThat(shards).hasSize(2).allSatisfy(shard -> {
            List<RespValue> nodes = shard.asMap().get("nodes").asList();
            assertThat(nodes).hasSize(1);
            assertThat(nodes.get(0).asMap().get("role").asText()).isEqualTo("master");
            assertThat(shard.asMap().get("slots").asList()).hasSize(2);
        });
    }

    @Test
    void clusterInfoCountsTheSlotsThatCanBeServedNow() throws Exception {
        assertThat(server.call("CLUSTER", "INFO").asText())
                .startsWith("cluster_state:ok\r\n")
                .contains("_ok:16384\r\n", "_pfail:0\r\n", "_fail:0\r\n");
        server.groups.get(0).lead(null, 2, false);
        assertThat(server.call("CLUSTER", "INFO").asText())
                .startsWith("cluster_state:fail\r\n")
                .contains("_ok:8192\r\n", "_pfail:8192\r\n", "_fail:0\r\n");
        server.table.setAlive(List.of());
        assertThat(server.call("CLUSTER", "INFO").asText())
                .startsWith("cluster_state:fail\r\n")
                .contains("_ok:8192\r\n", "_pfail:0\r\n", "_fail:8192\r\n");
    }

    @Test
    void aServerWithoutASessionIsDownUnlessItLeads() throws Exception {
        server.table.setAlive(List.of());
        assertThat(server.call("CLUSTER", "NODES").asText()).contains("7002@7002 master,fail - 0 0 4 disconnected\n");
        server.groups.get(0).lead(FakeGroup.OTHER, 2, false);
        assertThat(server.call("CLUSTER", "NODES").asText()).contains("7002@7002 master - 0 0 4 connected 0-8191\n");
    }

    @Test
    void repliesToTheCommandsThatClientsSendWhenTheyConnect() throws Exception {
        RespValue hello = server.call("HELLO", "3");
        assertThat(hello.asMap().get("mode").asText()).isEqualTo("cluster");
        assertThat(server.call("INFO").asText())
                .contains("cluster_enabled:1\r\n", "redis_mode:cluster\r\n", "loading:0\r\n", "role:master\r\n");
        assertThat(server.call("INFO", "clients").asText()).startsWith("# Clients\r\nconnected_clients:1\r\n");
        assertThat(server.call("COMMAND").asList(row -> row.asList().get(0).asText()))
                .containsExactlyInAnyOrderElementsOf(KvCommands.all().stream()
                        .map(CommandSpec::name)
                        .filter(name -> !name.equals("sentinel")) // Only at the port without cluster support.
                        .toList());
        assertThat(server.call("COMMAND", "GETKEYS", "MSET", "a", "1", "b", "2").asList())
                .containsExactly(RespValue.bulk("a"), RespValue.bulk("b"));
        assertThat(server.call("CLIENT", "SETINFO", "LIB-NAME", "test")).isEqualTo(RespValue.ok());
    }
}

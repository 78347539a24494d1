package io.raftkv.kvclient;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftkv.kvclient.KvClientConfig.Writes;
import io.raftkv.protocol.KeySlot;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import io.raftkv.testkit.Patience;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(180)
class KvClientTest {
    private FakeCluster cluster;
    private KvClient client;

    @BeforeEach
    void start() throws Exception {
        cluster = new FakeCluster(4, 2);
        client = KvClient.connect(cluster.config());
    }

    @AfterEach
    void stop() {
        client.close();
        cluster.close();
    }

    @Test
    void putsGetsAppendsDeletesAndCounts() {
        assertThat(client.get("hello")).isNull();
        client.put("hello", "world");
        assertThat(client.append("hello", "!")).isEqualTo(6);
        assertThat(client.get("hello")).isEqualTo("world!");
        assertThat(client.exists("hello")).isTrue();
        assertThat(client.delete("hello")).isTrue();
        assertThat(client.delete("hello")).isFalse();
        assertThat(client.exists("hello")).isFalse();
        assertThat(client.increment("n", 5)).isEqualTo(5);
        assertThat(client.increment("n", -7)).isEqualTo(-2);
    }

    @Test
    void keepsBytesAndEmptyValues() {
        byte[] key = {0, (byte) 0xC3};
        cluster.script = (server, command) ->
                command.get(0).equals("GET") ? (connection, reply) -> reply.bulk(new byte[] {1, 0, -1}) : null;
        assertThat(client.get(key)).containsExactly(1, 0, -1);
        cluster.script = (server, command) -> null;
        client.put("空", "");
        assertThat(client.get("空")).isEmpty();
    }

    @Test
    void sendsEachKeyToTheLeaderOfItsShard() {
        for (int i = 0; i < 50; i++) {
            client.put("key" + i, "v");
        }
        for (int i = 0; i < 50; i++) {
            int shard = KeySlot.shardOf(("key" + i).getBytes(StandardCharsets.UTF_8), 4);
            assertThat(cluster.log).contains(shard % 2 + " SET key" + i + " v");
        }
    }

    /** The coordinator still names the failed leader. */
    @Test
    void asksOthersWhoLeadsWhenALeaderIsGone() {
        client.put("k", "v");
        int leader = KeySlot.shardOf(KeySlot.of("k"), 4) % 2;
        cluster.stop(leader);
        client.put("k", "w");
        assertThat(client.get("k")).isEqualTo("w");
        assertThat(cluster.log).contains((1 - leader) + " GET k");
    }

    @Test
    void leavesAServerThatIsCutOffAndNeverReplies() {
        client.put("k", "v");
        int leader = KeySlot.shardOf(KeySlot.of("k"), 4) % 2;
        cluster.silent.add(leader);
        client.put("k", "w");
        assertThat(client.get("k")).isEqualTo("w");
        assertThat(cluster.log).contains((1 - leader) + " GET k");
    }

    /** Under load and during elections replies are late. A retry would increase the load. */
    @Test
    void waitsForAServerThatHoldsARequest() throws Exception {
        List<Reply> held = new CopyOnWriteArrayList<>();
        cluster.script = (server, command) -> (connection, reply) -> held.add(reply);
        CompletableFuture<String> late = client.async().get("k");
        await().until(() -> held.size() == 1);
        assertThatThrownBy(() -> late.get(1_500, TimeUnit.MILLISECONDS)).isInstanceOf(TimeoutException.class);
        assertThat(held).hasSize(1);
        held.get(0).bulk(new byte[] {'v'});
        assertThat(late.get(30, TimeUnit.SECONDS)).isEqualTo("v");
    }

    /** The time of the command is longer than the time-out of a request, and others use the client meanwhile. */
    @Test
    void aCommandMayWaitForItsKeyAsLongAsItSays() throws Exception {
        List<Reply> waiting = new CopyOnWriteArrayList<>();
        cluster.script =
                (server, command) -> command.get(0).equals("BLPOP") ? (connection, reply) -> waiting.add(reply) : null;
        try (KvClient hasty = KvClient.connect(cluster.config().withRequestTimeoutMs(2_000))) {
            CompletableFuture<RespValue> endless = hasty.async().command("BLPOP", "k", "0");
            CompletableFuture<RespValue> limited = hasty.async().command("BLPOP", "k", "0.25");
            hasty.put("k", "v");
            assertThatThrownBy(() -> Patience.get(limited)).hasMessageContaining("within 2250 ms");
            assertThat(endless).isNotDone();
            waiting.forEach(reply -> reply.integer(7));
            assertThat(endless.get(30, TimeUnit.SECONDS)).isEqualTo(RespValue.integer(7));
        }
    }

    /** Otherwise the server would take an element for nobody. */
    @ParameterizedTest
    @ValueSource(strings = {"cancel", "orTimeout", "completeOnTimeout"})
    void aCommandWhoseFutureHasEndedNoLongerWaits(String end) throws Exception {
        CompletableFuture<RespConnection> waiting = new CompletableFuture<>();
        cluster.script = (server, command) -> (connection, reply) -> {
            connection.pauseInput(); // As a server does while a command waits.
            connection.watchEnd();
            waiting.complete(connection);
        };
        CompletableFuture<RespValue> call = client.async().command("BLPOP", "k", "0");
        RespConnection connection = waiting.get(30, TimeUnit.SECONDS);
        assertThat(connection.peers()).contains(connection);
        switch (end) {
            case "cancel" -> call.cancel(false);
            case "orTimeout" -> call.orTimeout(1, TimeUnit.MILLISECONDS);
            default -> call.completeOnTimeout(RespValue.nil(), 1, TimeUnit.MILLISECONDS);
        }
        await().until(() -> !connection.peers().contains(connection));
    }

    @Test
    void asksAnotherServerWhenTheLeaderCannotServe() {
        for (String refusal : List.of("CLUSTERDOWN no leader", "TRYAGAIN too much waits")) {
            client.put("k", "v");
            int leader = KeySlot.shardOf(KeySlot.of("k"), 4) % 2;
            // The coordinator always names the old leader.
            cluster.script = (server, command) -> server == leader ? FakeCluster.Action.answer(refusal) : null;
            assertThat(client.get("k")).isEqualTo("v");
            cluster.script = (server, command) -> null;
        }
    }

    @Test
    void findsTheNextLeaderWithoutTheCoordinator() throws Exception {
        try (FakeCluster single = new FakeCluster(1, 3);
                KvClient other = KvClient.connect(single.config())) {
            other.put("k", "v");
            single.stopCoordinator();
            single.stop(0);
            // Server 2 leads. Server 1 still names server 0, which has failed.
            single.script =
                    (server, command) -> server == 1 ? FakeCluster.Action.answer("MOVED 1 " + single.address(0)) : null;
            other.put("k", "w");
            assertThat(single.log).contains("2 SET k w");
        }
    }

    @Test
    void findsTheShardsWhileTheCoordinatorHasNoLeader() {
        cluster.coordinatorIsStale = true;
        try (KvClient other = KvClient.connect(cluster.config())) {
            other.put("k", "v");
            assertThat(other.get("k")).isEqualTo("v");
        }
    }

    @Test
    void findsTheShardsThroughKvServers() {
        cluster.stopCoordinator();
        cluster.silent.add(0);
        cluster.leaders.replaceAll(leader -> 1);
        try (KvClient other = KvClient.connect(cluster.configOfServers())) {
            other.put("k", "v");
            assertThat(other.get("k")).isEqualTo("v");
        }
    }

    @Test
    void asksAgainWhenMovedNamesNoAddress() {
        AtomicInteger asked = new AtomicInteger();
        cluster.script =
                (server, command) -> asked.getAndIncrement() == 0 ? FakeCluster.Action.answer("MOVED 1 ?") : null;
        client.put("k", "v");
        assertThat(cluster.data).containsEntry("k", "v");
    }

    @Test
    void followsMovedAndRemembersIt() {
        int slot = KeySlot.of("k");
        int shard = KeySlot.shardOf(slot, 4);
        int old = shard % 2;
        cluster.script = (server, command) -> server == old && command.get(1).equals("k")
                ? FakeCluster.Action.answer("MOVED " + slot + " " + cluster.address(1 - old))
                : null;
        client.put("k", "1");
        client.put("k", "2");
        assertThat(client.get("k")).isEqualTo("2");
        assertThat(cluster.count(old + " SET k")).isEqualTo(1);
        assertThat(cluster.count(old + " GET k")).isZero();
    }

    @Test
    void survivesTwoServersThatPointAtEachOther() {
        AtomicInteger asked = new AtomicInteger();
        cluster.script = (server, command) -> asked.incrementAndGet() < 9
                ? FakeCluster.Action.answer("MOVED 1 " + cluster.address(1 - server))
                : null;
        client.put("k", "v");
        assertThat(cluster.data).containsEntry("k", "v");
    }

    @Test
    void waitsForALeaderAndReadsTheSlotsAgain() {
        AtomicInteger refused = new AtomicInteger();
        cluster.script = (server, command) -> refused.incrementAndGet() <= 5
                ? FakeCluster.Action.answer("CLUSTERDOWN the shard has no leader")
                : null;
        assertThat(client.append("k", "x")).isEqualTo(1);
        assertThat(cluster.count("APPEND")).isEqualTo(6);
    }

    @Test
    void goesToTheNewLeaderWhenAServerIsGone() {
        client.put("warm", "1");
        cluster.stop(0);
        for (int i = 0; i < cluster.shards; i++) {
            cluster.leaders.set(i, 1);
        }
        for (int i = 0; i < 20; i++) {
            client.put("key" + i, "v");
        }
        assertThat(cluster.data).hasSize(21);
    }

    @Test
    void doesNotRepeatAWriteThatMayHaveHappenedWithoutASession() {
        cluster.script =
                (server, command) -> command.get(0).equals("APPEND") ? FakeCluster.Action.DROP_CONNECTION : null;
        try (KvClient careful = KvClient.connect(cluster.config().withWrites(Writes.AT_MOST_ONCE))) {
            assertThatThrownBy(() -> careful.append("k", "x"))
                    .asInstanceOf(InstanceOfAssertFactories.throwable(KvException.class))
                    .satisfies(e -> {
                        assertThat(e.mayHaveHappened()).isTrue();
                        assertThat(e.code()).isEqualTo(KvException.CONNECTION_LOST);
                    });
        }
        assertThat(cluster.count("RKV.SESSION")).isZero();
        assertThat(cluster.count("APPEND")).isEqualTo(1);
    }

    @Test
    void repeatsSuchAWriteIfItIsAllowed() {
        AtomicInteger dropped = new AtomicInteger();
        cluster.script = (server, command) -> command.get(0).equals("APPEND") && dropped.incrementAndGet() == 1
                ? FakeCluster.Action.DROP_CONNECTION
                : null;
        try (KvClient retrying = KvClient.connect(cluster.config().withWrites(Writes.AT_LEAST_ONCE))) {
            assertThat(retrying.append("k", "x")).isEqualTo(1);
        }
        assertThat(cluster.count("APPEND")).isEqualTo(2);
    }

    /** A repeated SET could overwrite the newer value of another client. */
    @Test
    void repeatsReadsButNotEvenAPlainSetOfUnknownOutcomeWithoutASession() {
        AtomicInteger asked = new AtomicInteger();
        cluster.script =
                (server, command) -> asked.incrementAndGet() % 2 == 1 ? FakeCluster.Action.DROP_CONNECTION : null;
        try (KvClient careful = KvClient.connect(cluster.config().withWrites(Writes.AT_MOST_ONCE))) {
            assertThat(careful.get("k")).isNull();
            for (String command : List.of("SET k w", "MSET k w")) {
                asked.set(0);
                assertThatThrownBy(() -> careful.command(command.split(" ")))
                        .isInstanceOf(KvException.class)
                        .hasMessageEndingWith("; the write may still take effect");
                assertThat(cluster.count(command)).isEqualTo(1);
            }
        }
    }

    @Test
    void endsAtTheDeadlineAndTellsWhetherItMayHaveHappened() {
        try (KvClient hasty = cluster.hastyClient()) {
            cluster.script = (server, command) -> FakeCluster.Action.NEVER_ANSWER;
            await().untilAsserted(() -> assertThatThrownBy(() -> hasty.append("k", "x"))
                    .asInstanceOf(InstanceOfAssertFactories.throwable(KvException.class))
                    .satisfies(e -> assertThat(e.mayHaveHappened()).isTrue())
                    .hasMessageContaining("500 ms"));
            assertThatThrownBy(() -> hasty.get("k"))
                    .asInstanceOf(InstanceOfAssertFactories.throwable(KvException.class))
                    .satisfies(e -> assertThat(e.mayHaveHappened()).isFalse());
        }
    }

    @Test
    void tellsAtTheDeadlineThatAWriteWasAlwaysRefused() {
        cluster.script = (server, command) -> FakeCluster.Action.answer("BUSY try later");
        try (KvClient hasty = cluster.hastyClient()) {
            await().untilAsserted(() -> assertThatThrownBy(() -> hasty.append("k", "x"))
                    .asInstanceOf(InstanceOfAssertFactories.throwable(KvException.class))
                    .satisfies(e -> assertThat(e.mayHaveHappened()).isFalse())
                    .hasMessageContaining("BUSY try later")
                    .hasMessageEndingWith("; the write was not executed"));
        }
    }

    @Test
    void throwsRefusalsOfTypedCallsAndReturnsThoseOfCommands() {
        cluster.script = (server, command) -> FakeCluster.Action.answer("WRONGTYPE not a string");
        assertThatThrownBy(() -> client.get("k")).hasMessage("WRONGTYPE not a string");
        assertThat(client.command("GET", "k")).isEqualTo(RespValue.error("WRONGTYPE not a string"));
    }

    @Test
    void sendsCommandsWithoutAKeyAnywhere() {
        assertThat(client.command("PING")).isEqualTo(RespValue.simple("PONG"));
    }

    @Test
    void scansAllShardsOnceAndSkipsThoseThatNeverHadALeader() {
        for (int i = 0; i < 200; i++) {
            client.put("key" + i, "v");
        }
        List<String> keys = new ArrayList<>();
        client.scan("*").forEachRemaining(keys::add);
        assertThat(keys).hasSize(200).doesNotHaveDuplicates();
        cluster.leaders.set(3, -1);
        try (KvClient other = KvClient.connect(cluster.config())) {
            cluster.data.keySet().removeIf(key -> KeySlot.shardOf(KeySlot.of(key), 4) == 3);
            List<String> rest = new ArrayList<>();
            other.scan("*").forEachRemaining(rest::add);
            assertThat(rest).containsExactlyInAnyOrderElementsOf(cluster.data.keySet());
        }
    }

    @Test
    void pipelinesAndKeepsTheOrderPerKey() throws Exception {
        List<CompletableFuture<Long>> lengths = new ArrayList<>();
        for (int i = 0; i < 500; i++) {
            lengths.add(client.async().append("k", "x"));
        }
        for (int i = 0; i < 500; i++) {
            assertThat(Patience.get(lengths.get(i))).isEqualTo(i + 1);
        }
    }

    @Test
    void refusesMoreThanItsBoundInFlight() {
        cluster.script = (server, command) -> FakeCluster.Action.NEVER_ANSWER;
        try (KvClient small = KvClient.connect(cluster.config().withMaxInFlight(2))) {
            CompletableFuture<String> first = small.async().get("a");
            small.async().get("b");
            CompletableFuture<String> third = small.async().get("c");
            assertThatThrownBy(third::join)
                    .hasRootCauseInstanceOf(KvException.class)
                    .hasMessageContaining("maxInFlight");
            assertThat(first).isNotDone();
        }
    }

    @Test
    void completesAllOpenCallsWhenClosed() {
        cluster.script = (server, command) -> FakeCluster.Action.NEVER_ANSWER;
        CompletableFuture<String> read = client.async().get("k");
        CompletableFuture<Long> write = client.async().append("k", "v");
        client.close();
        assertThatThrownBy(read::join).hasRootCauseMessage("the client was closed");
        assertThatThrownBy(write::join).hasRootCauseInstanceOf(KvException.class);
        assertThatThrownBy(() -> client.get("k")).hasMessageContaining("closed");
    }

    @Test
    void aClosedClientEndsItsScansAndClosesAgainAtOnce() {
        Iterator<String> keys = client.scan("*");
        client.close();
        assertThatThrownBy(keys::hasNext).isInstanceOf(KvException.class).hasMessageContaining("the client was closed");
        long start = System.nanoTime();
        for (int i = 0; i < 100; i++) {
            client.close();
        }
        assertThat(TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - start))
                .as("half a second each, if it waited for the sessions again")
                .isLessThan(30);
    }

    /** Each write that ends frees a number for the next one. Recursion there would overflow the stack. */
    @Test
    void endsThousandsOfWaitingWritesWhenClosed() {
        cluster.script = (server, command) -> FakeCluster.Action.NEVER_ANSWER;
        List<CompletableFuture<Long>> writes = new ArrayList<>();
        for (int i = 0; i < 4_000; i++) {
            writes.add(client.async().append("k", "v"));
        }
        client.close();
        assertThat(writes)
                .allSatisfy(write -> assertThatThrownBy(write::join).hasRootCauseInstanceOf(KvException.class));
    }

    @Test
    void runsCallbacksOutsideTheLoopSoThatTheyMayCallAgain() throws Exception {
        client.put("k", "v");
        CompletableFuture<String> nested = client.async()
                .get("k")
                .thenApply(value ->
                        value + client.get("k") + Thread.currentThread().getName());
        // If the reply arrives before thenApply, the calling thread runs the function.
        assertThat(Patience.get(nested))
                .matches("vv(raftkv-kvclient-callback-.*|"
                        + Thread.currentThread().getName() + ")");
    }

    @Test
    void tellsSoonThatNoAddressCanBeReached() {
        String noHost = "x".repeat(64); // Longer than a name may be, so no slow name service is asked.
        assertThatThrownBy(() -> KvClient.connect(KvClientConfig.of("127.0.0.1:1," + noHost + ":1")))
                .asInstanceOf(InstanceOfAssertFactories.throwable(KvException.class))
                .satisfies(e -> assertThat(e.code()).isEqualTo(KvException.UNREACHABLE))
                .hasMessageContaining("127.0.0.1:1 refused the connection")
                .hasMessageContaining("unknown host " + noHost)
                .hasMessageEndingWith("Is it running?");
    }

    @Test
    void tellsAtTheDeadlineWhichCoordinatorDoesNotReply() {
        cluster.coordinatorScript = (server, command) -> FakeCluster.Action.answer("NOLEADER no majority");
        await().untilAsserted(() -> assertThatThrownBy(
                        () -> KvClient.connect(cluster.config().withRequestTimeoutMs(500)))
                .isInstanceOf(KvException.class)
                .hasMessageContaining("127.0.0.1:")
                .hasMessageContaining("NOLEADER no majority")
                .hasMessageContaining("500 ms"));
    }

    /** Without the coordinator it is unknown whether the shard is empty. */
    @Test
    void aScanFailsRatherThanLeaveOutAShardWhoseLeaderIsUnknown() {
        cluster.leaders.set(3, -1);
        cluster.script = (server, command) -> command.get(0).equals("RKV.SCAN")
                        && KeySlot.shardOf((int) (Long.parseLong(command.get(1)) >>> 48), 4) == 3
                ? FakeCluster.Action.answer("CLUSTERDOWN shard 3 has no leader")
                : null;
        try (KvClient other = cluster.hastyClient()) {
            String key = Stream.iterate(0, i -> i + 1)
                    .map(i -> "key" + i)
                    .filter(name -> KeySlot.shardOf(KeySlot.of(name), 4) == 3)
                    .findFirst()
                    .orElseThrow();
            cluster.data.put(key, "v");
            cluster.stopCoordinator();
            await().untilAsserted(() -> assertThatThrownBy(() -> other.scan("*").forEachRemaining(found -> {}))
                    .isInstanceOf(KvException.class)
                    .hasMessageContaining("shard 3 has no leader"));
        }
    }

    @Test
    void refusesWhatWouldCoverOnlyOneServer() {
        for (String line : List.of("DBSIZE", "KEYS *", "SCAN 0", "RANDOMKEY", "PUBSUB NUMSUB news")) {
            assertThatThrownBy(() -> client.command(line.split(" ")))
                    .hasMessageContaining(line.startsWith("PUBSUB") ? "plain port" : "KvClient.scan");
            assertThat(client.async().command(line.split(" "))).isCompletedExceptionally();
        }
        assertThat(cluster.log).isEmpty();
    }
}

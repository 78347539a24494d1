package io.raftkv.kvclient;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import io.raftkv.kvclient.FakeCluster.Action;
import io.raftkv.protocol.Feature;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import io.raftkv.testkit.Patience;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Commands across hash slots and transactions, against servers that delay, refuse and fail. Server 0 leads the only shard. */
@Timeout(180)
class AcrossSlotsTest {
    private static final Action EXECUTED = (connection, reply) -> reply.send(RespValue.array(RespValue.ok()));

    private final CompletableFuture<Void> released = new CompletableFuture<>();
    private final Action held = (connection, reply) -> released.thenRun(() -> reply.send(RespValue.ok()));
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private FakeCluster cluster;
    private KvClient client;

    @BeforeEach
    void start() throws Exception {
        cluster = new FakeCluster(1, 2);
        cluster.level = Feature.ONE_KEYSPACE.level();
        cluster.script = (server, command) -> usual(command);
        client = KvClient.connect(cluster.config());
    }

    @AfterEach
    void stop() {
        released.complete(null);
        client.close();
        cluster.close();
        threads.shutdownNow();
    }

    private Action usual(List<String> command) {
        return command.contains("held") ? held : command.get(0).equals("EXEC") ? EXECUTED : null;
    }

    /** Replaces the reaction to the next command with this name. */
    private void once(String name, Action action) {
        AtomicBoolean isDue = new AtomicBoolean(true);
        cluster.script =
                (server, command) -> command.get(0).equals(name) && isDue.getAndSet(false) ? action : usual(command);
    }

    private <T> CompletableFuture<T> inThread(Supplier<T> call) {
        return CompletableFuture.supplyAsync(call, threads);
    }

    private static void assertFails(Runnable call, String code, boolean mayHaveHappened) {
        KvException failure = catchThrowableOfType(KvException.class, call::run);
        assertThat(failure.code()).as(failure.getMessage()).isEqualTo(code);
        assertThat(failure.mayHaveHappened()).isEqualTo(mayHaveHappened);
    }

    private static void copyAToB(KvTransaction tx) {
        tx.queue("SET", "b", String.valueOf(tx.get("a")));
    }

    @Test
    void onlyKeysOfSeveralSlotsTakeAConnectionOfTheirOwn() {
        client.putAll(Map.of("{a}1", "1", "{a}2", "1"));
        assertThat(cluster.sessions).hasSize(1);
        cluster.log.clear();

        assertThat(client.getAll("{a}1", "b")).containsExactly("1", null);
        assertThat(client.getAll("b", "c")).containsExactly(null, null);
        assertThat(client.getAll(new String[0])).isEmpty();
        assertThat(cluster.log).containsExactly("0 RKV.ACROSS", "0 MGET {a}1 b", "0 MGET b c");
    }

    @Test
    void anOlderClusterGetsNoNewCommandUntilItsUpgrade() {
        cluster.level = Feature.ONE_KEYSPACE.level() - 1;
        try (KvClient early = KvClient.connect(cluster.config())) {
            early.command("MGET", "a", "b");
            assertFails(() -> early.transaction(AcrossSlotsTest::copyAToB), KvException.REFUSED, false);
            assertThat(cluster.log).containsExactly("0 MGET a b");

            cluster.level++;
            await().until(() -> early.getAll("a", "b").size() == 2 && cluster.count("RKV.ACROSS") == 1);
        }
    }

    @Test
    void aFlushOfUnknownOutcomeIsRepeatedOnlyIfThatIsAllowed() {
        once("FLUSHALL", Action.DROP_CONNECTION);
        assertFails(() -> client.command("FLUSHALL"), KvException.CONNECTION_LOST, true);
        once("FLUSHALL", Action.DROP_CONNECTION);
        try (KvClient repeating = KvClient.connect(cluster.config().withWrites(KvClientConfig.Writes.AT_LEAST_ONCE))) {
            repeating.command("FLUSHALL");
        }
        assertThat(cluster.count("FLUSHALL")).isEqualTo(3);
    }

    @Test
    void callsKeepTheirOrderBetweenBothWays() throws Exception {
        KvAsync async = client.async();
        async.put("a", "held");
        async.command("MSET", "a", "1", "b", "1");
        async.put("b", "2");
        async.command("MSET", "b", "3", "c", "3");
        CompletableFuture<String> last = async.get("c");
        assertThat(client.getAll("x", "y")).hasSize(2);
        await().until(() -> cluster.count("held") == 1);
        assertThat(cluster.count("SET")).isEqualTo(1);

        released.complete(null);
        assertThat(Patience.get(last)).isEqualTo("3");
        assertThat(cluster.log)
                .filteredOn(line -> line.contains("SET"))
                .containsExactly("0 SET a held", "0 MSET a 1 b 1", "0 SET b 2", "0 MSET b 3 c 3");
    }

    /** With a place in each hash slot, these calls would take gigabytes. */
    @Test
    void manyCallsOnAllKeysWaitInTheirOrder() throws Exception {
        try (KvClient wide = KvClient.connect(cluster.config().withMaxInFlight(5_000))) {
            KvAsync async = wide.async();
            // It has a connection of its own, so the reply to ECHO is not behind it.
            async.command("MSET", "a", "held", "c", "1");
            await().until(() -> cluster.count("held") == 1);
            for (int i = 0; i < 4_000; i++) {
                async.command("RANDOMKEY");
            }
            CompletableFuture<?> last = async.put("b", "1");
            wide.command("ECHO", "passes");
            assertThat(cluster.count("RANDOMKEY")).isZero();

            released.complete(null);
            Patience.get(last);
            assertThat(cluster.count("RANDOMKEY")).isEqualTo(4_000);
            assertThat(cluster.log).last().isEqualTo("0 SET b 1");
        }
    }

    @Test
    void aUserWithoutTheRightToSpanSlotsGetsWhatOneServerCanDo() {
        cluster.script = (server, command) -> (connection, reply) ->
                reply.send(command.contains("RKV.ACROSS") ? RespValue.error("NOPERM rkv.across") : RespValue.ok());

        assertThat(client.command("FLUSHDB")).isEqualTo(RespValue.ok());
        assertThat(client.command("DBSIZE").errorMessage()).startsWith("NOPERM");
    }

    @Test
    void aBlockingCallDelaysNoCallOfAnotherThread() {
        inThread(() -> client.command("MSET", "a", "held", "b", "1"));
        await().until(() -> cluster.count("held") == 1);
        client.put("a", "2");
        assertThat(client.getAll("a", "b")).containsExactly("2", null);
    }

    @Test
    void furtherCallsWaitForAConnection() throws Exception {
        Set<RespConnection> used = ConcurrentHashMap.newKeySet();
        cluster.script = (server, command) -> !command.contains("held")
                ? null
                : (connection, reply) -> {
                    used.add(connection);
                    held.run(connection, reply);
                };
        List<CompletableFuture<Void>> calls = new ArrayList<>();
        for (int i = 0; i < 3 * KvDispatcher.ACROSS_CONNECTIONS; i++) {
            calls.add(client.async().putAll(Map.of("a" + i, "held", "b" + i, "held")));
        }
        await().until(() -> used.size() >= KvDispatcher.ACROSS_CONNECTIONS);
        assertThat(client.get("c")).isNull();

        released.complete(null);
        Patience.get(CompletableFuture.allOf(calls.toArray(new CompletableFuture<?>[0])));
        assertThat(used).hasSize(KvDispatcher.ACROSS_CONNECTIONS);
    }

    @ParameterizedTest
    @EnumSource
    void aWriteOfUnknownOutcomeIsNotRepeated(KvClientConfig.Writes writes) {
        try (KvClient other = KvClient.connect(cluster.config().withWrites(writes))) {
            Runnable write = () -> other.putAll(Map.of("a", "1", "b", "1"));
            once("MSET", Action.DROP_CONNECTION);
            assertFails(write, KvException.CONNECTION_LOST, true);
            once("MSET", Action.answer("UNKNOWN the write may have been applied"));
            assertFails(write, "UNKNOWN", true);
            once("MSET", Action.answer("REPLYDROPPED the write was executed once"));
            assertFails(write, KvException.REPLY_DROPPED, true);
            assertThat(cluster.count("MSET")).isEqualTo(3);

            once("EXEC", Action.DROP_CONNECTION);
            assertFails(() -> other.transaction(AcrossSlotsTest::copyAToB), KvException.CONNECTION_LOST, true);
            assertThat(cluster.count("EXEC")).isEqualTo(1);
        }
    }

    @Test
    void readsAndWritesWithoutEffectGoToAnotherServer() {
        once("RKV.ACROSS", Action.DROP_CONNECTION);
        client.command("MSET", "a", "1", "b", "1");
        once("MSET", Action.answer("TRYAGAIN the command was not executed"));
        client.command("MSET", "a", "2", "b", "2");
        once("MGET", Action.DROP_CONNECTION);
        assertThat(client.getAll("a", "b")).containsExactly("2", "2");
        assertThat(cluster.log)
                .filteredOn(line -> !line.contains("RKV.ACROSS"))
                .containsExactly("1 MSET a 1 b 1", "0 MSET a 2 b 2", "1 MSET a 2 b 2", "0 MGET a b", "1 MGET a b");
    }

    @Test
    @Tag("full")
    void aReadLeavesAServerThatIsCutOff() {
        client.getAll("a", "b");
        cluster.silent.add(0);
        assertThat(client.getAll("a", "b")).hasSize(2);
        assertThat(cluster.log).endsWith("1 MGET a b");
    }

    @Test
    void aCallThatTimesOutFreesItsSlots() {
        try (KvClient hasty = cluster.hastyClient()) {
            assertThat(hasty.async().putAll(Map.of("a", "held", "b", "1"))).failsWithin(Patience.LIMIT);
            await().ignoreExceptions().until(() -> hasty.get("b") == null);
        }
    }

    @Test
    void closeEndsCallsThatWereSentAndCallsThatWait() {
        CompletableFuture<Void> sent = client.async().putAll(Map.of("a", "held", "b", "1"));
        CompletableFuture<Void> waiting = client.async().putAll(Map.of("b", "2", "c", "2"));
        await().until(() -> cluster.count("held") == 1);
        assertFails(
                () -> client.transaction(tx -> {
                    tx.get("x");
                    client.close();
                }),
                KvException.CLOSED,
                false);
        assertFails(() -> KvClient.await(sent), KvException.CLOSED, true);
        assertFails(() -> KvClient.await(waiting), KvException.CLOSED, false);
    }

    @Test
    void noCommandFollowsARefusedMulti() {
        once("MULTI", Action.answer("NOPERM no right to MULTI"));
        assertFails(() -> client.transaction(AcrossSlotsTest::copyAToB), "NOPERM", false);
        assertThat(cluster.count("SET")).isZero();
    }

    @Test
    void aReadWithoutItsWatchFails() {
        once("WATCH", Action.answer("NOPERM no right to WATCH"));
        assertFails(() -> client.transaction(AcrossSlotsTest::copyAToB), "NOPERM", false);
    }

    @Test
    void aTransactionRunsAgainIfItHasLostAWatch() {
        AtomicInteger runs = new AtomicInteger();
        client.transaction(tx -> {
            tx.get("a");
            if (runs.incrementAndGet() == 1) {
                once("GET", Action.DROP_CONNECTION);
            }
            tx.get("c");
            tx.queue("SET", "b", "run" + runs);
        });
        assertThat(cluster.log).filteredOn(line -> line.contains("SET")).containsExactly("0 SET b run2");
    }

    @Test
    void conflictsEndAtTheDeadline() {
        cluster.script = (server, command) -> command.get(0).equals("EXEC") ? (connection, reply) -> reply.nil() : null;
        try (KvClient hasty = cluster.hastyClient()) {
            await().untilAsserted(() ->
                    assertFails(() -> hasty.transaction(AcrossSlotsTest::copyAToB), KvException.CONFLICT, false));
        }
    }

    @Test
    void bodiesThatNeverEndDelayNoCommandAndLoseTheirConnections() {
        AtomicInteger blocked = new AtomicInteger();
        try (KvClient hasty = cluster.hastyClient()) {
            for (int i = 0; i < KvDispatcher.ACROSS_CONNECTIONS; i++) {
                inThread(() -> hasty.transaction(tx -> {
                    await().dontCatchUncaughtExceptions()
                            .pollInSameThread()
                            .ignoreExceptions()
                            .until(() -> tx.get("a") == null);
                    blocked.incrementAndGet();
                    released.join();
                }));
            }
            await().until(() -> blocked.get() == KvDispatcher.ACROSS_CONNECTIONS);
            await().ignoreExceptions().until(() -> hasty.getAll("a", "b").size() == 2);
            await().ignoreExceptions()
                    .until(() -> hasty.transaction(AcrossSlotsTest::copyAToB).size() == 1);
        }
    }

    @Test
    void aTransactionRefusesMisuse() {
        List<KvTransaction> escaped = new ArrayList<>();
        assertFails(
                () -> client.transaction(tx -> {
                    escaped.add(tx);
                    tx.queue("SET", "a", "1");
                    for (String command : List.of("SET a 1", "PING", "XREAD BLOCK 0 STREAMS a $", "WATCH a")) {
                        assertFails(() -> tx.read(command.split(" ")), KvException.REFUSED, false);
                    }
                    assertFails(() -> tx.queue("RENAME", "a", "b"), "CROSSSLOT", false);
                    assertFails(() -> tx.queue("EXEC"), "ERR", false);
                    assertThatThrownBy(inThread(() -> tx.get("a"))::join)
                            .hasCauseInstanceOf(IllegalStateException.class);
                }),
                "CROSSSLOT",
                false);
        assertThatThrownBy(() -> escaped.get(0).queue("SET", "a", "1")).isInstanceOf(IllegalStateException.class);
        assertThat(cluster.log).isEmpty();
    }
}

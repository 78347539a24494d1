package io.raftkv.callback;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.callback.FakeCluster.Fate;
import io.raftkv.config.HostPort;
import io.raftkv.net.SocketIo;
import io.raftkv.protocol.ClusterInfo;
import io.raftkv.protocol.CoordinatorCommands;
import io.raftkv.protocol.CoordinatorNodes;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.protocol.Fence;
import io.raftkv.protocol.Genesis;
import io.raftkv.protocol.Member;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.RespValue;
import io.raftkv.testkit.Patience;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(180)
class CoordinatorClientTest {
    private FakeCluster cluster;
    private CoordinatorClient client;

    @BeforeEach
    void open() throws Exception {
        cluster = new FakeCluster(3);
        client = CoordinatorClient.open(cluster.config());
    }

    @AfterEach
    void close() {
        client.close();
        cluster.close();
    }

    private CoordinatorException failure(Runnable request) {
        CoordinatorException e = catchThrowableOfType(CoordinatorException.class, request::run);
        assertThat(e).isNotNull();
        return e;
    }

    @Test
    void setsAndReadsSlots() {
        client.setSlot("s", 3, "a:1:3", false);
        assertThat(client.slots("s")).containsExactly(null, null, null, "a:1:3");
        client.setSlot("s", 0, "键 | ; :", true);
        client.setSlot("s", 1, "x", new Fence(2, 7));
        assertThat(client.slots("s")).containsExactly("键 | ; :", "x", null, "a:1:3");
        assertThat(cluster.log())
                .anyMatch(command -> command.endsWith(" SETSLOT s 0 键 | ; : FORCE"))
                .anyMatch(command -> command.endsWith(" SETSLOT s 1 x FENCE 2 7"))
                .contains("SLOTS s");
    }

    @Test
    void aCommandThatChangesTheConnectionIsNotSent() {
        client.setSlot("s", 0, "a", false);
        assertThatExceptionOfType(CompletionException.class)
                .isThrownBy(client.call("CLIENT", "REPLY", "SKIP")::join)
                .withCauseInstanceOf(CoordinatorException.class)
                .withMessageContaining("CLIENT REPLY was not sent");
        assertThat(client.slots("s")).containsExactly("a");
    }

    @Test
    void callbacksMayWaitForOtherFutures() throws Exception {
        client.setSlot("s", 0, "a", false);
        List<CompletableFuture<RespValue>> nested = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
            nested.add(client.call("SLOTS", "s")
                    .thenApply(first -> client.call("SLOTS", "s").join()));
        }
        for (CompletableFuture<RespValue> second : nested) {
            assertThat(Patience.get(second).asList()).containsExactly(RespValue.bulk("a"));
        }
    }

    @Test
    void understandsEveryAnswer() {
        assertThat(client.join(new TreeMap<>(Map.of(1, List.of(":1", ":2"), 2, List.of(":3")))))
                .isEqualTo(5);
        assertThat(client.leave(List.of(1, 2))).isEqualTo(3);
        assertThat(client.move(0, 2)).isEqualTo(3);
        assertThat(client.query().format()).isEqualTo("{1 [1 1] map[1:[:8088]]}");
        assertThat(client.query(1)).isEqualTo(client.query());
        assertThat(client.members("s")).containsExactly(new Member(101, 2, "a:1", true, 5));
        Genesis genesis = new Genesis(3, 1, List.of(new Genesis.Voter(-1, 7, ":8088")), 600);
        assertThat(client.genesis()).containsExactly(genesis);
        assertThat(client.genesis(3)).contains(genesis);
        assertThat(client.genesis(9)).isEmpty();
        assertThat(client.activate(3)).isEqualTo(genesis);
        client.bind(HostPort.parse(":8088"), -1);
        assertThat(client.level()).isEqualTo(1);
        assertThat(client.levels().older()).containsExactly("127.0.0.1:8088");
        assertThat(client.finishUpgrade()).isEqualTo(2);
        assertThat(client.addNode("a:2")).isEqualTo(2);
        assertThat(client.removeNode("ff")).isEqualTo(2);
        assertThat(client.replaceNode("a:2", "a:3")).isEqualTo(3);
        assertThat(client.nodes())
                .isEqualTo(new CoordinatorNodes(
                        2, null, 4, 9, 10, List.of(new CoordinatorNodes.Row(-1, "a:1", "leader", 10L))));
        assertThat(client.servers()).isEqualTo(Map.of("127.0.0.1:8088", -1L));
        assertThat(client.info())
                .isEqualTo(new ClusterInfo(
                        "c1",
                        "test",
                        16,
                        "lease",
                        "together",
                        null,
                        4,
                        9,
                        List.of(new ClusterInfo.CoordinatorNode(10, "127.0.0.1:50000", "follower")),
                        ""));
        assertThat(cluster.log())
                .anyMatch(command -> command.endsWith(" JOIN 1 :1,:2 2 :3"))
                .anyMatch(command -> command.startsWith("REQ ") && command.endsWith(" COORD.REPLACE a:2 a:3"))
                .anyMatch(command ->
                        command.endsWith(" SERVER.BIND 127.0.0.1:8088 ffffffffffffffff " + FeatureLevel.own()))
                .contains("QUERY", "QUERY 1", "GENESIS", "GENESIS 3");
    }

    @Test
    void anAnswerOfAnotherFormIsAnErrorThatShowsIt() {
        cluster.replace(command -> command.equals("MEMBERS") ? RespValue.array(RespValue.integer(1)) : null);
        assertThat(failure(() -> client.members("s")))
                .hasMessageStartingWith("ERR the coordinator sent an unexpected reply: ")
                .hasMessageContaining("1");
    }

    @Test
    void aRefusalIsNotTriedAgain() {
        cluster.refuse(command -> command.equals("ACTIVATE") ? "NOTREADY 127.0.0.1:8089 is not known yet" : null);
        CoordinatorException e = failure(() -> client.activate(0));
        assertThat(e).hasMessage("NOTREADY 127.0.0.1:8089 is not known yet");
        assertThat(e.is(CoordinatorException.NOT_READY)).isTrue();
        assertThat(e.mayHaveHappened()).isFalse();
        assertThat(cluster.log()).hasSize(1);
    }

    @Test
    void aWriteWhoseReplyIsLostIsCarriedOutOnce() {
        cluster.script(FakeCluster.first("JOIN", Fate.LOSE_REPLY, Fate.LOSE_REPLY, Fate.LOSE_REQUEST));
        assertThat(client.join(new TreeMap<>(Map.of(1, List.of(":1"))))).isEqualTo(3);
        assertThat(cluster.executions("JOIN")).isEqualTo(1);
        assertThat(cluster.log()).hasSize(4);
        assertThat(cluster.log().stream().distinct())
                .as("the same number each time")
                .hasSize(1);
    }

    /** Without a number, a write whose reply is lost would be executed twice. */
    @Test
    void everyCommandThatWritesIsNumbered() {
        cluster.refuse(command -> "ERR refused");
        for (CommandSpec row : CoordinatorCommands.all()) {
            String name = row.name().toUpperCase(Locale.ROOT);
            if (name.equals("REQ")) {
                continue; // Gives a number to another command.
            }
            assertThat(client.call(name)).failsWithin(Patience.LIMIT);
            if (name.equals("COORD.WATCH")) {
                continue; // Sent with each connection, and not in the log.
            }
            assertThat(cluster.log())
                    .last()
                    .asString()
                    .matches((CoordinatorCommands.isWrite(name) ? "REQ .* " : "") + name);
        }
        assertThat(CoordinatorCommands.isWrite("server.replace")).isTrue();
        assertThat(CoordinatorCommands.isWrite("PLACED")).isTrue();
        assertThat(CoordinatorCommands.isWrite("slots")).isFalse();
    }

    /** Otherwise the coordinator would drop the result of a write that is still repeated. */
    @Test
    void laterWritesDoNotAcknowledgeOneThatIsStillRepeated() throws Exception {
        AtomicBoolean isBusy = new AtomicBoolean(true);
        cluster.refuse(command -> command.equals("JOIN") && isBusy.get() ? "BUSY a table is full" : null);
        CompletableFuture<RespValue> join = client.call("JOIN", "1", ":1");
        for (int i = 0; i < 5; i++) {
            client.move(0, 1);
        }
        isBusy.set(false);
        join.get();
        client.move(0, 1);
        String first = cluster.log().get(0).split(" ")[2];
        assertThat(cluster.log())
                .filteredOn(command -> command.contains(" SHARD.MOVE "))
                .extracting(command -> command.split(" ")[3].equals(first))
                .containsExactly(true, true, true, true, true, false);
    }

    @Test
    void writesHaveNumbersThatDiffer() {
        client.setSlot("s", 0, "a", false);
        client.setSlot("s", 0, "a", false);
        assertThat(cluster.executions("SETSLOT")).isEqualTo(2);
    }

    @Test
    void goesToAnotherNodeWhenOneIsGone() throws Exception {
        for (int down = 0; down < 3; down++) {
            cluster.stop(down);
            client.setSlot("s", 0, "without " + down, false);
            cluster.restart(down);
        }
        assertThat(client.slots("s")).containsExactly("without 2");
    }

    @Test
    void leavesANodeThatHasNoLeader() {
        List<String> left = new ArrayList<>(List.of("NOLEADER no majority (1 of 3)", "TIMEOUT the outcome is unknown"));
        cluster.refuse(command -> left.isEmpty() ? null : left.remove(0));
        client.setSlot("s", 0, "a", false);
        assertThat(cluster.executions("SETSLOT")).isEqualTo(1);
        assertThat(cluster.log()).hasSize(3);
    }

    @Test
    void leavesANodeThatReportsNoLeaderAfterTheDeadline() {
        assertThat(client.slots("s")).isEmpty();
        cluster.script(command -> Fate.HOLD_REPLY);
        cluster.refuse(command -> "NOLEADER no majority (1 of 3)");
        failure(() -> client.withRequestTimeoutMs(100).slots("s"));

        await().until(cluster::releaseReply);

        await().until(() -> cluster.connections() == 0);
    }

    @Test
    void waitsWhileTheNodeIsBusy() {
        List<String> left = new ArrayList<>(List.of("BUSY later", "BUSY later"));
        cluster.refuse(command -> left.isEmpty() ? null : left.remove(0));
        assertThat(client.slots("s")).isEmpty();
        assertThat(cluster.log()).containsExactly("SLOTS s", "SLOTS s", "SLOTS s");
    }

    @Test
    void leavesANodeThatDoesNotAnswer() {
        client.close();
        // An attempt ends after 600 ms.
        client = CoordinatorClient.open(cluster.config().withRequestTimeoutMs(1_000));
        cluster.script(FakeCluster.first("SLOTS", Fate.IGNORE));
        assertThat(client.withRequestTimeoutMs(60_000).slots("s")).isEmpty();
        assertThat(cluster.log()).hasSizeGreaterThan(1);
    }

    @Test
    void leavesANodeThatDoesNotAnswerRequestsWithShortDeadlines() {
        client.close();
        client = CoordinatorClient.open(cluster.config().withRequestTimeoutMs(1_000));
        // Replies keep their order, so this connection stays silent.
        cluster.script(FakeCluster.first("SLOTS", Fate.HOLD_REPLY));
        CoordinatorClient hasty = client.withRequestTimeoutMs(100);
        await().ignoreExceptionsInstanceOf(CoordinatorException.class)
                .until(() -> hasty.slots("s").isEmpty());
    }

    @Test
    void theDeadlineHoldsOverAllRetries() {
        cluster.refuse(command -> "NOLEADER no majority (1 of 3)");
        CoordinatorClient hasty = client.withRequestTimeoutMs(500);
        // At some deadlines, an attempt has no reply yet.
        await().untilAsserted(() -> {
            long before = System.nanoTime();
            CoordinatorException e = failure(() -> hasty.setSlot("s", 0, "a", false));
            assertThat(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - before))
                    .isGreaterThanOrEqualTo(500);
            assertThat(e.code()).isEqualTo("NOLEADER");
            assertThat(e.mayHaveHappened()).isFalse();
            assertThat(e).hasMessageContaining("within 500 ms").hasMessageContaining("no majority (1 of 3)");
        });
    }

    @Test
    void saysThatAWriteMayHaveHappened() {
        assertThat(client.slots("s")).isEmpty(); // Now there is a connection, so each request is sent at least once.
        cluster.script(command -> Fate.LOSE_REPLY);
        CoordinatorClient hasty = client.withRequestTimeoutMs(500);
        CoordinatorException write = failure(() -> hasty.setSlot("s", 0, "a", false));
        assertThat(write.code()).isEqualTo("TIMEOUT");
        assertThat(write.mayHaveHappened()).isTrue();
        CoordinatorException read = failure(() -> hasty.slots("s"));
        assertThat(read.mayHaveHappened()).as("a read changes nothing").isFalse();
    }

    @Test
    void saysWhenNoNodeCouldBeReached() {
        client.close();
        client = CoordinatorClient.open(cluster.config().withRequestTimeoutMs(800));
        cluster.close();
        CoordinatorException e = failure(() -> client.setSlot("s", 0, "a", false));
        assertThat(e.code()).isEqualTo(CoordinatorException.UNREACHABLE);
        assertThat(e.mayHaveHappened()).isFalse();
        assertThat(e).hasMessageContaining("refused");
    }

    @Test
    void tellsSoonThatNoNodeCanBeReached() {
        client.close();
        client = CoordinatorClient.open(cluster.config());
        cluster.close();
        CoordinatorException e = failure(() -> client.setSlot("s", 0, "a", false));
        assertThat(e.code()).isEqualTo(CoordinatorException.UNREACHABLE);
        assertThat(e.mayHaveHappened()).isFalse();
        assertThat(e)
                .hasMessage("UNREACHABLE cannot reach a coordinator: "
                        + cluster.config().coordinators().stream()
                                .map(node -> node + " refused the connection")
                                .collect(Collectors.joining(", "))
                        + ". Is it running?");
    }

    /** The coordinators are probably being restarted. */
    @Test
    void waitsForNodesThatItHasReachedBefore() {
        assertThat(client.slots("s")).isEmpty();
        cluster.close();
        CoordinatorException e =
                failure(() -> client.withRequestTimeoutMs(1_500).slots("s"));
        assertThat(e.code()).isEqualTo(CoordinatorException.TIMEOUT);
    }

    @Test
    void aRequestMayHaveATimeLimitOfItsOwn() {
        cluster.script(command -> Fate.IGNORE);
        CoordinatorException e = failure(() -> client.withRequestTimeoutMs(200).slots("s"));
        assertThat(e).hasMessageContaining("within 200 ms");
    }

    @Test
    void closingEndsOpenRequests() {
        cluster.script(command -> Fate.IGNORE);
        CompletableFuture<RespValue> write = client.call("SETSLOT", "s", "0", "a");
        CompletableFuture<RespValue> read = client.call("SLOTS", "s");
        await().until(() -> cluster.log().size() == 2);
        client.close();
        assertThatExceptionOfType(CompletionException.class)
                .isThrownBy(write::join)
                .satisfies(e -> assertThat(((CoordinatorException) e.getCause()).mayHaveHappened())
                        .isTrue())
                .withMessageContaining("CLOSED");
        assertThatExceptionOfType(CompletionException.class)
                .isThrownBy(read::join)
                .satisfies(e -> assertThat(((CoordinatorException) e.getCause()).mayHaveHappened())
                        .isFalse());
        assertThat(failure(() -> client.slots("s")).code()).isEqualTo("CLOSED");
        client.close();
    }

    @Test
    void manyRequestsAtOnceAreAllAnswered() {
        List<CompletableFuture<RespValue>> all = new ArrayList<>();
        for (int i = 0; i < 2_000; i++) {
            all.add(client.call("SETSLOT", "s", Integer.toString(i % 10), "v" + i));
            if (i % 500 == 250) {
                cluster.script(FakeCluster.first("SETSLOT", Fate.LOSE_REPLY));
            }
        }
        all.forEach(CompletableFuture::join);
        assertThat(cluster.executions("SETSLOT")).isEqualTo(2_000);
    }

    /** Heartbeats use the same connection. They must neither wait behind thousands of reads nor be refused because of them. */
    @Test
    void sendsAtMost128RequestsAtATime() {
        cluster.script(command -> Fate.IGNORE);
        for (int i = 0; i < 2_000; i++) {
            client.call("SLOTS", "s");
        }
        await().until(() -> cluster.log().size() >= 128);
        await().during(Duration.ofMillis(300)).until(() -> cluster.log().size() == 128);
    }

    @Test
    void whatDependsOnACallMayCallAndWait() {
        List<String> slots = client.call("SETSLOT", "s", "0", "a")
                .thenApply(ok -> client.slots("s"))
                .thenCombine(client.call("SETSLOT", "s", "1", "b"), (list, ok) -> list)
                .join();
        assertThat(slots).contains("a");
        assertThatExceptionOfType(CompletionException.class)
                .isThrownBy(() -> client.call("NONSENSE").join())
                .withMessageContaining("ERR unknown command");
    }

    @Test
    void refusesToBlockItsOwnLoop() throws Exception {
        EventLoopGroup group = SocketIo.newLoops(1, new DefaultThreadFactory("test-loop", true));
        try (CoordinatorClient shared = CoordinatorClient.open(cluster.config(), group)) {
            assertThat(shared.slots("s")).isEmpty();
            AtomicReference<Throwable> thrown = new AtomicReference<>();
            group.submit(() -> {
                        try {
                            shared.slots("s");
                        } catch (IllegalStateException e) {
                            thrown.set(e);
                        }
                    })
                    .sync();
            assertThat(thrown.get()).hasMessageContaining("SLOTS would block the client's event loop");
            assertThat(group.isShuttingDown()).isFalse();
        } finally {
            group.shutdownGracefully(0, 1, TimeUnit.SECONDS).sync();
        }
    }

    @Test
    void refusesSlotsThatAreOutOfRangeBeforeAsking() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> client.setSlot("s", -1, "a", false))
                .withMessage("slot index -1 is out of range; allowed: 0 to 65535");
        assertThatIllegalArgumentException().isThrownBy(() -> client.setSlot("s", 65_536, "a", false));
        assertThatIllegalArgumentException()
                .isThrownBy(() -> client.setSlot("s", 0, "键".repeat(21_846), false))
                .withMessage("the text for slot 0 has 65538 bytes in UTF-8; allowed: up to 65536");
        assertThat(cluster.log()).isEmpty();
        client.setSlot("s", 65_535, "a".repeat(65_536), false);
    }

    @Test
    void anInterruptEndsTheWaiting() {
        cluster.script(command -> Fate.IGNORE);
        Thread.currentThread().interrupt();
        assertThat(failure(() -> client.setSlot("s", 0, "a", false)).code()).isEqualTo("INTERRUPTED");
        assertThat(Thread.interrupted()).isTrue();
        assertThatIllegalStateException().isThrownBy(() -> new RaftClient(new Recorder()).leadership());
    }
}

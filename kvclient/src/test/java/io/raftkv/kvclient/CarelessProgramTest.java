package io.raftkv.kvclient;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import io.raftkv.resp.RespValue;
import io.raftkv.testkit.OwnThread;
import io.raftkv.testkit.Patience;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** No command and no callback of one caller spoils the calls of the others. */
@Timeout(180)
class CarelessProgramTest {
    /** Holds the replies to the key "held" back, so that a test can add its callbacks first. */
    private final CompletableFuture<Void> replies = new CompletableFuture<>();
    /** Blocks callbacks until the end of the test. */
    private final CompletableFuture<Void> testEnded = new CompletableFuture<>();

    private FakeCluster cluster;
    private KvClient client;

    @BeforeEach
    void start() throws Exception {
        cluster = new FakeCluster(1, 1);
        cluster.script = (server, command) -> switch (command.get(command.size() - 1)) {
            case "held" -> (connection, reply) -> replies.thenRun(() -> reply.send(RespValue.bulk("h")));
            case "never" -> FakeCluster.Action.NEVER_ANSWER;
            default -> null;
        };
        client = KvClient.connect(cluster.config());
    }

    @AfterEach
    void stop() {
        testEnded.complete(null);
        client.close();
        cluster.close();
    }

    @Test
    void commandsThatChangeTheConnectionAreNotSent() {
        cluster.data.put("a", "1");
        assertRefused("MULTI", "MULTI was not sent", "use KvClient.transaction");
        assertRefused("client Reply skip", "CLIENT REPLY was not sent", "use a Redis client");
        assertRefused("MONITOR", "MONITOR was not sent", "use a Redis client");
        assertRefused("SUBSCRIBE news", "SUBSCRIBE was not sent", "subscriptions");
        assertRefused("AUTH ada secret", "AUTH was not sent", "withAccess");
        assertRefused("HELLO 3", "HELLO was not sent", "withAccess");
        assertRefused("QUIT", "QUIT was not sent", "close()");
        assertThat(client.get("a")).isEqualTo("1");
        assertThat(cluster.log).containsExactly("0 GET a");
    }

    private void assertRefused(String command, String start, String remedy) {
        KvException refusal = catchThrowableOfType(KvException.class, () -> client.command(command.split(" ")));
        assertThat(refusal).hasMessageStartingWith(start).hasMessageContaining(remedy);
        assertThat(refusal.code()).isEqualTo(KvException.REFUSED);
        assertThat(refusal.mayHaveHappened()).isFalse();
        assertThat(codeOf(client.async().command(command.split(" ")))).isEqualTo(KvException.REFUSED);
    }

    @Test
    void harmlessCommandsAboutTheConnectionAreSent() {
        assertThat(client.command("CLIENT", "SETNAME", "shop")).isEqualTo(RespValue.ok());
        assertThat(client.command("SELECT", "0")).isEqualTo(RespValue.ok());
        assertThat(client.command("HELLO").asMap()).containsEntry("proto", RespValue.integer(2));
    }

    @Test
    void theShellMaySendAnyCommand() {
        RespValue greeting = client.uncheckedCommand(KvAsync.bytes("HELLO"), KvAsync.bytes("3"));
        assertThat(greeting.asMap()).containsEntry("proto", RespValue.integer(3));
    }

    @Test
    void eachTypedCallChecksTheTypeOfItsReply() {
        for (RespValue wrong : List.of(RespValue.simple("QUEUED"), RespValue.simple("7"), RespValue.array())) {
            cluster.script = (server, command) -> (connection, reply) -> reply.send(wrong);
            assertUnexpected(false, () -> client.get("k"));
            assertUnexpected(false, () -> client.get(new byte[1]));
            assertUnexpected(false, () -> client.exists("k"));
            assertUnexpected(false, () -> client.scan("*").next());
            assertUnexpected(true, () -> client.put("k", "v"));
            assertUnexpected(true, () -> client.append("k", "v"));
            assertUnexpected(true, () -> client.delete("k"));
            assertUnexpected(true, () -> client.increment("k", 1));
        }
    }

    private static void assertUnexpected(boolean mayHaveHappened, Runnable call) {
        assertThatThrownBy(call::run).isInstanceOfSatisfying(KvException.class, e -> {
            assertThat(e.code()).isEqualTo(KvException.UNEXPECTED_REPLY);
            assertThat(e.mayHaveHappened()).isEqualTo(mayHaveHappened);
        });
    }

    @Test
    void manyCallbacksMayWaitForOtherFutures() throws Exception {
        cluster.data.put("b", "2");
        List<CompletableFuture<String>> nested = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            nested.add(client.async()
                    .get("held")
                    .thenApply(a -> a + client.async().get("b").join()));
        }
        replies.complete(null);
        for (CompletableFuture<String> both : nested) {
            assertThat(Patience.get(both)).isEqualTo("h2");
        }
    }

    @Test
    void aFutureEndsAtItsDeadlineWhileACallbackBlocks() throws Exception {
        try (KvClient hasty = cluster.hastyClient()) {
            blockACallback(hasty);
            assertThat(codeOf(hasty.async().get("never"))).isEqualTo(KvException.TIMEOUT);
        }
    }

    @Test
    void closeEndsFuturesWhileACallbackBlocks() throws Exception {
        blockACallback(client);
        CompletableFuture<String> open = client.async().get("never");
        client.close();
        assertThat(codeOf(open)).isEqualTo(KvException.CLOSED);
        assertThat(codeOf(client.async().get("a"))).isEqualTo(KvException.CLOSED);
    }

    @Test
    void aCallbackMayCloseTheClientAndWaitForTheOtherFutures() throws Exception {
        CompletableFuture<String> first = client.async().get("held");
        CompletableFuture<String> open = client.async().get("never");
        CompletableFuture<String> code = first.thenApply(value -> {
            client.close();
            return codeOf(open);
        });
        replies.complete(null);
        assertThat(Patience.get(code)).isEqualTo(KvException.CLOSED);
    }

    /** One thread of the JDK runs all time-outs of all futures, and their callbacks. */
    @Test
    void closeDoesNotNeedTheTimerOfFutures() throws Exception {
        client.put("k", "v");
        cluster.silent.add(0); // The session does not close.
        CompletableFuture<Void> timer = new CompletableFuture<>();
        CompletableFuture<Void> closed = timer.thenRun(client::close);
        timer.completeOnTimeout(null, 1, TimeUnit.MILLISECONDS);
        await().until(closed::isDone);
        assertThat(closed).isCompleted();
    }

    @Test
    void closeEndsAScanThatWaitsForTheCoordinator() throws Exception {
        cluster.leaders.set(0, -1);
        KvClient patient = KvClient.connect(cluster.config().withRequestTimeoutMs(600_000));
        CompletableFuture<Void> asked = new CompletableFuture<>();
        cluster.coordinatorScript = (server, command) -> (connection, reply) -> asked.complete(null);
        CompletableFuture<Boolean> scan =
                CompletableFuture.supplyAsync(() -> patient.scan("*").hasNext(), OwnThread::start);
        Patience.get(asked);
        patient.close();
        assertThat(codeOf(scan)).isEqualTo(KvException.CLOSED);
    }

    private void blockACallback(KvClient of) throws Exception {
        Thread test = Thread.currentThread();
        CompletableFuture<Void> blocked = new CompletableFuture<>();
        // The test itself runs the callback if the future is complete already.
        while (!blocked.isDone()) {
            CompletableFuture<Void> returned = of.async().get("a").handle((value, failure) -> {
                if (!Thread.currentThread().equals(test)) {
                    blocked.complete(null);
                    testEnded.join();
                }
                return null;
            });
            Patience.get(CompletableFuture.anyOf(blocked, returned));
        }
    }

    private static String codeOf(CompletableFuture<?> call) {
        Throwable cause =
                catchThrowableOfType(Exception.class, () -> Patience.get(call)).getCause();
        assertThat(cause).isInstanceOf(KvException.class);
        return ((KvException) cause).code();
    }
}

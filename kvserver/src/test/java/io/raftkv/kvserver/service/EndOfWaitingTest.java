package io.raftkv.kvserver.service;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.kvserver.shard.FakeGroup;
import io.raftkv.raft.RaftException;
import io.raftkv.resp.RespClient;
import io.raftkv.testkit.OwnThread;
import io.raftkv.testkit.Patience;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A command that may wait no longer must not reply null, which means that its time is over. */
class EndOfWaitingTest {
    private static final List<String> WAITS = List.of(
            "BLPOP l 0",
            "BRPOP l 1000",
            "BLMOVE l {l}m LEFT LEFT 0",
            "BLMPOP 0 1 l LEFT",
            "BZPOPMIN z 0",
            "XREAD BLOCK 0 STREAMS s $");

    private final List<Socket> sockets = new ArrayList<>();
    private FakeServer server;
    private FakeGroup group;

    @BeforeEach
    void start() throws Exception {
        server = new FakeServer(1);
        group = server.groups.get(0);
    }

    @AfterEach
    void stop() throws IOException {
        for (Socket socket : sockets) {
            socket.close();
        }
        server.close();
    }

    private Socket send(int port, String... commands) throws IOException {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
        sockets.add(socket);
        socket.setSoTimeout((int) Patience.LIMIT.toMillis());
        socket.getOutputStream().write((String.join("\r\n", commands) + "\r\n").getBytes(US_ASCII));
        return socket;
    }

    private int port(boolean isPlain) {
        return isPlain ? server.plainPort() : server.port();
    }

    private static String rest(Socket socket) throws IOException {
        return new String(socket.getInputStream().readAllBytes(), US_ASCII);
    }

    private static void until(Callable<Boolean> condition) {
        await().pollInterval(Duration.ofMillis(1)).until(condition);
    }

    private void awaitBlocked(int count) {
        until(() -> server.table.group(0).blockedRequests() == count);
    }

    /** Returns a pattern for all that a waiting client gets when its server stops. */
    private static String atStop(boolean isPlain) {
        return isPlain ? "" : "-CLUSTERDOWN .* not executed.*\r\n";
    }

    @ParameterizedTest
    @CsvSource({"false, false", "false, true", "true, false", "true, true"})
    void aServerThatStopsEndsTheWaiting(boolean isPlain, boolean hasLeader) throws Exception {
        for (String wait : WAITS) {
            send(port(isPlain), "PING", wait, "PING");
        }
        awaitBlocked(WAITS.size());
        if (!hasLeader) {
            group.lead(null, 2, false);
        }
        server.stopServing();
        for (Socket socket : sockets) {
            assertThat(rest(socket)).matches("\\+PONG\r\n" + atStop(isPlain));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aCommandThatArrivesBeforeTheStopDoesNotWait(boolean isPlain) throws Exception {
        RespClient idle = isPlain ? server.plainClient() : server.client();
        group.keepBack();
        int before = group.proposals();
        final Socket socket = send(port(isPlain), "SET a b", "BLPOP l 0");
        until(() -> group.proposals() > before);
        final CompletableFuture<Void> closed = CompletableFuture.runAsync(server::stopServing, OwnThread::start);
        until(() -> !idle.isOpen());
        group.release();
        assertThat(rest(socket)).matches("\\+OK\r\n" + atStop(isPlain));
        Patience.get(closed);
    }

    @Test
    void theClientOfAnotherServerWaitsOnWhenTheLeaderStops() throws Exception {
        try (FakeServer other = FakeServer.forwardingTo(server)) {
            final Socket worker = send(other.plainPort(), "BLPOP l 0");
            awaitBlocked(1);
            server.stopServing();
            other.groups.get(0).lead(FakeGroup.SELF, 3, true);
            until(() -> other.table.group(0).blockedRequests() == 1);
            assertThat(worker.getInputStream().available()).isZero();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theEndOfTheInputEndsAPipelineAtABlockingCommand(boolean isPlain) throws Exception {
        for (String wait : WAITS) {
            Socket socket = send(port(isPlain), "SET a 1", wait, "SET a 2");
            socket.shutdownOutput();
            assertThat(rest(socket)).as(wait).isEqualTo("+OK\r\n");
            assertThat(call(port(isPlain), "GET a")).as(wait).isEqualTo("$1\r\n1\r\n");
        }
        awaitBlocked(0);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aPopThatHasNotBegunAtTheEndOfTheInputTakesNothing(boolean isPlain) throws Exception {
        int port = port(isPlain);
        Socket worker = workerBeforeOneElement(port);
        group.keepBack();
        propose(worker, "SET a 1\r\nBLPOP l 0");
        endInput(worker);
        group.release();
        assertThat(rest(worker)).isEqualTo("+OK\r\n");
        assertThat(call(port, "LLEN l")).isEqualTo(":1\r\n");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anElementThatIsBeingTakenArrivesAfterTheEndOfTheInput(boolean isPlain) throws Exception {
        Socket worker = workerBeforeOneElement(port(isPlain));
        group.keepBack();
        propose(worker, "BLPOP l 0");
        endInput(worker);
        group.release();
        assertThat(rest(worker)).isEqualTo(popped("b"));
    }

    /** The next leader could have an element that came after the worker had left. */
    @Test
    void aPopIsNotRepeatedAfterTheEndOfTheInput() throws Exception {
        Socket worker = workerBeforeOneElement(server.plainPort());
        CompletableFuture<Void> attempted = new CompletableFuture<>();
        group.failWith(() -> {
            attempted.complete(null);
            return new RaftException.OutcomeUnknown("the leader is lost");
        });
        worker.getOutputStream().write("BLPOP l 0\r\n".getBytes(US_ASCII));
        Patience.get(attempted);
        endInput(worker);
        group.failWith(null);
        assertThat(rest(worker)).doesNotContain("*", " ms");
        assertThat(call(server.plainPort(), "LLEN l")).isEqualTo(":1\r\n");
    }

    /** The first pop opens the session of the plain port, so that the next pop is the next proposal. */
    private Socket workerBeforeOneElement(int port) throws IOException {
        Socket worker = send(port, "RPUSH l a b", "BLPOP l 0");
        String replies = ":2\r\n" + popped("a");
        assertThat(worker.getInputStream().readNBytes(replies.length()))
                .asString(US_ASCII)
                .isEqualTo(replies);
        return worker;
    }

    private void propose(Socket socket, String commands) throws IOException {
        int before = group.proposals();
        socket.getOutputStream().write((commands + "\r\n").getBytes(US_ASCII));
        until(() -> group.proposals() > before);
    }

    /** Closes the output, and lets both loops of the server look at their sockets. */
    private void endInput(Socket socket) throws IOException {
        socket.shutdownOutput();
        for (int i = 0; i < 4; i++) {
            assertThat(call(socket.getPort(), "PING")).isEqualTo("+PONG\r\n");
        }
    }

    private String call(int port, String command) throws IOException {
        Socket socket = send(port, command);
        socket.shutdownOutput();
        return rest(socket);
    }

    private static String popped(String letter) {
        return "*2\r\n$1\r\nl\r\n$1\r\n" + letter + "\r\n";
    }
}

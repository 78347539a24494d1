package io.raftkv.kvserver.service;

import static io.raftkv.testkit.Patience.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.kvserver.shard.FakeGroup;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import io.raftkv.testkit.OwnThread;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A server that stops in good order replies to the commands that it has taken. It ends those that wait for their keys. */
@Timeout(180)
class ClosingServerTest {
    private FakeServer server;
    private FakeGroup group;

    @BeforeEach
    void start() throws Exception {
        server = new FakeServer(1);
        group = server.groups.get(0);
    }

    @AfterEach
    void stop() {
        server.close();
    }

    @Test
    void clientsGetTheirTimeOutAlsoWithoutALeader() throws Exception {
        List<CompletableFuture<RespValue>> waiting = List.of(
                server.client().send("BLPOP", "l", "0"),
                server.plainClient().send("BLPOP", "l", "0"),
                server.client().send("XREAD", "BLOCK", "0", "STREAMS", "s", "$"),
                server.plainClient().send("XREAD", "BLOCK", "0", "STREAMS", "s", "$"));
        await().until(() -> server.table.groups().get(0).blockedRequests() == 4);
        group.lead(null, 2, false);
        server.stopServing();
        for (CompletableFuture<RespValue> reply : waiting) {
            assertThat(get(reply).isNull()).isTrue();
        }
    }

    @Test
    void aCommandThatArrivesBeforeTheEndDoesNotWait() throws Exception {
        for (boolean isPlain : List.of(false, true)) {
            RespClient idle = isPlain ? server.plainClient() : server.client();
            group.keepBack();
            int before = group.proposals();
            try (RawClient client = new RawClient("raftkv", isPlain ? server.plainPort() : server.port(), 2)) {
                client.send(List.of(words("SET a b"), words("BLPOP l 0"))); // Together, so that both have arrived.
                await().until(() -> group.proposals() > before);
                CompletableFuture<Void> closed = CompletableFuture.runAsync(server::stopServing, OwnThread::start);
                await().until(() -> !idle.isOpen());
                group.release();
                List<RawReply> replies = client.receive(2);
                assertThat(replies.get(0).text()).isEqualTo("OK");
                assertThat(replies.get(1).isNull()).isTrue();
                get(closed);
            }
            server.close();
            start();
        }
    }

    private static byte[][] words(String command) {
        return Stream.of(command.split(" ")).map(CommandGrammar::bytes).toArray(byte[][]::new);
    }
}

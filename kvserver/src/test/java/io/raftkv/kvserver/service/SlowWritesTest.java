package io.raftkv.kvserver.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.kvserver.shard.FakeGroup;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import io.raftkv.testkit.Patience;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Many slow commands at once must not become one entry, whose application takes longer than an election. */
@Timeout(180)
class SlowWritesTest {
    private static final int CLIENTS = 20;
    private static final int COMMANDS = 200;

    private static List<CompletableFuture<RespValue>> send(List<RespClient> clients, String... command) {
        List<CompletableFuture<RespValue>> replies = new ArrayList<>();
        for (int i = 0; i < COMMANDS; i++) {
            replies.add(clients.get(i % CLIENTS).send(command));
        }
        return replies;
    }

    private static void check(List<CompletableFuture<RespValue>> replies, RespValue expected) throws Exception {
        for (CompletableFuture<RespValue> reply : replies) {
            assertThat(Patience.get(reply)).isEqualTo(expected);
        }
    }

    @Test
    void writesBehindLargeResultsAreProposedAgainInTheirOrder() throws Exception {
        try (FakeServer server = new FakeServer(1)) {
            server.memory.limitWrites(Long.MAX_VALUE, 8 << 20);
            FakeGroup group = server.groups.get(0);
            RespClient client = server.client();
            String script = "return {redis.call('incr', KEYS[1]), string.rep('x', ARGV[1])}";
            for (int i = 0; i < COMMANDS; i++) { // The leader learns that the script is quick.
                Patience.get(client.send("EVAL", script, "1", "other", "1"));
            }
            group.keepBack();
            int before = group.proposals();
            List<CompletableFuture<RespValue>> replies =
                    send(Collections.nCopies(CLIENTS, client), "EVAL", script, "1", "k", "200000");
            await().until(() -> group.proposals() > before + 10);

            group.release();

            for (int i = 0; i < COMMANDS; i++) {
                assertThat(Patience.get(replies.get(i)).asList().get(0)).isEqualTo(RespValue.integer(i + 1));
            }
            assertThat(group.proposals()).isGreaterThan(before + COMMANDS);
        }
    }

    @Test
    void someSlowWritesAreProposedAtATime() throws Exception {
        try (FakeServer server = new FakeServer(1)) {
            FakeGroup group = server.groups.get(0);
            List<RespClient> clients = new ArrayList<>();
            for (int i = 0; i < CLIENTS; i++) {
                clients.add(server.client());
            }
            group.keepBack();
            List<CompletableFuture<RespValue>> replies =
                    send(clients, "EVAL", "for i = 1, 1e5 do end return 1", "1", "k");
            await().until(() -> server.memory.heldRequests.usedBytes() > 0);
            assertThat(group.proposals()).isBetween(1, 5);
            group.release();
            check(replies, RespValue.integer(1));

            check(send(clients, "SET", "k", "v"), RespValue.ok());
            group.keepBack();
            int before = group.proposals();
            replies = send(clients, "SET", "k", "v");
            await().until(() -> group.proposals() == before + COMMANDS); // Quick commands do not wait.
            group.release();
            check(replies, RespValue.ok());
        }
    }
}

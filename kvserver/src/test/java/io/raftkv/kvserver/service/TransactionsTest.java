package io.raftkv.kvserver.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.kvserver.shard.FakeGroup;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.raft.RaftException;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import io.raftkv.testkit.Patience;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class TransactionsTest {
    private static final RespValue QUEUED = RespValue.simple("QUEUED");

    private FakeServer server;
    private RespClient client;

    @BeforeEach
    void start() throws Exception {
        server = new FakeServer(4);
        client = server.client();
    }

    @AfterEach
    void stop() {
        server.close();
    }

    private static RespValue call(RespClient client, String command) throws Exception {
        return Patience.get(client.send(command.split(" ")));
    }

    private List<RespValue> pipeline(String... commands) throws Exception {
        List<CompletableFuture<RespValue>> replies = new ArrayList<>();
        for (String command : commands) {
            replies.add(client.send(command.split(" ")));
        }
        List<RespValue> values = new ArrayList<>();
        for (CompletableFuture<RespValue> reply : replies) {
            values.add(Patience.get(reply));
        }
        return values;
    }

    @Test
    void executesAllCommandsTogether() throws Exception {
        assertThat(pipeline("MULTI", "SET k 1", "INCR k", "INCR {k}x", "GET k", "EXEC"))
                .containsExactly(
                        RespValue.ok(),
                        QUEUED,
                        QUEUED,
                        QUEUED,
                        QUEUED,
                        RespValue.array(
                                RespValue.ok(), RespValue.integer(2), RespValue.integer(1), RespValue.bulk("2")));
    }

    @Test
    void executesCommandsWithoutKeys() throws Exception {
        RespValue pong = RespValue.simple("PONG");
        assertThat(pipeline("MULTI", "PING", "SET k 1", "ECHO x", "UNWATCH", "EXEC")
                        .get(5))
                .isEqualTo(RespValue.array(pong, RespValue.ok(), RespValue.bulk("x"), RespValue.ok()));
        assertThat(pipeline("MULTI", "PING", "PING x", "EXEC").get(3))
                .isEqualTo(RespValue.array(pong, RespValue.bulk("x")));
        assertThat(pipeline("MULTI", "TIME", "EXEC").get(2).asList().get(0).asList())
                .hasSize(2);
        assertThat(pipeline("MULTI", "EXEC").get(1)).isEqualTo(RespValue.array());
    }

    @Test
    void aCommandThatFailsDoesNotStopTheOthers() throws Exception {
        List<RespValue> replies = pipeline("SET k a", "MULTI", "INCR k", "APPEND k b", "EXEC");
        assertThat(replies.get(4))
                .isEqualTo(RespValue.array(
                        RespValue.error("ERR value is not an integer or out of range"), RespValue.integer(2)));
    }

    @Test
    void executesNothingIfAWatchedKeyHasChanged() throws Exception {
        RespClient other = server.client();
        assertThat(call(client, "WATCH k {k}2")).isEqualTo(RespValue.ok());
        call(other, "SET {k}2 theirs");
        assertThat(pipeline("MULTI", "SET k mine", "EXEC").get(2)).isEqualTo(RespValue.nil());
        assertThat(call(client, "EXISTS k")).isEqualTo(RespValue.integer(0));
        // EXEC ends the watch.
        assertThat(pipeline("MULTI", "SET k mine", "EXEC").get(2)).isEqualTo(RespValue.array(RespValue.ok()));
    }

    @Test
    void limitsTheMemoryOfWatchedKeys() throws Exception {
        for (int i = 0; i < 1_000; i++) {
            assertThat(call(client, "WATCH k")).isEqualTo(RespValue.ok());
        }
        assertThat(call(client, "WATCH " + "k".repeat(1_000)).isError()).isTrue();
        call(client, "UNWATCH");
        assertThat(call(client, "WATCH " + "k".repeat(1_000))).isEqualTo(RespValue.ok());
    }

    @Test
    void aRefusedWatchKeepsNoMemory() throws Exception {
        server.groups.forEach(group -> group.lead(FakeGroup.OTHER, 9, true));
        await().until(() -> server.table.groups().stream().noneMatch(ShardGroup::leads));
        assertThat(server.call("WATCH", "k").isError()).isTrue();
        assertThat(server.memory.transactions.usedBytes()).isZero();
    }

    @Test
    void executesIfAWatchedKeyHasNotChanged() throws Exception {
        RespClient other = server.client();
        call(client, "SET k 1");
        assertThat(pipeline("WATCH k", "GET k", "MULTI", "SET k 2", "EXEC").get(4))
                .isEqualTo(RespValue.array(RespValue.ok()));
        call(client, "WATCH k");
        call(other, "SET k 3");
        assertThat(pipeline("UNWATCH", "MULTI", "SET k 4", "EXEC").get(3)).isEqualTo(RespValue.array(RespValue.ok()));
    }

    @Test
    void aRefusedCommandAbortsTheTransaction() throws Exception {
        for (String refused : List.of("NOSUCH k", "GET", "MONITOR", "MGET k other", "WATCH k")) {
            RespValue exec = pipeline("MULTI", "SET k 1", refused, "EXEC").get(3);
            if (refused.startsWith("WATCH")) {
                assertThat(exec).as(refused).isEqualTo(RespValue.array(RespValue.ok()));
            } else {
                assertThat(exec.errorMessage()).as(refused).startsWith("EXECABORT ");
            }
        }
    }

    @Test
    void refusesKeysOfSeveralSlots() throws Exception {
        assertThat(pipeline("MULTI", "SET a 1", "SET b 1", "EXEC").get(3).errorMessage())
                .startsWith("CROSSSLOT ");
        call(client, "WATCH a");
        assertThat(pipeline("MULTI", "SET b 1", "EXEC").get(2).errorMessage()).startsWith("CROSSSLOT ");
        assertThat(call(client, "EXISTS a")).isEqualTo(RespValue.integer(0));
    }

    @Test
    void endsTransactionsInOrder() throws Exception {
        assertThat(call(client, "EXEC").errorMessage()).isEqualTo("ERR EXEC without MULTI");
        assertThat(call(client, "DISCARD").errorMessage()).isEqualTo("ERR DISCARD without MULTI");
        assertThat(pipeline("MULTI", "MULTI", "EXEC"))
                .containsExactly(
                        RespValue.ok(), RespValue.error("ERR MULTI calls can not be nested"), RespValue.array());
        assertThat(pipeline("MULTI", "SET k 1", "DISCARD", "GET k").get(3)).isEqualTo(RespValue.nil());
        assertThat(pipeline("MULTI", "SET k 1", "RESET", "GET k").get(3)).isEqualTo(RespValue.nil());
    }

    @Test
    void emptiesAllShards() throws Exception {
        for (int i = 0; i < 100; i++) {
            call(client, "SET k" + i + " v");
        }
        server.groups.get(2).failWith(() -> new RaftException.Busy("later", 1));
        CompletableFuture<RespValue> flush = client.send("FLUSHALL");
        server.groups.get(2).failWith(null);
        assertThat(Patience.get(flush)).isEqualTo(RespValue.ok());
        assertThat(call(client, "DBSIZE")).isEqualTo(RespValue.integer(0));
        assertThat(call(client, "FLUSHDB NOW").errorMessage()).isEqualTo("ERR syntax error");
    }
}

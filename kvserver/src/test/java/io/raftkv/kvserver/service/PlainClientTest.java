package io.raftkv.kvserver.service;

import static io.raftkv.testkit.Patience.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.netty.channel.EventLoop;
import io.raftkv.kvserver.across.ClusterKeys;
import io.raftkv.kvserver.across.SharedDatabase;
import io.raftkv.kvserver.apply.DataCommands;
import io.raftkv.kvserver.cluster.RoutingSettings;
import io.raftkv.kvserver.command.Limits;
import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.command.Watched;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.metrics.CommandStatistics;
import io.raftkv.kvserver.plain.DatabaseShards;
import io.raftkv.kvserver.plain.ShardWork;
import io.raftkv.kvserver.route.LocalLeader;
import io.raftkv.kvserver.route.LocalShards;
import io.raftkv.kvserver.route.PlainClient;
import io.raftkv.kvserver.route.PlainRoute;
import io.raftkv.kvserver.route.Transaction;
import io.raftkv.kvserver.shard.SessionToken;
import io.raftkv.kvserver.shard.delivery.PipelineOrder;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespLimits;
import io.raftkv.resp.RespValue;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntPredicate;
import org.junit.jupiter.api.Test;

class PlainClientTest {
    /** A million clients may read a key each, and disconnect. The tables of keys must not keep all that belonged to them. */
    @Test
    void takesNoMemoryWhileItsKeysAreRemembered() throws Exception {
        try (FakeServer server = new FakeServer(1)) {
            LocalLeader leader = new LocalLeader(
                    new LocalShards(server.table, server.memory, new Limits(1024, 1024)), new CommandStatistics());
            EventLoop loop = server.loops.next();
            ClusterKeys keys = new ClusterKeys(
                    server.table, new RoutingSettings(), loop, new DatabaseShards(server.table, loop, leader));
            SharedDatabase shared = new SharedDatabase(server.table, -1, new LocalSettings()::store);
            Remembered remembered = Remembered.of(new PlainClient(new PipelineOrder(), keys, shared));
            await().until(() -> {
                System.gc();
                return remembered.client.get() == null;
            });
            assertThat(remembered.usedShards.test(0)).isTrue();
        }
    }

    /** The databases are in shard 0. */
    @Test
    void loadsScriptsWhileAnotherShardHasNoLeader() throws Exception {
        try (FakeServer server = new FakeServer(2)) {
            server.groups.get(1).lead(null, 2, false);
            String digest =
                    get(server.plainClient().send("SCRIPT", "LOAD", "return 1")).asText();
            assertThat(get(server.plainClient().send("EVALSHA", digest, "0"))).isEqualTo(RespValue.integer(1));
        }
    }

    /** Each command is as large as its client may send it. */
    @Test
    void pipelinedCommandsAreLimitedOneByOne() throws Exception {
        try (FakeServer leader = new FakeServer(1, new Limits(1024, 2 << 20));
                FakeServer follower = FakeServer.forwardingTo(leader)) {
            String small = "x".repeat(900_000);
            String large = "x".repeat(2 << 20);
            for (FakeServer server : List.of(leader, follower)) {
                RespClient client = server.plainClient();
                List<CompletableFuture<RespValue>> replies = new ArrayList<>();
                for (int i = 0; i < 3; i++) {
                    replies.add(client.send("SET", "a", small));
                    replies.add(client.send("SET", "b", large));
                }
                for (CompletableFuture<RespValue> reply : replies) {
                    assertThat(get(reply)).isEqualTo(RespValue.ok());
                }
            }
        }
    }

    /** Otherwise a leader of an earlier release would close the connection that all clients of a server share. */
    @Test
    void aTransactionHasNoMoreArgumentsThanARequest() throws Exception {
        List<Watched> watched = List.of(new Watched(1, Key.of(new byte[1]), 1));
        List<Queued> small = List.of(new Queued(1, DataCommands.get("get"), new byte[][] {{1}, {2}}));
        assertThat(ShardWork.Exec.arguments(watched, small))
                .isEqualTo(new ShardWork.Exec(new SessionToken(1, 1), 1, watched, small).toArgs(0).length);

        Transaction transaction = new Transaction(1);
        Queued half = new Queued(1, DataCommands.get("mget"), new byte[RespLimits.DEFAULT.maxArguments() / 2][]);
        transaction.commands.add(half);
        PlainRoute.checkArguments(transaction, List.of(), 3);
        transaction.commands.add(half);
        assertThatThrownBy(() -> PlainRoute.checkArguments(transaction, List.of(), 3))
                .hasMessageContaining("needs feature level 4");
        PlainRoute.checkArguments(transaction, List.of(), 4);
    }

    private record Remembered(WeakReference<PlainClient> client, IntPredicate usedShards) {
        static Remembered of(PlainClient client) {
            return new Remembered(new WeakReference<>(client), client.usedShards());
        }
    }
}

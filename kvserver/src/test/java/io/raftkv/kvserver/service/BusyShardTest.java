package io.raftkv.kvserver.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.netty.channel.embedded.EmbeddedChannel;
import io.raftkv.kvserver.command.Limits;
import io.raftkv.kvserver.plain.LeaderLink;
import io.raftkv.kvserver.plain.OwnReply;
import io.raftkv.kvserver.plain.ShardClient;
import io.raftkv.kvserver.plain.ShardWork;
import io.raftkv.kvserver.shard.SessionToken;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import io.raftkv.testkit.Patience;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A shard executes a long write on a thread of its own. */
@ExtendWith(UntrackedBuffers.class)
class BusyShardTest {
    private static final int SHARDS = 4;

    /** A key of each shard. */
    private static final List<String> KEYS = List.of("b", "c", "d", "a");

    /** Shard 0 runs on an event loop, and shard 1 on a data loop. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void onlyItsOwnCommandsWait(int shard) throws Exception {
        try (FakeServer server = new FakeServer(SHARDS)) {
            String key = KEYS.get(shard);
            server.longWritePermits.drainPermits();
            RespClient client = server.client();
            List<CompletableFuture<RespValue>> replies = List.of(
                    client.send("EVAL", "for i = 1, 30000 do redis.call('incr', KEYS[1]) end return 1", "1", key),
                    client.send("APPEND", key, "x"),
                    client.send("GET", key));
            await().until(server.longWritePermits::hasQueuedThreads);

            RespClient other = server.client();
            assertThat(Patience.get(other.send("PING"))).isEqualTo(RespValue.simple("PONG"));
            assertThat(Patience.get(other.send("INFO")).asText()).contains("# Keyspace");
            assertThat(Patience.get(other.send("RKV.STATUS")).asList()).hasSize(SHARDS);
            for (String elsewhere : KEYS) {
                if (!elsewhere.equals(key)) {
                    assertThat(Patience.get(other.send("SET", elsewhere, "v"))).isEqualTo(RespValue.ok());
                }
            }
            assertThat(replies).noneMatch(CompletableFuture::isDone);

            server.longWritePermits.release();
            assertThat(Patience.get(replies.get(2))).isEqualTo(RespValue.bulk("30000x"));
        }
    }

    @Test
    void aHeldWriteWaitsHoweverLongTheWriteBeforeItTakes() throws Exception {
        try (FakeServer server = new FakeServer(1)) {
            server.longWritePermits.drainPermits();
            server.groups.get(0).keepBack();
            RespClient client = server.client();
            client.send("EVAL", "for i = 1, 300000 do end", "1", "k");
            CompletableFuture<RespValue> held = client.send("RPUSH", "k", "first");
            await().until(() -> server.memory.heldRequests.usedBytes() > 0);
            server.groups.get(0).release();
            await().until(server.longWritePermits::hasQueuedThreads);

            server.advance(Duration.ofSeconds(30));
            server.longWritePermits.release();
            assertThat(Patience.get(held)).isEqualTo(RespValue.integer(1));
        }
    }

    @Test
    void aCallOutlastsALongWriteButNotALeaderThatHangs() throws Exception {
        try (FakeServer server = new FakeServer(1)) {
            CompletableFuture<RespValue> write = holdLongWrite(server, server.client());
            EmbeddedChannel clock = new EmbeddedChannel();
            clock.freezeTime();
            Runnable timeOut = () -> {
                clock.advanceTimeBy(ShardClient.TIMEOUT_MS, TimeUnit.MILLISECONDS);
                clock.runPendingTasks();
            };
            LeaderLink.Leader silent = leader(reply -> {});
            ShardClient shard = new ShardClient(server.table, 0, clock.eventLoop(), silent);
            CompletableFuture<RespValue> patient = new CompletableFuture<>();
            CompletableFuture<RespValue> hurried = new CompletableFuture<>();
            shard.repeat(new ShardWork.Count(), new OwnReply(clock.eventLoop()), patient::complete);
            shard.repeat(new ShardWork.Count(), 1_000, new OwnReply(clock.eventLoop()), hurried::complete);

            timeOut.run();
            assertThat(hurried).isCompletedWithValueMatching(RespValue::isError);
            server.longWritePermits.release();
            Patience.get(write);
            timeOut.run();
            assertThat(patient).isNotDone();

            server.advance(Duration.ofMillis(ShardClient.TIMEOUT_MS));
            await().until(() -> !server.table.group(0).isHeldUp());
            timeOut.run();
            assertThat(patient).isCompletedWithValueMatching(RespValue::isError);
        }
    }

    @Test
    void aWriteWaitsUntilTheSessionsHaveRoom() throws Exception {
        try (FakeServer server = new FakeServer(1)) {
            EmbeddedChannel clock = new EmbeddedChannel();
            clock.freezeTime();
            AtomicReference<RespValue> answer = new AtomicReference<>(SessionToken.GROUP_FULL);
            LeaderLink.Leader full = leader(reply -> reply.send(answer.get()));
            CompletableFuture<RespValue> result = new CompletableFuture<>();
            ShardWork write = new ShardWork.Write(new SessionToken(1, 1), 1, List.of());
            new ShardClient(server.table, 0, clock.eventLoop(), full)
                    .repeat(write, new OwnReply(clock.eventLoop()), result::complete);

            for (RespValue next : List.of(SessionToken.GROUP_FULL, SessionToken.GROUP_FULL, RespValue.ok())) {
                answer.set(next);
                clock.advanceTimeBy(ShardClient.TIMEOUT_MS - 1, TimeUnit.MILLISECONDS);
                clock.runPendingTasks();
            }

            assertThat(result).isCompletedWithValue(RespValue.ok());
        }
    }

    private static LeaderLink.Leader leader(Consumer<Reply> execute) {
        return (LeaderLink.Leader) Proxy.newProxyInstance(
                BusyShardTest.class.getClassLoader(),
                new Class<?>[] {LeaderLink.Leader.class},
                (leader, method, args) -> {
                    execute.accept((Reply) args[args.length - 1]);
                    return null;
                });
    }

    @Test
    void aServerThatForwardsLearnsOfALongWrite() throws Exception {
        try (FakeServer server = new FakeServer(1)) {
            holdLongWrite(server, server.client());
            CompletableFuture<RespValue.Push> notice = new CompletableFuture<>();
            CompletableFuture<RespValue> count = server.client(
                            server.port(),
                            RespClient.Options.DEFAULT.withProtocol(3).withOnPush(notice::complete))
                    .send(new ShardWork.Count().toArgs(0));

            assertThat(Patience.get(notice)).isEqualTo(RespValue.push("long-write", RespValue.integer(0)));
            server.longWritePermits.release();
            assertThat(Patience.get(count).isError()).isFalse();
        }
    }

    @Test
    @Tag("full")
    @Tag("soak")
    void plainClientsOfEachServerGetTheirRepliesAfterMoreThanAMinute() throws Exception {
        try (FakeServer leader = new FakeServer(1);
                FakeServer other = FakeServer.forwardingTo(leader)) {
            List<CompletableFuture<RespValue>> replies = new ArrayList<>();
            replies.add(holdLongWrite(leader, other.plainClient()));
            for (FakeServer server : List.of(leader, other)) {
                replies.add(server.plainClient().send("BLPOP", "queue", "0"));
                replies.add(server.plainClient().send("RPUSH", "queue", "job"));
                replies.add(server.plainClient().send("GET", "k"));
            }

            assertThat(CompletableFuture.anyOf(replies.toArray(CompletableFuture[]::new)))
                    .failsWithin(Duration.ofMillis(ShardClient.TIMEOUT_MS + 5_000))
                    .withThrowableOfType(TimeoutException.class);
            leader.longWritePermits.release();

            for (CompletableFuture<RespValue> reply : replies) {
                assertThat(Patience.get(reply)).matches(value -> !value.isError() && !value.isNull());
            }
            assertThat(Patience.get(other.plainClient().send("GET", "k"))).isEqualTo(RespValue.bulk("1"));
        }
    }

    private static CompletableFuture<RespValue> holdLongWrite(FakeServer leader, RespClient client) {
        leader.longWritePermits.drainPermits();
        CompletableFuture<RespValue> reply =
                client.send("EVAL", "for i = 1, 300000 do end return redis.call('incr', KEYS[1])", "1", "k");
        await().until(leader.longWritePermits::hasQueuedThreads);
        return reply;
    }

    @Test
    @Tag("full")
    void aDeletionOfManyKeysHasItsEvents() throws Exception {
        try (FakeServer server = new FakeServer(1, new Limits(1024, 8 << 20))) {
            assertThat(server.call("CONFIG", "SET", "notify-keyspace-events", "Eg"))
                    .isEqualTo(RespValue.ok());
            Patience.get(server.client().send("PSUBSCRIBE", "__keyevent@0__:expire"));
            int keys = 101_000;
            server.call(Stream.concat(
                            Stream.of("MSET"), IntStream.range(0, 2 * keys).mapToObj(i -> "{k}" + i / 2))
                    .toArray(String[]::new));
            assertThat(server.call(Stream.concat(
                                    Stream.of("DEL"), IntStream.range(0, keys).mapToObj(i -> "{k}" + i))
                            .toArray(String[]::new)))
                    .isEqualTo(RespValue.integer(keys));
        }
    }
}

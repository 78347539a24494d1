package io.raftkv.kvserver.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.kvserver.command.Limits;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import io.raftkv.testkit.Patience;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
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

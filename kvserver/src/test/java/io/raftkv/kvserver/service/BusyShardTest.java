package io.raftkv.kvserver.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import io.raftkv.testkit.Patience;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A shard executes a long write on a thread of its own. */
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
}

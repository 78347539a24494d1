package io.raftkv.kvserver.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import io.raftkv.testkit.Patience;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Commands that take more steps than the loop of a shard allows at once. */
@Tag("full")
@ExtendWith(UntrackedBuffers.class)
class LongCommandsTest {
    /** A little more than {@link io.raftkv.kvserver.engine.Engine#MAX_STEPS}. */
    private static final int FIELDS = 102_000;

    private static final int KEYS = 45_000;

    private static FakeServer server;

    @BeforeAll
    static void start() throws Exception {
        server = new FakeServer(4);
        RespClient client = server.client();
        List<CompletableFuture<RespValue>> replies = new ArrayList<>();
        for (int i = 0; i < FIELDS; i += 1_000) {
            int first = i;
            replies.add(client.send(words("HSET k", 2_000, word -> (word % 2 == 0 ? "f" : "v") + (first + word / 2))));
        }
        for (int i = 0; i < KEYS; i += 1_000) {
            String tag = "{" + i + "}";
            replies.add(client.send(words("MSET", 2_000, word -> tag + word / 2)));
        }
        for (CompletableFuture<RespValue> reply : replies) {
            assertThat(Patience.get(reply).isError()).isFalse();
        }
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    private static String[] words(String command, int count, IntFunction<String> word) {
        List<String> words = new ArrayList<>(List.of(command.split(" ")));
        for (int i = 0; i < count; i++) {
            words.add(word.apply(i));
        }
        return words.toArray(String[]::new);
    }

    private static RespValue call(String... words) throws Exception {
        return Patience.get(server.client().send(words));
    }

    @Test
    void readsALargeHash() throws Exception {
        assertThat(call("HGETALL", "k").asList()).hasSize(2 * FIELDS);
        assertThat(new HashSet<>(call("HKEYS", "k").asList())).hasSize(FIELDS);
        assertThat(call("HRANDFIELD", "k", "-101000").asList()).hasSize(101_000);
    }

    /** Even the size of the reply takes too many steps. */
    @Test
    void readsManyFieldsAndKeysAtOnce() throws Exception {
        List<RespValue> values = call(words("HMGET k", FIELDS, i -> "f" + i)).asList();
        assertThat(values).hasSize(FIELDS);
        assertThat(values.get(FIELDS - 1)).isEqualTo(RespValue.bulk("v" + (FIELDS - 1)));

        assertThat(call(words("MGET", FIELDS, i -> "{x}" + i)).asList()).hasSize(FIELDS);
    }

    @Test
    void countsTheKeysOfALargeSlot() throws Exception {
        for (int i = 0; i < FIELDS; i += 1_000) {
            int first = i;
            String[] command = words("MSET", 2_000, word -> "{slot}" + (first + word / 2));
            assertThat(call(command)).isEqualTo(RespValue.ok());
        }
        String slot = call("CLUSTER", "KEYSLOT", "{slot}").asText();
        assertThat(call("CLUSTER", "COUNTKEYSINSLOT", slot)).isEqualTo(RespValue.integer(FIELDS));
        for (int i = 0; i < FIELDS; i += 1_000) {
            int first = i;
            call(words("UNLINK", 1_000, word -> "{slot}" + (first + word)));
        }
        assertThat(call("CLUSTER", "COUNTKEYSINSLOT", slot)).isEqualTo(RespValue.integer(0));
    }

    /** Anybody can compute keys with the same position. A scan visits them together. */
    @Test
    void survivesAScanOfKeysWithTheSamePosition() throws Exception {
        try (FakeServer other = new FakeServer(1)) {
            RespClient client = other.client();
            for (int i = 0; i < 101; i++) {
                byte[][] command = new byte[2_001][];
                command[0] = "MSET".getBytes(StandardCharsets.ISO_8859_1);
                for (int word = 1; word < command.length; word++) {
                    command[word] = collidingKey(i * 1_000 + (word - 1) / 2);
                }
                assertThat(Patience.get(client.send(command))).isEqualTo(RespValue.ok());
            }
            assertThat(Patience.get(client.send("SCAN", "0")).isError()).isTrue();
            assertThat(Patience.get(client.send("KEYS", "*")).isError()).isTrue();
        }
    }

    private static byte[] collidingKey(int number) {
        ByteBuffer key = ByteBuffer.allocate(16).order(ByteOrder.LITTLE_ENDIAN);
        key.put(0, String.format("{x}%05x", number).getBytes(StandardCharsets.ISO_8859_1));
        long z = 0x9E3779B97F4A7C15L + key.capacity() ^ key.getLong(0);
        z = (z ^ z >>> 30) * 0xBF58476D1CE4E5B9L;
        z = (z ^ z >>> 27) * 0x94D049BB133111EBL;
        return key.putLong(8, z ^ z >>> 31).array();
    }

    @Test
    void listsAllKeys() throws Exception {
        assertThat(new HashSet<>(call("KEYS", "*").asList())).hasSize(KEYS + 1);
        assertThat(call("KEYS", "{7000}12?").asList()).hasSize(10);
        assertThat(call("EXISTS", call("RANDOMKEY").asText())).isEqualTo(RespValue.integer(1));
    }
}

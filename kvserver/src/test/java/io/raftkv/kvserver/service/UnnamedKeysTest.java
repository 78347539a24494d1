package io.raftkv.kvserver.service;

import static io.raftkv.kvserver.service.RawClient.command;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.kvserver.command.Limits;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Scripts and SORT use keys that they do not name. A pipeline keeps the order for these keys too. */
class UnnamedKeysTest {
    private static final int ROUNDS = 100;
    private static final String SET = "return redis.call('set', KEYS[1] .. 'x', ARGV[1])";

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aReadFindsWhatTheScriptBeforeItHasWritten(boolean isPlain) throws Exception {
        check(isPlain, value -> List.of(command("EVAL", SET, "1", "{k}", value), command("GET", "{k}x")));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aReadFindsWhatTheTransactionBeforeItHasWritten(boolean isPlain) throws Exception {
        check(
                isPlain,
                value -> List.of(
                        command("MULTI"),
                        command("EVAL", SET, "1", "{k}", value),
                        command("EXEC"),
                        command("GET", "{k}x")));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aPatternFindsTheWriteBeforeIt(boolean isPlain) throws Exception {
        check(
                isPlain,
                value -> List.of(command("SET", "{k}x", value), command("SORT", "{k}list", "ALPHA", "GET", "{k}*")));
    }

    /** @param round returns commands that store a value, of which the last one reads it */
    private static void check(boolean isPlain, Function<String, List<byte[][]>> round) throws Exception {
        try (FakeServer server = new FakeServer(2, new Limits(1024, 1024), 8 << 20);
                RawClient client = new RawClient("RaftKV", isPlain ? server.plainPort() : server.port(), 2)) {
            assertThat(client.call("RPUSH", "{k}list", "x").isError()).isFalse();
            List<byte[][]> pipeline = new ArrayList<>();
            for (int i = 0; i < ROUNDS; i++) {
                pipeline.addAll(round.apply("<" + i + ">"));
            }

            List<RawReply> replies = client.exchange(pipeline);

            for (int i = 0; i < ROUNDS; i++) {
                assertThat(replies.get((i + 1) * pipeline.size() / ROUNDS - 1).toString())
                        .contains("<" + i + ">");
            }
        }
    }
}

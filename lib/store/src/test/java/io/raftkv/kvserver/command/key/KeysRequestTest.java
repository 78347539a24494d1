package io.raftkv.kvserver.command.key;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.kvserver.apply.CommandRunner;
import io.raftkv.kvserver.engine.Position;
import io.raftkv.resp.Glob;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

class KeysRequestTest {
    private static final int KEYS = 25_000;

    private final CommandRunner commands = new CommandRunner();

    private int walk(KeysRequest keys) {
        int walks = 0;
        for (long at = 0; at < Position.END && keys.wantsMore(); walks++) {
            at = keys.walk(commands.engine.read(0, CommandRunner.TIME_MS), at, Position.END);
        }
        return walks;
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    @Test
    void looksAtALimitedNumberOfKeysAtOnce() {
        for (int i = 0; i < KEYS; i++) {
            commands.run("set", "k" + i, "v");
        }

        KeysRequest all = new KeysRequest(bytes("*"), Long.MAX_VALUE);
        assertThat(walk(all)).isEqualTo(3);
        assertThat(all.answer(Position.END).asList()).hasSize(KEYS).doesNotHaveDuplicates();

        KeysRequest tooMany = new KeysRequest(bytes("*"), 100_000);
        assertThat(walk(tooMany)).isEqualTo(1);
        assertThat(tooMany.answer(0).errorMessage())
                .isEqualTo(
                        "ERR the reply would take more than 100000 bytes; use SCAN, or a pattern that fewer keys match");
    }

    @Test
    void goesOnWithAnExpensivePatternUntilASingleKeyIsTooMuch() {
        for (int i = 0; i < 100; i++) {
            commands.run("set", "a".repeat(500) + i, "v");
        }

        KeysRequest expensive = new KeysRequest(bytes("*" + "a".repeat(250) + "b*"), Long.MAX_VALUE);
        assertThat(walk(expensive)).isGreaterThan(1);
        assertThat(expensive.answer(Position.END).asList()).isEmpty();

        commands.run("set", "a".repeat(60_000), "v");
        KeysRequest stuck = new KeysRequest(bytes("*" + "a".repeat(30_000) + "b*"), Long.MAX_VALUE);
        walk(stuck);
        assertThat(stuck.answer(0)).isEqualTo(Glob.SPENT);
    }
}

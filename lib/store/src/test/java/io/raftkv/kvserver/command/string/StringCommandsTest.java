package io.raftkv.kvserver.command.string;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.kvserver.apply.CommandRunner;
import io.raftkv.kvserver.apply.DataCommands;
import io.raftkv.kvserver.command.Args;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Strings of the greatest length. RedisDifferenceTest compares the replies for short ones. */
class StringCommandsTest {
    private static final int LAST = (512 << 20) - 1;

    private final CommandRunner commands = new CommandRunner();

    private long replyBytes(String... words) {
        byte[][] args = Stream.of(words)
                .map(word -> word.getBytes(StandardCharsets.ISO_8859_1))
                .toArray(byte[][]::new);
        return DataCommands.get(words[0]).replyBytes(commands.engine.read(0, CommandRunner.TIME_MS), new Args(args, 2));
    }

    @Test
    void readsPartsOfLongStrings() {
        commands.run("setrange", "k", "" + LAST, "x");

        assertThat(commands.run("getrange", "k", "-2", "-1")).isEqualTo(RespValue.bulk("\0x"));
        assertThat(replyBytes("getrange", "k", "-2", "-1")).isEqualTo(2);
        assertThat(replyBytes("getrange", "k", "0", "-1")).isEqualTo(LAST + 1L);
    }

    @Test
    void doesNotCopyLongStringsWithoutNeed() {
        commands.run("setrange", "k", "" + LAST, "x");

        for (List<String> words : List.of(List.of("incr", "k"), List.of("incrby", "k", "1"))) {
            assertThat(commands.run(words.toArray(new String[0])))
                    .isEqualTo(RespValue.error("ERR value is not an integer or out of range"));
        }
        assertThat(commands.run("incrbyfloat", "k", "1")).isEqualTo(RespValue.error("ERR value is not a valid float"));
        assertThat(commands.run("append", "k", "x"))
                .isEqualTo(RespValue.error("ERR string exceeds maximum allowed size (proto-max-bulk-len)"));
        assertThat(commands.run("lcs", "k", "none"))
                .isEqualTo(RespValue.error(
                        "ERR Insufficient memory, transient memory for LCS exceeds proto-max-bulk-len"));
        assertThat(replyBytes("lcs", "k", "k")).isEqualTo(0);
        assertThat(commands.run("delex", "k", "IFEQ", "x")).isEqualTo(RespValue.integer(0));
    }
}

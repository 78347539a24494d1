package io.raftkv.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.protocol.CoordinatorCommands;
import io.raftkv.protocol.KvCommands;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.SubcommandTable;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Checks the rights to each command of the tables, so that no new command is forgotten. */
@Tag("full")
class EveryCommandTest {
    /** These work without any right. REQ, RKV.ONCE and RKV.SESSION are frames of commands that need their own right. */
    private static final Set<String> FREE =
            Set.of("auth", "hello", "quit", "req", "reset", "rkv.mark", "rkv.once", "rkv.session");

    /** These write only with the option STORE. XREADGROUP notes what it has delivered, but Redis sees only a read. */
    private static final Set<String> READING_WRITES = Set.of("georadius", "georadiusbymember", "sort", "xreadgroup");

    private static User user(String... rules) {
        return User.named("u").with(List.of(rules));
    }

    static Stream<CommandSpec> all() {
        return Stream.concat(KvCommands.all().stream().map(KvCommands::withHints), CoordinatorCommands.all().stream())
                .map(SubcommandTable::complete)
                .flatMap(command -> command.details().subcommands().isEmpty()
                        ? Stream.of(command)
                        : command.details().subcommands().stream());
    }

    /** Returns a request with keys, if the command has keys: each argument is "1", which is a key and a number of keys. */
    private static byte[][] request(CommandSpec command) {
        String[] words = new String[Math.max(4, Math.abs(command.arity()))];
        if (command.arity() > 0) {
            words = new String[command.arity()];
        }
        Arrays.fill(words, "1");
        String[] name = command.name().split("\\|");
        System.arraycopy(name, 0, words, 0, Math.min(name.length, words.length));
        if (command.name().startsWith("xread")) {
            String group = command.name().equals("xreadgroup") ? " group 1 1" : "";
            words = (command.name() + group + " streams 1 1").split(" ");
        }
        return Stream.of(words)
                .map(word -> word.getBytes(StandardCharsets.US_ASCII))
                .toArray(byte[][]::new);
    }

    private static boolean hasKeys(CommandSpec command) {
        return (command.firstKey() > 0 || command.finder() != null)
                && command.details().keySpecs().stream()
                        .noneMatch(keys -> keys.flags().contains("not_key"));
    }

    @ParameterizedTest
    @MethodSource("all")
    void needsTheCommand(CommandSpec command) {
        MissingRight missing = user("on", "nopass", "allkeys", "allchannels").check(command, request(command), 0);
        if (FREE.contains(command.name())) {
            assertThat(missing).isNull();
        } else {
            assertThat(missing).isNotNull();
            assertThat(missing.error("u")).startsWith("NOPERM").contains("'" + command.name() + "'");
        }
    }

    @ParameterizedTest
    @MethodSource("all")
    void needsTheKeys(CommandSpec command) {
        if (hasKeys(command)) {
            byte[][] request = request(command);
            assertThat(command.keys(request)).isNotEmpty();
            assertThat(user("+@all", "~other").check(command, request, 0)).isNotNull();
            assertThat(user("+@all", "~1").check(command, request, 0)).isNull();
        }
    }

    @ParameterizedTest
    @MethodSource("all")
    void aWriteNeedsTheRightToWrite(CommandSpec command) {
        if (hasKeys(command) && command.flags().contains("write") && !READING_WRITES.contains(command.name())) {
            assertThat(user("+@all", "%R~*").check(command, request(command), 0))
                    .isNotNull();
        }
    }

    /** The values must not get out by a command that also writes. */
    @ParameterizedTest
    @MethodSource("all")
    void aReadNeedsTheRightToRead(CommandSpec command) {
        boolean looksOnly = command.details().keySpecs().stream()
                .noneMatch(keys -> keys.flags().contains("access"));
        if (hasKeys(command) && command.flags().contains("readonly") && !looksOnly) {
            assertThat(user("+@all", "%W~*").check(command, request(command), 0))
                    .isNotNull();
        }
    }

    /** As in Redis, the last destination counts. */
    @Test
    void theRightToReadAKeyDoesNotLetCommandsStoreThere() {
        for (String request : List.of(
                "GEORADIUS a 0 0 1 m STORE a",
                "GEORADIUS a 0 0 1 m STORE b STORE a",
                "GEORADIUS a 0 0 1 m STOREDIST b STORE a",
                "GEORADIUSBYMEMBER a m 1 m STORE b STOREDIST a",
                "SORT a STORE b STORE a")) {
            byte[][] args = Stream.of(request.split(" "))
                    .map(word -> word.getBytes(StandardCharsets.US_ASCII))
                    .toArray(byte[][]::new);
            CommandSpec command = KvCommands.withHints(KvCommands.get(request.split(" ")[0]));
            assertThat(user("+@all", "%R~a", "~b").check(command, args, 0))
                    .as(request)
                    .isNotNull();
        }
    }
}

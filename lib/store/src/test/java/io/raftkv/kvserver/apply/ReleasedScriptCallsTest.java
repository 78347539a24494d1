package io.raftkv.kvserver.apply;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.access.User;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.protocol.DisabledCommands;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.protocol.KvCommands;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.RespValue;
import io.raftkv.testkit.Releases;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A script can call any name, and store the error. So the table of commands is log format: at a released level, each row keeps its arity
 * and its rights, and later rows are unknown. That also holds for commands that no shard executes.
 */
class ReleasedScriptCallsTest {
    private static final String FILE = "script-calls.txt";
    private static final User READER = User.parse("reader on nopass ~* &* +@read +@scripting");
    private static final int MOST_ARGUMENTS = 4;

    static Stream<String> releases() {
        return Releases.commits().stream().skip(1); // The first one has no such record.
    }

    @ParameterizedTest
    @MethodSource("releases")
    void scriptsOfAReleasedLevelSeeTheSameCommands(String commit) throws Exception {
        assertThat(lines(Releases.level(commit)))
                .as("what scripts of %s see; a new or changed row needs a Feature", commit)
                .containsExactlyInAnyOrderElementsOf(Files.readAllLines(Releases.file(commit, FILE)));
    }

    @Test
    @EnabledIfSystemProperty(named = "record", matches = ".+")
    void record() throws Exception {
        Files.write(
                Releases.file(System.getProperty("record"), FILE),
                lines(FeatureLevel.NEWEST),
                StandardOpenOption.CREATE_NEW);
    }

    /** Returns a line for each command that is known. */
    private static List<String> lines(int level) throws IOException, CommandException {
        LoneShard shard = new LoneShard(0, false);
        List<String> unknown = replies(shard, level, "no-such-command");
        List<String> lines = new ArrayList<>();
        for (CommandSpec command : KvCommands.all()) {
            List<CommandSpec> subcommands = command.details().subcommands();
            for (CommandSpec spec : subcommands.isEmpty() ? List.of(command) : subcommands) {
                List<String> replies = replies(shard, level, spec.name());
                if (!replies.equals(unknown)) {
                    lines.add(spec.name() + " " + replies);
                }
            }
        }
        return lines;
    }

    /** Returns the beginnings of the replies to a command with more and more arguments. */
    private static List<String> replies(LoneShard shard, int level, String name) throws CommandException {
        List<String> words = new ArrayList<>(List.of("EVAL", "return redis.pcall(unpack(ARGV))", "1", "1"));
        words.addAll(List.of(name.split("\\|")));
        List<String> replies = new ArrayList<>();
        for (int arguments = 0; arguments <= MOST_ARGUMENTS; arguments++, words.add("1")) {
            byte[][] args = RightsEncoder.addTo(
                    words.stream().map(word -> word.getBytes(UTF_8)).toArray(byte[][]::new),
                    READER,
                    DisabledCommands.NONE,
                    level);
            RespValue reply = shard.apply(CommandEncoder.encode(
                    DataCommands.get(CommandSpec.lowerCase(args[0])), level, args, LoneShard.LIMITS));
            String text =
                    new String(reply.toBytes(), UTF_8).replaceAll("\\s+", " ").strip();
            replies.add(text.substring(0, Math.min(text.length(), 20)));
        }
        return replies;
    }
}

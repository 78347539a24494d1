package io.raftkv.kvserver.apply;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Errors;
import io.raftkv.kvserver.command.Limits;
import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.command.Watched;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.PageEngine;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.session.SessionCommand;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Every replica executes a transaction at once, so its time and its memory must have limits. */
@Tag("full")
class TransactionLimitsTest {
    private static final Limits LIMITS = new Limits(64 << 10, 8 << 20);

    private final PageEngine engine = new PageEngine();
    private final CommandLog log = new CommandLog();
    private long index;

    private static Queued command(String... words) {
        return new Queued(
                0,
                DataCommands.get(words[0]),
                Stream.of(words)
                        .map(word -> word.getBytes(StandardCharsets.ISO_8859_1))
                        .toArray(byte[][]::new));
    }

    private static List<Watched> watched(int count) {
        Key key = Key.of(new byte[] {'w'});
        return Collections.nCopies(count, new Watched(0, key, 0));
    }

    private List<RespValue> execute(List<Watched> watched, int times, Queued command) throws CommandException {
        return execute(watched, Collections.nCopies(times, command));
    }

    private List<RespValue> execute(List<Queued> commands) throws CommandException {
        return execute(List.of(), commands);
    }

    private List<RespValue> execute(List<Watched> watched, List<Queued> commands) throws CommandException {
        Bytes entry = CommandEncoder.transaction(2, watched, commands, LIMITS);
        int header = SessionCommand.plain(entry).length() - entry.length();
        return log.apply(new EntryInfo(++index, 0, 1_000), entry.slice(header, entry.length()), engine)
                .asList();
    }

    /** Returns how many of many equal commands are executed. */
    private long executed(String... words) throws CommandException {
        return execute(List.of(), 10_000, command(words)).stream()
                .filter(reply -> !reply.isError())
                .count();
    }

    @Test
    void comparesAnyNumberOfWatchedKeys() throws Exception {
        assertThat(execute(watched(100_001), 1, command("set", "k", "v"))).containsExactly(RespValue.ok());
    }

    @Test
    void refusesAnEntryThatIsTooLong() {
        String value = "v".repeat(7 << 20);
        assertThatThrownBy(() ->
                        CommandEncoder.transaction(2, watched(500_000), List.of(command("set", "k", value)), LIMITS))
                .isInstanceOf(CommandException.class);
    }

    @Test
    void limitsTheReplies() throws Exception {
        execute(List.of(), 1, command("set", "k", "v".repeat(100_000)));
        assertThat(executed("get", "k")).isBetween(100L, 1_000L);
        assertThat(executed("getex", "k")).isBetween(100L, 1_000L);
    }

    @Test
    void countsTheStepsOfPatterns() throws Exception {
        execute(List.of(), 1, command("hset", "k", "a".repeat(20_000), "v"));
        assertThat(executed("hscan", "k", "0", "MATCH", "*" + "a".repeat(200) + "b"))
                .isBetween(10L, 100L);
    }

    /** Each copy is a short command. The leader cannot refuse them, because they are in the log before the memory is full. */
    @Test
    void limitsTheMemoryThatOneEntryTakes() throws Exception {
        execute(List.of(), 1, command("set", "{k}", "v".repeat(1 << 20)));
        List<Queued> copies = new ArrayList<>();
        for (int i = 0; i < 300; i++) {
            copies.add(command("copy", "{k}", "{k}" + i));
        }
        List<RespValue> replies = execute(copies);
        assertThat(replies.get(100)).isEqualTo(RespValue.integer(1));
        assertThat(replies.get(299)).isEqualTo(Errors.NO_MEMORY_REPLY);
        assertThat(engine.bytes()).isBetween(100L << 20, 150L << 20);
        assertThat(execute(List.of(), 1, command("copy", "{k}", "{k}299"))).containsExactly(RespValue.integer(1));
        assertThat(execute(List.of(command("setbit", "{k}b", "4000000000", "1"), command("set", "{k}c", "v"))))
                .containsExactly(RespValue.integer(0), RespValue.ok());
    }

    @Test
    void countsTheStepsOfScripts() throws Exception {
        assertThat(executed("eval", "for i = 1, 1e5 do end return 1", "0")).isBetween(10L, 200L);
    }

    /** A leader that has applied the writes of earlier leaders must not expect as much work from the next one. */
    @Test
    void knowsTheStepsOfTheLastWriteAlone() throws Exception {
        execute(List.of(), 100, command("eval", "for i = 1, 1e4 do end return 1", "0"));
        assertThat(log.lastSteps()).isGreaterThan(10_000);
        execute(List.of(), 1, command("set", "k", "v"));
        assertThat(log.lastSteps()).isLessThan(10);
    }

    @Test
    void countsTheDigitsOfNumbers() throws Exception {
        assertThat(executed("incrbyfloat", "k", "1e4900")).isBetween(10L, 200L);
        assertThat(executed("hincrbyfloat", "h", "f", "1e4900")).isBetween(10L, 200L);
        assertThat(executed("incrbyfloat", "short", "1e-7")).isEqualTo(10_000);
    }
}

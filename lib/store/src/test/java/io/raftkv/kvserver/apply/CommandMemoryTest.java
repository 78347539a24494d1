package io.raftkv.kvserver.apply;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Limits;
import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.engine.PageEngine;
import io.raftkv.protocol.Feature;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.MemoryState;
import io.raftkv.raft.session.SessionCommand;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A command counts the memory that it keeps, and no other. */
@Tag("full")
class CommandMemoryTest {
    private static final Limits LIMITS = new Limits(1024, 8 << 20);
    private static final int SIZE = 2_000;
    private static final long LITTLE = 64 << 10;
    private static final long MUCH = 64 << 20;

    private static final String FILL = """
            for i = 1, ARGV[1] do
                redis.call('sadd', 'set', i)
                redis.call('zadd', 'zset', i, i)
                redis.call('geoadd', 'geo', 13 + i / 1e5, 52, i)
                redis.call('rpush', 'list', 'x')
                redis.call('append', 'text', 'x')
                redis.call('xadd', 'stream', i, 'f', 'v')
            end
            redis.call('xadd', 'short', 1, 'f', 'v')
            redis.call('xgroup', 'create', 'short', 'new', 0)
            redis.call('xgroup', 'create', 'stream', 'new', 0)
            redis.call('xgroup', 'create', 'stream', 'old', 0)
            redis.call('xreadgroup', 'group', 'old', 'c', 'streams', 'stream', '>')""";

    private final PageEngine engine = new PageEngine();
    private final CommandLog log = new CommandLog();
    private long index;

    @BeforeEach
    void fill() throws CommandException {
        assertThat(run(MUCH, "eval", FILL, "0", "" + SIZE).isError()).isFalse();
    }

    private static Queued command(String... words) {
        byte[][] args = Stream.of(words)
                .map(word -> word.getBytes(StandardCharsets.UTF_8))
                .toArray(byte[][]::new);
        return new Queued(1, DataCommands.get(words[0]), args);
    }

    private RespValue apply(long bytes, Bytes write) {
        Bytes allowed = Allowance.of(MemoryState.FREE, Long.MAX_VALUE, bytes, log.addedBytes())
                .before(write);
        return log.apply(
                new EntryInfo(++index, 0, 1_000_000),
                allowed.slice(SessionCommand.payloadAt(allowed), allowed.length()),
                engine);
    }

    private RespValue run(long bytes, String... words) throws CommandException {
        return apply(bytes, CommandEncoder.encodeOnce(command(words), Feature.WHOLE_WRITES.level(), LIMITS, 1, 1));
    }

    /** The script drops the reply, so that only the command can count it. */
    private RespValue inScript(long bytes, String command) throws CommandException {
        String script = "return type(redis.call('" + command.replace(" ", "', '") + "'))";
        return run(bytes, "eval", script, "0");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "sintercard 2 set set",
                "sdiff set set",
                "sdiffstore result set set",
                "zintercard 2 zset set",
                "zdiff 2 zset set",
                "zdiffstore result 2 set zset",
                "geosearch geo frommember 1 bybox 0.001 10 km",
                "xpending stream old idle 1000 - + 10",
                "xautoclaim stream old d 1000 0 count 1000"
            })
    void aSmallResultNeedsLittleMemory(String command) throws CommandException {
        assertThat(inScript(LITTLE, command).isError()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "sinterstore result set set",
                "zunionstore result 2 zset set",
                "zinterstore result 2 zset set",
                "geosearchstore result geo frommember 1 byradius 10 km",
                "xreadgroup group new c streams stream >",
                "xreadgroup group old c streams stream 0",
                "xautoclaim stream old d 0 0 count 2000 justid"
            })
    void aLargeResultIsRefusedAndNotCut(String command) throws CommandException {
        long before = engine.bytes();
        assertThat(run(LITTLE, command.split(" ")).errorMessage()).contains("maxWriteBytes");
        assertThat(inScript(LITTLE, command).errorMessage()).contains("maxWriteBytes");
        assertThat(engine.bytes()).isEqualTo(before);
    }

    @Test
    void theTablesOfACommandCount() throws CommandException {
        assertThat(inScript(LITTLE, "lcs text text len").errorMessage()).contains("maxWriteBytes");
    }

    @Test
    void anEntryCountsAsOftenAsItIsClaimed() throws CommandException {
        String[] claim = ("xclaim stream old d 0" + " 1".repeat(SIZE)).split(" ");
        assertThat(run(LITTLE, claim).errorMessage()).contains("maxWriteBytes");
    }

    @Test
    void aDeliveryEndsEarlyIfItCannotBeRefusedAnyMore() throws CommandException {
        RespValue reply = run(LITTLE, "xreadgroup group new c streams short stream > >".split(" "));
        assertThat(reply.isError()).isFalse();
        assertThat(run(MUCH, "xpending", "stream", "new").asList().get(0).asLong())
                .isBetween(1L, SIZE - 1L);
    }
}

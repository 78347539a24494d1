package io.raftkv.kvserver.apply;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftkv.access.MissingRight;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Errors;
import io.raftkv.kvserver.command.Limits;
import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.engine.NoRoomException;
import io.raftkv.kvserver.engine.PageEngine;
import io.raftkv.protocol.Feature;
import io.raftkv.raft.ApplyElsewhere;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.MemoryState;
import io.raftkv.raft.session.SessionCommand;
import io.raftkv.resp.RespValue;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Applies each write on two replicas. One of them repeats long writes, as a shard does that moves to another thread. */
@Tag("full")
class WholeWritesTest {
    private static final Limits LIMITS = new Limits(64 << 10, 8 << 20);
    private static final long STEPS = 20_000_000;
    private static final long BYTES = 64 << 20;
    private static final String FILL = "for i = 1, ARGV[1] do redis.call('rpush', KEYS[1], i) end";

    private final Replica inPlace = new Replica(false);
    private final Replica moving = new Replica(true);
    private MemoryState memory = MemoryState.FREE;
    private long steps = STEPS;
    private long bytes = BYTES;
    private long resultRoom = Long.MAX_VALUE;
    private long index;
    private int level = Feature.WHOLE_WRITES.level();

    /** The added bytes when all further writes were proposed; negative if each is proposed after the one before was applied. */
    private long proposedAt = -1;

    private static final class Replica implements LongWork, CommandLog.ScriptListener {
        final PageEngine engine = new PageEngine();
        final CommandLog log = new CommandLog(this);
        final List<String> messages = new ArrayList<>();
        final boolean moves;
        boolean isAway;
        int longWrites;
        long reservedBytes;
        long compilerRoom = Long.MAX_VALUE;
        final List<Long> argumentBytes = new ArrayList<>();

        Replica(boolean moves) {
            this.moves = moves;
            log.listenToScripts(this);
        }

        @Override
        public void begin(String name) {
            leaveHome();
            longWrites++;
        }

        @Override
        public void reserveMemory(long bytes) {
            reservedBytes = bytes;
        }

        @Override
        public void countArguments(long bytes) {
            argumentBytes.add(bytes);
        }

        @Override
        public void countCompiler(long bytes) {
            assertThat(isAway || !moves)
                    .as("long texts are compiled away from the loop")
                    .isTrue();
            if (bytes > compilerRoom) {
                throw new NoRoomException(bytes, compilerRoom);
            }
        }

        @Override
        public void leaveHome() {
            if (moves && !isAway) {
                throw new ApplyElsewhere(Runnable::run);
            }
        }

        @Override
        public void published(int database, boolean isInShard, byte[] channel, byte[] message) {
            messages.add(new String(message, StandardCharsets.UTF_8));
        }

        @Override
        public void refused(String user, MissingRight missing) {
            throw new AssertionError(user);
        }

        RespValue apply(EntryInfo entry, Bytes write, long resultRoom) {
            Bytes command = write.slice(SessionCommand.payloadAt(write), write.length());
            isAway = false;
            try {
                return log.applyWithin(entry, command, resultRoom, engine);
            } catch (ApplyElsewhere e) {
                isAway = true;
                return log.applyWithin(entry, command, resultRoom, engine);
            }
        }

        byte[] state() throws IOException {
            ByteArrayOutputStream out = new ByteArrayOutputStream();
            log.freeze().writeTo(out);
            try (var frozen = engine.freeze()) {
                frozen.writeTo(out);
            }
            return out.toByteArray();
        }
    }

    @AfterEach
    void replicasAreEqual() throws IOException {
        assertThat(moving.state()).isEqualTo(inPlace.state());
        assertThat(moving.messages).isEqualTo(inPlace.messages);
    }

    private static Queued command(String... words) {
        byte[][] args = Stream.of(words)
                .map(word -> word.getBytes(StandardCharsets.UTF_8))
                .toArray(byte[][]::new);
        return new Queued(1, DataCommands.findOnDatabase(words[0]), args);
    }

    private RespValue apply(Bytes write) {
        Bytes allowed = Allowance.of(memory, steps, bytes, proposedAt < 0 ? inPlace.log.addedBytes() : proposedAt)
                .before(write);
        EntryInfo entry = new EntryInfo(++index, 0, 1_000_000);
        RespValue reply = inPlace.apply(entry, allowed, resultRoom);
        assertThat(moving.apply(entry, allowed, resultRoom)).isEqualTo(reply);
        return reply;
    }

    private RespValue run(String... words) throws CommandException {
        return apply(CommandEncoder.encodeOnce(command(words), level, LIMITS, 1, 1));
    }

    private RespValue exec(Queued... commands) throws CommandException {
        return apply(CommandEncoder.transaction(Feature.WHOLE_WRITES.level(), List.of(), List.of(commands), LIMITS));
    }

    private RespValue eval(String script) throws CommandException {
        return run("eval", script, "0");
    }

    /** Expects an error, and the same state as before. */
    private void assertUndone(Callable<RespValue> write, String error) throws Exception {
        byte[] before = inPlace.state();
        assertThat(write.call().errorMessage()).contains(error).endsWith("nothing was changed");
        assertThat(inPlace.state()).isEqualTo(before);
        assertThat(inPlace.messages).isEmpty();
    }

    @Test
    void aScriptIsUndoneIfTheCopiesOfItsResultDoNotFit() throws Exception {
        String script = "redis.call('incr', 'n') return string.rep('x', 20e6)";
        assertThat(eval(script)).isInstanceOf(RespValue.Bulk.class);

        level = Feature.KEPT_RESULTS.level();

        assertUndone(() -> eval(script), "OOM");
        assertThat(eval(script.replace("20e6", "15e6"))).isInstanceOf(RespValue.Bulk.class);
    }

    /** A region of 1 MiB holds two of the smaller values, or one of the larger ones. */
    @ParameterizedTest
    @CsvSource({"350000, 130", "530000, 80"})
    void largeValuesCountWithTheRestOfTheirRegions(int length, int count) throws Exception {
        String values = "local t = {} for i = 1, %d do t[i] = string.rep('x', %d) .. i end".formatted(count, length);
        for (int i = 0; i < count; i++) {
            run("rpush", "k", "x".repeat(length));
        }
        bytes = 60_000_000;
        List<String> scripts = List.of(values, "redis.call('sort', 'k', 'by', 'nosort', 'get', 'none')");
        for (String script : scripts) {
            assertThat(eval(script).isError()).as(script).isFalse();
        }

        level = Feature.PADDED_ARRAYS.level();

        for (String script : scripts) {
            assertUndone(() -> eval(script), "OOM");
        }
    }

    @Test
    void newValuesCountWithTheRestOfTheirRegionsUntilTheyAreReplaced() throws Exception {
        String push = "local s = string.rep('x', 530000) for i = 1, 70 do redis.call('rpush', 'k', s) end";
        assertThat(eval(push).isError()).isFalse();
        run("del", "k");

        level = Feature.PADDED_ARRAYS.level();

        assertUndone(() -> eval(push), "OOM");
        String replace = push.replace("70", "200").replace("'rpush', 'k',", "'hset', 'k', 'field',");
        assertThat(eval(replace).isError()).isFalse();
    }

    /** Each reply has 9 MB. The first limit has room for two copies of it. */
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "append k V | getex k; getex k ex 100; set k v nx get; set k v get",
                "append k V | getset k v",
                "append k V | getdel k",
                "rpush k V | sort k by nosort; lrange k 0 -1; lpop k 30",
                "rpush k V | blmpop 0 1 k right count 30",
                "sadd k V | srandmember k -30; spop k 29",
                "zadd k 1 V | zpopmin k 30",
                "zadd k 1 V | zmpop 1 k max count 29",
                "hset k N V | hgetex k ex 100 fields 30 ALL; hgetdel k fields 30 ALL",
                "xadd s N f V | xreadgroup group g a streams s >; xreadgroup group g a streams s 0;"
                        + " xclaim s g b 0 ALL; xautoclaim s g c 0 0"
            })
    void aCommandChangesNothingIfTheCopiesOfItsResultDoNotFit(String fill, String commands) throws Exception {
        level = Feature.KEPT_RESULTS.level();
        run("xgroup", "create", "s", "g", "0", "mkstream");
        List<String> numbers =
                IntStream.rangeClosed(1, 30).mapToObj(Integer::toString).toList();
        for (String number : numbers) {
            run(fill.replace("N", number)
                    .replace("V", number + "x".repeat(300_000))
                    .split(" "));
        }

        for (String command : commands.split("; ")) {
            String[] words = command.replace("ALL", String.join(" ", numbers)).split(" ");
            bytes = 22_000_000;
            byte[] before = inPlace.state();
            RespValue refusal = run(words);
            assertThat(refusal.isError()).as(command).isTrue();
            assertThat(refusal.errorMessage()).startsWith("OOM");
            assertThat(inPlace.state()).as(command).isEqualTo(before);
            bytes = 30_000_000;
            assertThat(run(words).heapBytes()).as(command).isGreaterThan(8_700_000);
            assertThat(moving.reservedBytes).as(command).isGreaterThan(2 * 8_700_000);
        }
    }

    @ParameterizedTest
    @CsvSource({"1, 1000000, #, 70", "10000, 1, #, 200", "10000, 1, nothing, 200"})
    void eachItemOfAPatternOfSortCounts(int elements, int length, String pattern, int patterns) throws Exception {
        steps = 10 * STEPS;
        level = Feature.KEPT_RESULTS.level();
        run(("rpush k" + (" " + "x".repeat(length)).repeat(elements)).split(" "));

        for (String end : List.of("", " store to")) {
            String[] words = ("sort k alpha" + (" get " + pattern).repeat(patterns) + end).split(" ");
            assertUndone(() -> run(words), "OOM");
        }
    }

    @Test
    void theLargestJobNeedsOnlyTwoCopies() throws Exception {
        level = Feature.KEPT_RESULTS.level();
        String job = "x".repeat(LIMITS.maxValueBytes());
        run("rpush", "k", job);
        run("xadd", "s", "1", "f", job);
        run("xgroup", "create", "s", "g", "0");
        bytes = 17 << 20;

        for (String take : List.of("blpop k 0", "xreadgroup group g a streams s >", "xautoclaim s g b 0 0")) {
            assertThat(run(take.split(" ")).heapBytes()).as(take).isGreaterThan(job.length());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"error(s)", "error({err = s})", "return {err = s}", "return {{ok = s}}"})
    void theTextInTheResultOfAScriptCounts(String end) throws Exception {
        level = Feature.KEPT_RESULTS.level();
        Queued script = command("eval", "redis.call('incr', 'n') local s = string.rep('\\255', 2e5) " + end, "0");
        List<Queued> many = Collections.nCopies(40, script);
        run("set", "n", "0");

        assertUndone(() -> apply(CommandEncoder.transaction(level, List.of(), many, LIMITS)), "OOM");
        assertThat(apply(CommandEncoder.pipelineOnce(level, false, many, LIMITS, 1, 1))
                        .asList()
                        .size())
                .isBetween(1, many.size() - 1);
    }

    @Test
    void anErrorQuotesOnlyTheStartOfAHugeArgument() throws Exception {
        String[] words = {"xpending", "s", "g".repeat(1 << 20)};
        assertThat(run(words).errorMessage().length()).isGreaterThan(1 << 20);

        level = Feature.KEPT_RESULTS.level();
        assertThat(run(words).errorMessage().length()).isLessThan(1 << 17);
    }

    @Test
    void largeResultsRecallOnlyTheWritesThatWereProposedBefore() throws Exception {
        level = Feature.KEPT_RESULTS.level();
        run("set", "large", "x".repeat(3 << 20));
        proposedAt = inPlace.log.addedBytes();

        run("getex", "large");
        assertThat(run("incr", "n")).isEqualTo(RespValue.integer(1));
        run("getex", "large");
        assertThat(run("incr", "n")).isSameAs(Recall.RESULT);
        assertThat(AnswerCodec.INSTANCE.isKept(Recall.RESULT)).isFalse();

        proposedAt = -1;
        assertThat(run("incr", "n")).isEqualTo(RespValue.integer(2));
    }

    @Test
    void aWriteChangesNothingIfItsResultHasNoRoom() throws Exception {
        level = Feature.KEPT_RESULTS.level();
        run("rpush", "jobs", "x".repeat(2_000), "x".repeat(5 << 20));
        run("set", "text", "x".repeat(2_000));
        byte[] before = inPlace.state();
        resultRoom = 1_000;

        assertThat(run("lpop", "jobs")).isNull();
        assertThat(run("rpop", "jobs")).isNull();
        assertThat(run("getset", "text", "y".repeat(2 << 20))).isNull();
        assertThat(exec(command("publish", "channel", "taken"), command("lpop", "jobs")))
                .isNull();
        for (String kind : List.of("ok", "err")) {
            assertThat(eval("return {" + kind + " = redis.call('lpop', 'jobs')}"))
                    .isNull();
        }

        assertThat(inPlace.state()).isEqualTo(before);
        assertThat(inPlace.messages).isEmpty();
        assertThat(run("set", "text", "y".repeat(2 << 20))).isEqualTo(RespValue.ok());
        assertThat(run("set", "text", "z".repeat(900_000))).isEqualTo(RespValue.ok());
        assertThat(run("rpush", "jobs", "z".repeat(900_000))).isEqualTo(RespValue.integer(3));
    }

    @Test
    void aPipelineEndsBeforeTheResultThatHasNoRoom() throws Exception {
        level = Feature.KEPT_RESULTS.level();
        String job = "x".repeat(400);
        run("rpush", "jobs", job, job, job);
        Queued pop = command("lpop", "jobs");
        resultRoom = 1_000;

        RespValue replies = apply(CommandEncoder.pipelineOnce(level, false, List.of(pop, pop, pop), LIMITS, 1, 1));

        assertThat(replies.asList()).hasSize(2);
        assertThat(run("llen", "jobs")).isEqualTo(RespValue.integer(1));
    }

    @Test
    void aSessionKeepsTheDigitsOfAnIncrement() throws Exception {
        level = Feature.KEPT_RESULTS.level();
        String digits = "0.10000000000000001";

        Bytes kept = AnswerCodec.INSTANCE.encode(run("increx", "n", "byfloat", digits));

        assertThat(((RespValue) AnswerCodec.INSTANCE.decode(kept)).asList())
                .map(RespValue::asText)
                .containsExactly(digits, digits);
    }

    @Test
    void shortArgumentsCountWithTheirObjectsUntilTheEndOfTheirCommand() throws CommandException {
        String[] words = ("del" + " abcdefg".repeat(40_000)).split(" ");
        run("del", "a");
        assertThat(moving.argumentBytes).isEmpty();

        run(words);
        assertThat(moving.argumentBytes)
                .anyMatch(counted -> counted > 40_000 * 30)
                .endsWith(0L);
        moving.argumentBytes.clear();
        exec(command(words));
        assertThat(moving.argumentBytes)
                .anyMatch(counted -> counted > 40_000 * 30)
                .endsWith(0L);
    }

    @Test
    void aTransactionReadsAndDeletesALongList() throws Exception {
        run("eval", FILL, "1", "q", "120000");
        List<RespValue> replies =
                exec(command("lrange", "q", "0", "-1"), command("del", "q")).asList();
        assertThat(replies.get(0).asList()).hasSize(120_000);
        assertThat(replies.get(1)).isEqualTo(RespValue.integer(1));
        assertThat(moving.longWrites).isEqualTo(2);
    }

    @Test
    void shortWritesStayOnTheLoop() throws Exception {
        run("eval", FILL, "1", "q", "100");
        exec(command("lpop", "q"), command("set", "k", "v"));
        assertThat(moving.longWrites).isZero();
    }

    @Test
    void aTransactionAtALimitChangesNothing() throws Exception {
        run("eval", FILL, "1", "q", "30000");
        run("sadd", "s", "a", "b", "c");
        Queued[] commands = {
            command("spop", "s"),
            command("eval", "return redis.call('time')", "0"),
            command("lrange", "q", "0", "-1"),
            command("del", "q")
        };
        steps = 100_000;
        assertUndone(() -> exec(commands), "maxWriteSteps");
        steps = STEPS;
        bytes = 1 << 20;
        assertUndone(() -> exec(commands), "maxWriteBytes");
    }

    @Test
    void anErrorOfRedisKeepsTheRestOfATransaction() throws Exception {
        List<RespValue> replies = exec(command("set", "k", "v"), command("lpush", "k", "x"), command("set", "j", "v"))
                .asList();
        assertThat(replies.get(1).errorMessage()).startsWith("WRONGTYPE");
        assertThat(eval("redis.call('del', 'k') error('stop')").isError()).isTrue();
        assertThat(run("exists", "k", "j")).isEqualTo(RespValue.integer(1));
    }

    @Test
    void anEndlessScriptChangesNothingAndCannotCatchItsLimit() throws Exception {
        run("set", "n", "0");
        steps = 1_000_000;
        assertUndone(
                () -> eval("redis.call('flushall') redis.call('publish', 'c', 'm') while true do end"),
                "maxWriteSteps");
        assertUndone(() -> eval("while true do pcall(redis.pcall, 'incr', 'n') end"), "maxWriteSteps");
    }

    @Test
    void otherLimitsOfOursEndTheWholeUnit() throws Exception {
        run("set", "k", "v");
        assertUndone(
                () -> eval("redis.call('del', 'k') redis.pcall('get', string.rep('x', 70000))"),
                "longer than the limit");
        assertUndone(
                () -> exec(command("del", "k"), command("xgroup", "create", "s", "g".repeat(2_000), "$", "mkstream")),
                "allowed are");
    }

    @Test
    void aScriptMayCatchARefusalOfOursButIsUndoneOtherwise() throws Exception {
        run("set", "k", "v");
        assertUndone(() -> eval("redis.call('del', 'k') redis.call('info')"), "not allowed from script");
        assertThat(eval("redis.pcall('info') return redis.call('del', 'k')")).isEqualTo(RespValue.integer(1));
    }

    @Test
    void aScriptCannotFillTheHeap() throws Exception {
        run("set", "k", "v");
        bytes = 8 << 20;
        for (String script : List.of(
                "local s = string.rep('x', 100000) for i = 1, 400 do redis.call('setrange', 'k', i * 100000, s) end",
                "for i = 1, 100000 do redis.call('setbit', 'k', i * 39999, 1) end",
                "for i = 1, 400 do redis.call('set', 'a', string.rep('x', 100000)) redis.call('rename', 'a', i) end",
                "local s = string.rep('x', 100) for i = 1, 1e6 do redis.call('hset', 'h', i, s) end",
                "local t = {} for i = 1, 1e6 do t[i] = {i} end")) {
            assertUndone(() -> eval(script), "maxWriteBytes");
        }
    }

    @Test
    void memoryThatAScriptHasGivenBackDoesNotCount() throws Exception {
        bytes = 8 << 20;
        assertThat(eval("for i = 1, 300 do redis.call('set', 'k', string.rep('x', 100000)) end return 1"))
                .isEqualTo(RespValue.integer(1));
        assertThat(inPlace.engine.heapBytes()).isLessThan(1 << 20);
        assertThat(eval("local s = '' for i = 1, 2000 do s = s .. string.rep('x', 37) end return #s"))
                .isEqualTo(RespValue.integer(74_000));
    }

    @Test
    void aSingleCommandStopsBeforeItsFirstChange() throws Exception {
        run("eval", FILL, "1", "q", "30000");
        bytes = 1 << 20;
        assertUndone(() -> run("copy", "q", "r"), "maxWriteBytes");
        assertUndone(() -> run("sort", "q", "store", "q"), "maxWriteBytes");
        assertThat(run("lrem", "q", "0", "29999")).as("needs no memory").isEqualTo(RespValue.integer(1));
    }

    @Test
    void aLongStringIsCopiedWithMemoryForOneCopy() throws Exception {
        run("setrange", "k", "6000000", "end");
        run("setrange", "k", "65534", "across");
        run("pexpire", "k", "5000");
        bytes = 7 << 20;
        assertThat(run("copy", "k", "j")).isEqualTo(RespValue.integer(1));
        assertThat(run("pttl", "j")).isEqualTo(RespValue.integer(5_000));
        bytes = BYTES;
        assertThat(run("get", "j").equals(run("get", "k"))).isTrue();
    }

    @Test
    void writesThatWereProposedTogetherShareTheirMemory() throws Exception {
        run("set", "k", "v".repeat(5 << 20));
        bytes = 12 << 20;
        proposedAt = inPlace.log.addedBytes();
        run("setbit", "gap", "4294967295", "1");
        assertThat(run("copy", "k", "a")).isEqualTo(RespValue.integer(1));
        assertThat(run("copy", "k", "b")).isEqualTo(RespValue.integer(1));
        assertUndone(() -> run("copy", "k", "c"), "maxWriteBytes");
    }

    @Test
    void eachMessageOfALongScriptIsSentOnce() throws Exception {
        eval("for i = 1, 40000 do redis.call('publish', 'c', i) end");
        assertThat(inPlace.messages).hasSize(40_000).startsWith("1").endsWith("40000");
    }

    @Test
    void aPipelineEndsBeforeALongCommand() throws Exception {
        run("eval", FILL, "1", "q", "30000");
        List<Queued> commands = List.of(command("incr", "n"), command("lrem", "q", "0", "x"), command("incr", "n"));
        assertThat(apply(CommandEncoder.pipelineOnce(Feature.WHOLE_WRITES.level(), false, commands, LIMITS, 1, 1)))
                .isEqualTo(RespValue.array(RespValue.integer(1)));
        assertThat(apply(CommandEncoder.pipelineOnce(
                        Feature.WHOLE_WRITES.level(), false, commands.subList(1, 3), LIMITS, 1, 2)))
                .isEqualTo(RespValue.array(RespValue.integer(0), RespValue.integer(2)));
    }

    @Test
    void eachWayToALongScriptAsksForTheMemoryOfTheCompiler() throws Exception {
        level = Feature.KEPT_RESULTS.level();
        String table = "return {" + "1,".repeat(50_000) + "}";
        Replica small = new Replica(true);
        small.compilerRoom = 2 << 20;
        Queued eval = command("eval", table, "0");
        for (Bytes write : List.of(
                CommandEncoder.encode(eval.command(), level, eval.args(), LIMITS),
                store("SCRIPT", "LOAD", table),
                store("FUNCTION", "LOAD", "#!lua name=a\n" + table))) {
            assertThatThrownBy(() -> small.apply(new EntryInfo(1, 0, 0), write, resultRoom))
                    .isInstanceOf(NoRoomException.class);
        }

        for (int i = 0; i < 20; i++) { // Each of them would fit.
            inPlace.log.scripts().load(("return {" + "1,".repeat(10_000 + i) + "}").getBytes(StandardCharsets.UTF_8));
        }
        assertThatThrownBy(() -> small.log.read(new ByteArrayInputStream(inPlace.state())))
                .isInstanceOf(NoRoomException.class);
        inPlace.log.scripts().flush();
    }

    private Bytes store(String... words) throws CommandException {
        return CommandEncoder.scripts(
                level,
                Stream.of(words)
                        .map(word -> word.getBytes(StandardCharsets.UTF_8))
                        .toArray(byte[][]::new),
                LIMITS);
    }

    @Test
    void scriptsRespectMaxmemoryAsInRedis() throws Exception {
        run("mset", "a", "1", "b", "2");
        memory = MemoryState.FULL;
        assertThat(eval("return redis.call('set', 'k', 'v')").errorMessage()).startsWith("OOM ");
        assertThat(eval("#!lua\nreturn 1")).isEqualTo(Errors.NO_MEMORY_REPLY);
        assertThat(eval("#!lua flags=no-writes\nreturn 1")).isEqualTo(RespValue.integer(1));
        assertThat(eval("#!lua flags=allow-oom\nreturn redis.call('set', 'k', 'v')"))
                .isEqualTo(RespValue.ok());
        assertThat(eval("redis.call('del', 'a') return redis.call('set', 'j', 'v')"))
                .isEqualTo(RespValue.ok());

        memory = MemoryState.EXHAUSTED;
        assertUndone(() -> eval("redis.call('del', 'none') return redis.call('set', 'i', 'v')"), "maxmemory");
        assertThat(eval("redis.call('del', 'b', 'j') return redis.call('set', 'i', 'v')"))
                .isEqualTo(RespValue.ok());
    }

    @Test
    void randomNumbersAndTimesDifferFromCallToCall() throws Exception {
        Set<RespValue> numbers = new HashSet<>();
        List<Long> times = new ArrayList<>();
        for (int i = 0; i < 50; i++) {
            numbers.add(eval("return math.random(1e9)"));
            times.add(eval("local t = redis.call('time') return t[1] * 1e6 + t[2]")
                    .asLong());
            moving.log.read(new ByteArrayInputStream(inPlace.state())).run();
        }
        assertThat(numbers).hasSize(50);
        assertThat(times).doesNotHaveDuplicates().isSorted().startsWith(1_000_000_000L);
    }
}

package io.raftkv.kvserver.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftkv.kvserver.apply.DataCommands;
import io.raftkv.kvserver.engine.Engine;
import io.raftkv.kvserver.engine.LimitException;
import io.raftkv.kvserver.engine.PageEngine;
import io.raftkv.kvserver.engine.View;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A server reserves {@link Command#replyBytes} before a read, and refuses one that is too large. So no reply may be far above it. */
class ReplyLimitsTest {
    private static final int MANY = 1_000;
    private static final int LARGE_BYTES = 10_000;
    private static final long MAX_BYTES = 16 << 20;
    /** A limit is about the length of the encoded reply. Its objects may take so many times as much. */
    private static final int HEAP_FACTOR = 4;
    /** A short item for each argument takes no more heap than the request, which has reserved its memory. */
    private static final int ARGUMENT_BYTES = 64;

    private static final int SMALL_BYTES = 2_048;

    /** Each key has the name of its type. The member or field {@code a} exists, and so does the key {@code a}. */
    private static final List<String> KEYS = List.of("a", "list", "set", "hash", "zset", "stream", "log");

    /** Each read is tried with each of these and each key. Words in brackets are repeated. */
    private static final List<String> ARGUMENTS = List.of(
            "K",
            "[K]",
            "K a",
            "K [a]",
            "K 0",
            "K 0 -1",
            "K - +",
            "K + -",
            "K -inf +inf",
            "K +inf -inf",
            "K a a",
            "K 0 -1 WITHSCORES",
            "K 0 COUNT 1000",
            "K -1000 WITHVALUES",
            "K -1000 WITHSCORES",
            "1 K WITHSCORES",
            "K K IDX WITHMATCHLEN",
            "K g",
            "GROUPS K",
            "CONSUMERS K g",
            "K -1000",
            "K a COUNT 0",
            "K ALPHA [GET #]",
            "K BY nothing LIMIT 0 1 [GET *]",
            "K ALPHA LIMIT 0 100 GET {a}*->a GET nothing",
            "K FIELDS 1000 [a]",
            "K [GET i64 0]",
            "K 0 0 20000 km WITHCOORD",
            "K a 20000 km WITHCOORD",
            "K FROMMEMBER a BYRADIUS 20000 km WITHCOORD",
            "K g - + 1000",
            "1000 [K]",
            "STREAM K FULL COUNT 0",
            "STREAMS K K 0 0",
            "USAGE K",
            "ENCODING K");

    private static final Engine ENGINE = new PageEngine();
    /** As a long read sees the data: without a limit of steps. */
    private static Engine.Frozen frozen;

    @BeforeAll
    static void fill() {
        String large = "x".repeat(LARGE_BYTES);
        write("set a " + large);
        write("rpush list [a]");
        write("hset {a}a a " + large);
        write("hset hash a " + large);
        write("pfadd log a");
        write("geoadd zset 1.1 1.1 a");
        write("xgroup create stream g 0 mkstream");
        for (int i = 1; i <= MANY; i++) {
            write("sadd set " + i);
            write("hset hash " + i + " v");
            write("geoadd zset 1.1 1.1 " + i);
            write("xadd stream " + i + " " + "f".repeat(200) + " v a 1 b 1");
        }
        write("xreadgroup group g " + "c".repeat(1024) + " streams stream >");
        write("xgroup create stream " + "g".repeat(1024) + " 0");
        frozen = ENGINE.freeze();
    }

    static Stream<String> reads() {
        return DataCommands.all().stream()
                .filter(command -> !command.isWrite() && !command.isKeyless())
                .map(command -> command.spec().name());
    }

    @ParameterizedTest
    @MethodSource("reads")
    void noReplyIsFarAboveItsLimit(String name) {
        Command command = DataCommands.get(name);
        int served = 0;
        for (String arguments : ARGUMENTS) {
            for (String key : KEYS) {
                String line = name + " " + arguments.replaceAll("\\bK\\b", key);
                byte[][] words = words(line);
                long limit = isWellFormed(command, words) ? limit(words) : Long.MAX_VALUE;
                if (limit <= MAX_BYTES) {
                    RespValue reply = command.run(frozen.read(1), args(words));
                    served += reply.isError() ? 0 : 1;
                    assertThat(reply.heapBytes())
                            .as(line)
                            .isLessThan(HEAP_FACTOR * limit + ARGUMENT_BYTES * words.length + SMALL_BYTES);
                }
            }
        }
        assertThat(served).as(name + " needs a row in ARGUMENTS").isPositive();
    }

    private static boolean isWellFormed(Command command, byte[][] words) {
        int arity = command.spec().arity();
        return (words.length == arity || arity < 0 && words.length >= -arity)
                && IntStream.of(command.spec().keys(words)).allMatch(key -> key < words.length)
                && command.firstKey(words) > 0;
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "digest a",
                "sort_ro list BY * ALPHA LIMIT 0 1",
                "zunion 1 set",
                "xrange stream - +",
                "srandmember set 900"
            })
    void aReadEndsAtItsLimitOfMemory(String line) {
        byte[][] words = words(line);
        View view = frozen.read(1);
        view.limitMemory(LARGE_BYTES, ReplyLimitsTest::refuse);
        assertThatThrownBy(() -> command(words).run(view, args(words))).isSameAs(LimitException.BYTES);

        view.limitMemory(MAX_BYTES, ReplyLimitsTest::refuse);
        assertThat(command(words).run(view, args(words)).isError()).isFalse();
    }

    @Test
    void packedRowsCountLessUntilTheNextCommand() {
        View view = frozen.read(1);
        for (String line : List.of("lrange list 0 -1", "smembers set", "dump set", "zrange zset 0 -1")) {
            view.beginLookups();
            view.limitMemory(32 * MANY, ReplyLimitsTest::refuse);
            assertThat(command(words(line)).run(view, args(words(line))).isError())
                    .isFalse();
        }

        view.beginLookups();
        view.limitMemory(32 * MANY, ReplyLimitsTest::refuse);
        byte[][] sort = words("sort_ro set");
        assertThatThrownBy(() -> command(sort).run(view, args(sort))).isSameAs(LimitException.BYTES);
    }

    @Test
    void droppedValuesCountOneAtATime() {
        byte[][] words = words("pfcount [log]");
        View view = frozen.read(1);
        view.limitMemory(LARGE_BYTES, ReplyLimitsTest::refuse);
        assertThat(command(words).run(view, args(words))).isEqualTo(RespValue.integer(1));

        view.limitMemory(1, ReplyLimitsTest::refuse);
        assertThatThrownBy(() -> command(words).run(view, args(words))).isSameAs(LimitException.BYTES);
    }

    @Test
    void onlyTheReturnedItemsCount() {
        assertThat(limit(words("sort_ro list ALPHA LIMIT 500 2 GET *"))).isLessThan(10 * LARGE_BYTES);
        assertThat(limit(words("lpos list b COUNT 0"))).isZero();
        assertThat(limit(words("xpending stream g - + 1000 nobody"))).isZero();
    }

    @Test
    void theLimitsThatEndAPipelineInTheLogStayAsReleased() {
        for (String line : List.of("sort_ro list ALPHA [GET *]", "lpos list a COUNT 0", "geopos zset [a]")) {
            long released = line.startsWith("sort") ? 36 + 9 * MANY : 0;
            assertThat(limit(new Args(words(line), FeatureLevel.own())))
                    .as(line)
                    .isEqualTo(released);
        }
    }

    private static long refuse(long neededBytes) {
        throw LimitException.BYTES;
    }

    private static long limit(byte[][] words) {
        return limit(args(words));
    }

    private static long limit(Args args) {
        return command(args.all()).replyBytes(frozen.read(1), args);
    }

    private static Args args(byte[][] words) {
        return Args.ofRead(words, FeatureLevel.own(), MAX_BYTES);
    }

    private static void write(String line) {
        byte[][] words = words(line);
        RespValue reply = command(words).run(ENGINE.begin(1, 1, 1), args(words));
        ENGINE.end();
        assertThat(reply.isError()).as(line).isFalse();
    }

    private static Command command(byte[][] words) {
        return DataCommands.get(new String(words[0], StandardCharsets.UTF_8));
    }

    private static byte[][] words(String line) {
        String[] parts = line.split("[\\[\\]]");
        String whole = parts[0] + (parts.length > 1 ? (parts[1] + " ").repeat(MANY) : "");
        return Stream.of(whole.split(" "))
                .map(word -> word.getBytes(StandardCharsets.UTF_8))
                .toArray(byte[][]::new);
    }
}

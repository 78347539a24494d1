package io.raftkv.lua;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.LongConsumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A run reports the bytes that it can reach, wherever it keeps them, and no others. */
class LiveBytesTest {
    private static final long MIB = 1 << 20;
    private static final RuntimeException REFUSED = new IllegalStateException("refused by the host");
    private static final LuaGlobals GLOBALS = new LuaGlobals()
            .set("refuse", LuaFunction.of(call -> {
                throw REFUSED;
            }))
            .protect();

    /** {@code big()} returns 4 MiB. {@code count()} allocates 8 MiB, which makes the run count. */
    private static final String PRELUDE = """
            local function big() return ('x'):rep(2^22) end
            local function count() local s = ('x'):rep(2^23) return false end
            """;

    private static LuaScript compile(String script) {
        return LuaScript.compile((PRELUDE + script).getBytes(ISO_8859_1), "@s");
    }

    private static void run(LuaScript script, LongConsumer memory) {
        new LuaRun(GLOBALS, 100_000_000, memory, null).call(script);
    }

    private static List<Long> reports(LuaScript script) {
        List<Long> reports = new ArrayList<>();
        run(script, reports::add);
        return reports;
    }

    private static long last(String script) {
        List<Long> reports = reports(compile(script));
        return reports.get(reports.size() - 1);
    }

    @Test
    void shortScriptsReportNothing() {
        assertThat(reports(compile("local t = {} for i = 1, 1000 do t[i] = {id = 'job:' .. i} end")))
                .isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "local s = '' for i = 1, 1000 do s = s .. ('x'):rep(36) .. ',' end",
                "for i = 1, 3e4 do local t = {} t[1] = t tostring(t) end",
                "for i = 1, 1e4 do coroutine.wrap(function() coroutine.yield() end)() end",
                "local s = ('x'):rep(1e4) for i = 1, 300 do pcall(error, s) end",
                "local s = ('x'):rep(1e5) s:gsub('.', function() return '' end)",
            })
    void garbageDoesNotCount(String script) {
        assertThat(Collections.max(reports(compile(script)))).isLessThan(MIB / 4);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "local s = big() count()",
                "local t = {big()} t[2], t[3] = t[1], t count()",
                "local t = {[big()] = 1} count()",
                "local t = setmetatable({}, {big()}) count()",
                "local f = (function(s) return function() return s end end)(big()) count()",
                "local function f(...) count() end f(big())",
                "local f = (function() return big():gmatch('x') end)() count()",
                "local f = coroutine.wrap(function() local s = big() coroutine.yield() end) f() count()",
                "local s = big() coroutine.wrap(function() coroutine.wrap(count)() end)()",
                "coroutine.wrap(function() local s = big() coroutine.wrap(count)() end)()",
                "xpcall(function() error({big()}) end, function(e) e = nil count() end)",
            })
    void countsEachReachableValueOnce(String script) {
        assertThat(last(script) - 8 * MIB).isBetween(4 * MIB, 4 * MIB + MIB / 8);
    }

    @Test
    void forgetsTheValuesOfCallsThatHaveReturned() {
        assertThat(last("local function f(n) if n > 0 then f(n - 1) else local s = big() end end f(5) count()"))
                .isLessThan(8 * MIB + MIB / 8);
    }

    @Tag("full")
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            cjson.decode('[' .. ('[],'):rep(2e5) .. '1]')             | 6
            cmsgpack.unpack('\\220\\255\\255' .. ('\\145\\1'):rep(65535)) | 4
            ('x'):rep(1e6):match('((((((((((.*))))))))))')            | 7
            local f = loadstring('--' .. ('x'):rep(2^18)) count() count() | 12
            local s = ('x'):rep(1e3) s:gsub('x', s:rep(8))            | 12
            """)
    void countsWhatLibrariesAreBuilding(String script, long mebibytes) {
        assertThat(Collections.max(reports(compile(script)))).isGreaterThan(mebibytes * MIB);
    }

    /** The heap was measured with HotSpot 17. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            i              | 28
            {id = i}       | 116
            'job:' .. i    | 60
            """)
    void estimatesTheHeap(String value, long bytesPerValue) {
        long bytes = last("local t = {} for i = 10001, 10000 + 2^15 do t[#t + 1] = " + value + " end count()");
        assertThat((bytes - 8 * MIB) >> 15).isEqualTo(bytesPerValue);
    }

    @Test
    void noticesNumbersThatReplaceOtherValues() {
        String booleans = "local t = {} for i = 1, 2^17 do t[i] = true end ";
        assertThat(last(booleans + "for i = 1, #t do t[i] = i end")).isGreaterThan(2 * MIB);
    }

    @Test
    void followsLongChainsWithoutRecursion() {
        assertThat(last("local t for i = 1, 1e5 do t = {t} end")).isGreaterThan(4 * MIB);
    }

    @Test
    void reportsBeforeALargeAllocation() {
        LongConsumer limit = bytes -> {
            assertThat(bytes).isGreaterThan(1L << 40);
            throw REFUSED;
        };
        assertThatThrownBy(() -> run(compile("('x'):rep(2^12):rep(2^28)"), limit))
                .isSameAs(REFUSED);
    }

    @Test
    void runsThatShareAScriptReportTheSame() {
        LuaScript script = compile(
                "local t = {} for i = 1, 2e4 do t[{}] = {'constant', type(i), string, cjson._NAME, tostring(t)} end");
        assertThat(reports(script)).hasSizeGreaterThan(3).isEqualTo(reports(script));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "pcall(f)",
                "xpcall(f, type)",
                "xpcall(error, f)",
                "coroutine.resume(coroutine.create(function() f() end))",
                "pcall(coroutine.wrap(function() f() end))",
                "pcall(table.sort, {1, 2}, f)",
                "pcall(string.gsub, 'x', 'x', f)",
                "pcall(load, f)",
                "pcall(tostring, setmetatable({}, {__tostring = f}))",
            })
    void noScriptCatchesAnExceptionOfTheHost(String script) {
        LongConsumer refuse = bytes -> {
            throw REFUSED;
        };
        assertThatThrownBy(() -> run(compile("local f = big " + script), refuse))
                .isSameAs(REFUSED);
        assertThatThrownBy(() -> run(compile("local f = refuse " + script), bytes -> {}))
                .isSameAs(REFUSED);
    }
}

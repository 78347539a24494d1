package io.raftkv.lua;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Hostile scripts end soon, with little memory, and always in the same way. */
@Timeout(180)
class BudgetTest {
    private static final long STEPS = 2_000_000;
    private static final long BYTES = 16 << 20;
    /** The threads of a server have a stack of 1 MiB. Some of it is in use when a script begins. */
    private static final long STACK = 960 << 10;

    private static final LuaGlobals GLOBALS = new LuaGlobals().protect();

    /** Runs a script on a small stack. Returns its first result, or its error. */
    private static Object run(String script) {
        Object[] result = new Object[1];
        Thread thread = new Thread(
                null,
                () -> {
                    try {
                        LuaRun run = new LuaRun(GLOBALS, STEPS, BYTES);
                        result[0] = run.call(LuaScript.compile(script.getBytes(ISO_8859_1), "@s"))[0];
                    } catch (Throwable e) {
                        result[0] = e;
                    }
                },
                "script",
                STACK);
        thread.start();
        try {
            thread.join();
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
        return result[0] instanceof LuaString text ? text.toString() : result[0];
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "while true do end",
                "repeat until false",
                "for i = 1, 1e18 do end",
                "for i = 2, 1, 0 do end",
                "local function f() return f() end return f()",
                "while true do pcall(error) end",
                "while true do pcall(function() while true do end end) end",
                "return xpcall(function() while true do end end, function() return 1 end)",
                "return xpcall(error, function() while true do end end)",
                "local function h() while true do end end xpcall(function() xpcall(error, h) end, h)",
                "return coroutine.resume(coroutine.create(function() while true do end end))",
                "local co co = coroutine.wrap(function() while true do coroutine.yield() end end) while true do co() end",
                "return setmetatable({}, {__index = function() while true do end end}).x",
                "return ('x'):rep(1e6):gsub('x', function() while true do end end)",
                "table.sort({3, 2, 1}, function() while true do end end)",
                "return load(function() return 'x = 1 ' end)",
                "for _ in next, {1}, nil do while true do end end",
                "return ('a'):rep(30000):find('.-.-.-.-b')",
                "return ('a'):rep(30000):match('(.-)(.-)(.-)(.-)*x')",
                "return ('a'):rep(1000):find(('a*'):rep(50) .. 'b')",
                "return ('a'):rep(100000):find(('a'):rep(50000) .. 'b', 1, true)",
                "return ('('):rep(100000):find('%b()')",
                "local t = {} for i = 1, 1e5 do t[i] = i end while true do table.insert(t, 1, 0) table.remove(t, 1) end",
                "local t = {} for i = 1, 1e5 do t[i] = i end while true do table.concat(t, '', 1, 0) unpack(t, 1, 7000) end",
                "local t = {} for i = 1, 3e4 do t[i] = i % 2 end while true do pcall(table.sort, t, function(a, b) return true end) end",
                "local s = ('x'):rep(1e6) while true do local t = s == s .. '' end",
                "local t = {} for i = 1, 1e5 do t[i] = i end while true do cjson.encode(t) end",
                "local t = {} for i = 1, 1e5 do t[i] = i end while true do cmsgpack.pack(t) end",
                "local s = '[' .. ('1,'):rep(1e5) .. '1]' while true do cjson.decode(s) end",
                "while true do string.format('%99.99f', 1e308) end",
                "while true do struct.pack(('i'):rep(100), ('1 '):rep(100):byte(1, 100)) end",
                "local t = {} while true do t[1] = 1 t[1] = nil t.x = 1 t.x = nil end",
                "local a, b = ('x'):rep(1e6), ('x'):rep(1e6) while a == b do end",
                "local a, b = ('x'):rep(1e6), ('x'):rep(1e6) while a <= b do end",
                "local a, b = ('x'):rep(1e6), ('x'):rep(1e6) local t = {[a] = 1} while t[b] do end",
                "local a = (' '):rep(1e6) while not tonumber(a) do end",
                "local a = ('9'):rep(1999) while tonumber(a) do end",
                "while tostring(5e-324) do end",
                "local t = {} for i = 1, 1e5 do t[i] = i end for i = 1, 1e5 do t[i] = nil end while not next(t) do end",
                "local p = ('a'):rep(1e6) while not ('b'):find(p) do end",
                "local function f(n) if n > 0 then return 1 + f(n - 1) end while true do pcall(error, 'x', 1e9) end end return f(15000)",
                "while true do tostring({}) end",
                "local t = setmetatable({}, {__newindex = function(t, k, v) t[k] = v end}) while true do pcall(function() t.x = 1 end) end",
                "return ('x'):rep(1e9)",
                "return ('x'):rep(2^31 - 1)",
                "local s = 'x' while true do s = s .. s end",
                "local t = {} while true do t[#t + 1] = {} end",
                "local t = {} for i = 1, 1e9 do t[i] = i end",
                "local t = {} for i = 1, 1e9 do t['k' .. i] = i end",
                "local t = {} while true do t[#t + 1] = function() return t end end",
                "local t = {} while true do t[#t + 1] = coroutine.create(function() end) end",
                "local s = ('x'):rep(1e6) return s:gsub('x', s)",
                "local s = ('x'):rep(1e6) return s:gsub('', s)",
                "local t = {} for i = 1, 1e4 do t[i] = ('x'):rep(1000) end while true do t[1] = table.concat(t) end",
                "local t = {} t[1] = t t[2] = t t[3] = t return cmsgpack.pack(t)",
                "local function f(...) return f(1, ...) end return f()",
                "local function f(n, ...) if n > 0 then return 1 + f(n - 1, n, ...) end return 1 end return f(15000)",
                "return cmsgpack.unpack('\\221\\255\\255\\255\\255' .. ('\\1'):rep(1e7))",
                "return string.format('%s', ('x'):rep(1e8))",
                "local s, t = ('x'):rep(1e6), {} while true do t[#t + 1] = select(2, pcall(error, s)) end",
                "local s, t = ('x'):rep(1e6), {} while true do t[#t + 1] = select(2, pcall(assert, false, s)) end",
                "local s, t = ('x'):rep(1e6), {} while true do t[#t + 1] = select(2, pcall(collectgarbage, s)) end",
                "local s, t = ('x'):rep(1e6), {} while true do t[#t + 1] = loadstring('return 1', s) end",
                "local s = ('x'):rep(1e6) while true do pcall(cjson.encode_invalid_numbers, s) end",
                "local s = ('x'):rep(1e6) while true do pcall(coroutine.wrap(function() error(s) end)) end",
                "local s = (' '):rep(1e6) while not tonumber(s, 16) do end",
                "return ('x'):rep(1e6):upper():lower():reverse():rep(100)",
            })
    @Tag("full")
    void endsWhatDoesNotEnd(String script) {
        assertThat(run(script)).as(script).isInstanceOf(LuaLimitExceeded.class);
    }

    @Test
    void countsTheNamesInErrors() {
        String script = "local t, e = {}, {} while true do e[#e + 1] = select(2, pcall(function() t."
                + "x".repeat(100_000) + "() end)) end";
        assertThat(run(script)).isInstanceOf(LuaLimitExceeded.class);
    }

    @Test
    void limitsDepthWithoutTheStackOfJava() {
        assertThat(run("local d = 0 local function f() d = d + 1 return 1 + f() end pcall(f) return d"))
                .isEqualTo(19997.0);
        assertThat(run("local function f() return 1 + f() end return f()"))
                .hasToString("io.raftkv.lua.LuaError: s:1: stack overflow");
        assertThat(run("local d = 0 local function f() d = d + 1 pcall(f) end pcall(f) return d"))
                .isEqualTo(198.0);
        String overflow = "local ok, e = pcall(%s) return e";
        assertThat(
                        run(
                                overflow.formatted(
                                        "function() local t t = setmetatable({}, {__index = function(_, k) return t[k] end}) return t.x end")))
                .isEqualTo("s:1: C stack overflow");
        assertThat(run(overflow.formatted(
                        "function() local function f(s) return (s:gsub('x', f)) end return f('x') end")))
                .isEqualTo("C stack overflow");
        assertThat(run(overflow.formatted("function() local function f() table.sort({1, 2}, f) end f() end")))
                .isEqualTo("C stack overflow");
        assertThat(run(overflow.formatted(
                                "function() local function f() return coroutine.wrap(f)() end return f() end"))
                        .toString())
                .endsWith("C stack overflow");
        assertThat(run("return select(2, xpcall(error, error))")).isEqualTo("error in error handling");
        assertThat(
                        run(
                                "local function f() return 1 + f() end return select(2, xpcall(f, function(m) return m .. '!' end))"))
                .isEqualTo("s:1: stack overflow!");
    }

    @Test
    void limitsTheDepthOfDataAndPatterns() {
        assertThat(run("return ('a'):rep(10000):find(('a?'):rep(10000))"))
                .hasToString("io.raftkv.lua.LuaError: s:1: pattern too complex");
        assertThat(run("return cjson.decode(('['):rep(1000000))"))
                .hasToString(
                        "io.raftkv.lua.LuaError: s:1: Found too many nested data structures (1001) at character 1001");
        assertThat(run("local t = {} t[1] = t return cjson.encode(t)"))
                .hasToString("io.raftkv.lua.LuaError: s:1: Cannot serialise, excessive nesting (1001)");
        assertThat(run("return cmsgpack.unpack(('\\145'):rep(1000000))").toString())
                .contains("stack overflow");
        assertThat(run("return (cjson.encode(cjson.decode(('['):rep(1000) .. (']'):rep(1000))))")
                        .toString())
                .hasSize(2000);
        String deepest = "local s = ('['):rep(1000) .. (']'):rep(1000) local d = 0 "
                + "local function f() d = d + 1 if d == 197 then return cjson.encode(cjson.decode(s)) end return (('x'):gsub('x', f)) end return f()";
        assertThat(run(deepest).toString()).contains("Found too many nested data structures");
        assertThat(run(deepest.replace("rep(1000)", "rep(190)")).toString()).hasSize(380);
        assertThat(run(deepest.replace(
                                "return cjson.encode(cjson.decode(s))", "return ('a'):rep(300):match(('a?'):rep(199))"))
                        .toString())
                .hasSize(199);
        assertThat(run("return string.format('%99999d', 1)"))
                .hasToString("io.raftkv.lua.LuaError: s:1: invalid format (width or precision too long)");
    }

    /** The texts of scripts come from clients, too. */
    @ParameterizedTest
    @ValueSource(strings = {"(", "{", "- ", "not ", "x.", "f(", "function() return ", "a..", "a^", "a==(", "[a"})
    void refusesDeepSyntax(String part) {
        assertThat(run("return " + part.repeat(200_000))).isInstanceOf(LuaError.class);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "+1",
                ".x",
                "[1]",
                "()",
                ":x()",
                "'s'",
                " or 1",
                " and 1",
                "==1",
                "~=1",
                " and 1 or 1",
                "-1*2",
                "<1==2"
            })
    void compilesLongChains(String part) {
        assertThat(run("local function f() return x" + part.repeat(100_000) + " end return 1"))
                .isEqualTo(1.0);
    }

    @Test
    void compilesManyNamesInDeepFunctions() {
        StringBuilder text = new StringBuilder();
        for (int level = 0; level < 150; level++) {
            text.append("local function f() local a0");
            for (int i = 1; i < 150; i++) {
                text.append(",a").append(i);
            }
            text.append('\n');
        }
        text.append("x = y ".repeat(200_000)).append("end ".repeat(150)).append("return 1");
        assertThat(run(text.toString())).isEqualTo(1.0);
    }

    @Test
    void countsTheSameEachTime() {
        String script =
                "local t = {} for i = 1, 1000 do t[i] = tostring({}) .. i end return table.concat(t):gsub('%d', '')";
        LuaRun first = new LuaRun(GLOBALS, STEPS, BYTES);
        LuaRun second = new LuaRun(GLOBALS, STEPS, BYTES);
        LuaScript compiled = LuaScript.compile(script.getBytes(ISO_8859_1), "@s");
        assertThat(first.call(compiled)).isEqualTo(second.call(compiled));
        assertThat(first.steps()).isEqualTo(second.steps()).isPositive();
        assertThat(first.bytes()).isEqualTo(second.bytes()).isPositive();
    }

    @Test
    void aRunCannotContinueAfterItsLimit() {
        LuaRun run = new LuaRun(GLOBALS, 1000, BYTES);
        LuaScript endless = LuaScript.compile("while true do end".getBytes(ISO_8859_1), "@s");
        assertThatThrownBy(() -> run.call(endless))
                .isInstanceOf(LuaLimitExceeded.class)
                .hasMessageContaining("steps");
        assertThatThrownBy(() -> run.call(endless)).isInstanceOf(LuaLimitExceeded.class);
    }
}

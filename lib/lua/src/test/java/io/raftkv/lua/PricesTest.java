package io.raftkv.lua;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The steps of a run that counts live bytes follow its time. Those of a run with a fixed limit never change. */
class PricesTest {
    private static final LuaGlobals GLOBALS = new LuaGlobals().protect();

    private static LuaRun after(String script, LuaRun run) {
        run.call(LuaScript.compile(script.getBytes(ISO_8859_1), "@s"));
        return run;
    }

    private static long steps(String script) {
        return after(script, new LuaRun(GLOBALS, 1_000_000_000, bytes -> {}, null))
                .steps();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            3000000 | local s, id = '', ('x'):rep(36) for i = 1, 3000 do s = s .. id .. ',' end
             100000 | for i = 1, 1000 do string.format('%.2f', i / 7) tostring(1.7e9 + i / 8) end
              40000 | for i = 1, 1000 do tonumber('1712345678.123456') end
             150000 | local t = {} for i = 1, 1000 do t[i] = i * 7919 % 1009 end table.sort(t, function(a, b) return a > b end)
              10000 | local s = ('x'):rep(1e5) for i = 1, 1000 do local same = s == 'y' end
               5000 | for i = 1, 1000 do if i < 0 then i = {i + 1, i + 2, i + 3, i + 4, i + 5, i + 6} end end
            """)
    void whatIsQuickInRedisIsCheap(long most, String script) {
        assertThat(steps(script)).isLessThan(most);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
             200000 | local r = ('%0'):rep(5000) for i = 1, 100 do string.gsub('', '', r) end
              50000 | local f = 'c' .. ('0'):rep(1e4) .. '1' for i = 1, 100 do struct.size(f) end
              90000 | local t = {} for i = 1, 98 do t = setmetatable({}, {__index = t}) end for i = 1, 1000 do local x = t.x end
             200000 | for i = 1, 1000 do math.fmod(1e308, 3e-308) end
             150000 | local s = ('['):rep(2000) for i = 1, 10 do pcall(cjson.decode, s) end
             300000 | local a, b = ('x'):rep(1e5), ('x'):rep(1e5) local t = {[a] = 1} for i = 1, 1000 do next(t, b) end
             100000 | table.insert({[-1] = 1}, -5e4, 1)
            """)
    void slowWorkInOneInstructionCosts(long least, String script) {
        assertThat(steps(script)).isGreaterThan(least);
    }

    /** The numbers are those of feature level 3. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
             164351 | 1214832 | local s = '' for i = 1, 300 do s = s .. i / 7 if s == 'x' or s < 'a' then s = s:upper() end end
              67334 |  122008 | local t = {} for i = 1, 300 do t[-i], t[i] = tostring({}), i ^ 2 % 7 end table.sort(t, function(a, b) return a < b end)
             638394 |   24588 | local s = ('ab 1.5 '):rep(300) s:gsub('(%a+) (%S+)', '%2') s:find('c', 1, true) s:find('b.*c') tonumber(s, 16)
               2445 |    3283 | local t = cjson.decode(cjson.encode({a = {1.5, 2^60}, b = ('%.2f'):format(1)})) cmsgpack.unpack(cmsgpack.pack(t))
                284 |    4197 | pcall(cjson.decode, '[[[') coroutine.wrap(loadstring('return math.fmod(1e9, math.sin(1)), bit.tohex(1)'))()
            """)
    void fixedPricesStay(long steps, long bytes, String script) {
        LuaRun run = after(script, new LuaRun(GLOBALS, 5_000_000, 64 << 20));
        assertThat(new long[] {run.steps(), run.bytes()}).containsExactly(steps, bytes);
    }
}

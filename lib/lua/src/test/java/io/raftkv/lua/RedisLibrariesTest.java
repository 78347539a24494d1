package io.raftkv.lua;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.Random;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compares the libraries that Redis adds, its protection of global variables and its random numbers. */
@Tag("full")
class RedisLibrariesTest {
    private static final int BATCHES = 8;
    private static final int CALLS = 500;

    /** Prints a line for each call, with keys in order, because the order of Redis depends on hashes. */
    private static final String PRELUDE = """
            local out = {}
            local function dump(v)
              if type(v) == "table" then
                local keys, parts = {}, {}
                for k in pairs(v) do keys[#keys + 1] = k end
                table.sort(keys, function(a, b) return type(a) .. tostring(a) < type(b) .. tostring(b) end)
                for i, k in ipairs(keys) do parts[i] = dump(k) .. "=" .. dump(v[k]) end
                return "{" .. table.concat(parts, ",") .. "}"
              end
              if type(v) == "string" then
                return '"' .. v:gsub("[^%w%p ]", function(c) return "\\\\" .. c:byte() end) .. '"'
              end
              if v ~= v then return "nan" end
              return type(v) == "function" and "function" or tostring(v)
            end
            local function try(f, ...)
              local results, line = {pcall(f, ...)}, {}
              for i = 1, table.maxn(results) do line[i] = dump(results[i]) end
              out[#out + 1] = table.concat(line, " ")
            end
            """;

    @TempDir
    static Path folder;

    private static RedisServer redis;
    private static final LuaGlobals GLOBALS = new LuaGlobals().protect();

    @BeforeAll
    static void start() throws Exception {
        redis = RedisServer.start(folder);
    }

    @AfterAll
    static void stop() throws Exception {
        if (redis != null) {
            redis.close();
        }
    }

    private static String here(String script) {
        LuaRun run = new LuaRun(GLOBALS, ScriptOutput.STEPS, ScriptOutput.STEPS);
        run.setGlobal("KEYS", run.table());
        return new String(
                ((LuaString) run.call(LuaScript.compile(script.getBytes(ISO_8859_1), "@user_script"))[0]).bytes,
                ISO_8859_1);
    }

    private static void compare(String calls) throws Exception {
        String script = PRELUDE + calls + "\nreturn table.concat(out, '\\n')";
        String[] expected = redis.eval(script).split("\n");
        String[] actual = here(script).split("\n");
        String[] lines = calls.split("\n");
        for (int i = 0; i < expected.length; i++) {
            assertThat(actual[i]).as(i < lines.length ? lines[i] : "").isEqualTo(expected[i]);
        }
        assertThat(actual).hasSameSizeAs(expected);
    }

    @Test
    void protectsTheSameVariables() throws Exception {
        compare("""
                try(function() x = 1 end)
                try(function() return x end)
                try(function() string.x = 1 end)
                try(function() KEYS = 1 end)
                try(function() KEYS[1] = "a" return KEYS[1] end)
                try(rawset, _G, "x", 1)
                try(rawset, math, "x", 1)
                try(setmetatable, _G, {})
                try(setmetatable, table, {})
                try(table.insert, string, 1)
                try(function() getmetatable("").__index = 1 end)
                try(function() getmetatable(_G).__index = nil end)
                try(rawget, _G, "x")
                try(function() return print end)
                try(function() return os end)
                try(function() return setfenv, 1 end)
                try(loadstring, "return 1 +")
                try(loadstring, "\\27Lua")
                try(loadstring("return 5"))
                try(tostring, cjson.null)
                try(type, cjson.null)
                try(string.format, "%s", cjson.null)
                """);
    }

    @Test
    void hasTheSameRandomNumbers() throws Exception {
        compare("""
                for i = 1, 20 do try(math.random) end
                for i = 1, 20 do try(math.random, i) try(math.random, -i, i * 1000) end
                for _, seed in ipairs({0, 1, -1, 7.9, 123456789, 2^31, 2^40, -2^33}) do math.randomseed(seed) try(math.random) try(math.random, 1e6) end
                """);
    }

    @Test
    void hasTheSameLibraries() throws Exception {
        compare("""
                try(function() local r = {} for _, n in ipairs({"string", "table", "math", "coroutine", "bit", "struct", "cjson", "cmsgpack"}) do for k, v in pairs(_G[n]) do r[n .. "." .. k] = type(v) end end return r end)
                try(function() local r = {} for k, v in pairs(_G) do if k ~= "redis" and k ~= "ARGV" and k ~= "__redis__err__handler" then r[k] = type(v) end end return r end)
                try(function() return cjson._NAME, cjson._VERSION, cmsgpack._NAME, cmsgpack._VERSION, cmsgpack._COPYRIGHT, cmsgpack._DESCRIPTION end)
                """);
    }

    @Test
    void settingsOfJsonWork() throws Exception {
        compare("""
                local j = cjson.new()
                try(j.encode_max_depth) try(j.encode_max_depth, 2) try(j.encode, {{{}}}) try(j.encode, {{}}) try(j.encode_max_depth, 0) try(j.encode_max_depth, 1, 2)
                try(j.decode_max_depth, 1) try(j.decode, "[[1]]") try(j.decode, "[1]")
                try(j.encode_number_precision, 3) try(j.encode, 1/3) try(j.encode_number_precision, 15) try(j.encode_number_precision, "x")
                try(j.encode_invalid_numbers, true) try(j.encode, {1/0, -1/0, 0/0}) try(j.encode_invalid_numbers, "null") try(j.encode, {1/0, 0/0}) try(j.encode_invalid_numbers, "off") try(j.encode, 1/0) try(j.encode_invalid_numbers, "x")
                try(j.decode_invalid_numbers, false) try(j.decode, "inf") try(j.decode, "0x10") try(j.decode, "01") try(j.decode, "-5") try(j.decode, "+5") try(j.decode_invalid_numbers, "on") try(j.decode_invalid_numbers, 5)
                try(j.encode_sparse_array) try(j.encode, {[100] = 1}) try(j.encode_sparse_array, true) try(j.encode, {[100] = 1}) try(j.encode_sparse_array, false, 0) try(j.encode, {[20] = 1}) try(j.encode_sparse_array, true, 1, 1) try(j.encode, {[2] = 1})
                try(j.encode_keep_buffer) try(j.encode_keep_buffer, false) try(j.encode, {1})
                try(cjson.encode) try(cjson.encode, 1, 2) try(cjson.decode) try(cjson.decode, {}) try(cjson.encode, {[{}] = 1}) try(cjson.encode, {[true] = 1}) try(cjson.encode, type)
                """);
    }

    @Test
    void randomCallsHaveTheSameResults() throws Exception {
        long first = Long.getLong("lua.seed", 1);
        for (long seed = first; seed < first + BATCHES; seed++) {
            LibraryCalls generator = new LibraryCalls(new Random(seed));
            StringBuilder calls = new StringBuilder();
            for (int i = 0; i < CALLS; i++) {
                calls.append(generator.next()).append('\n');
            }
            compare(calls.toString());
        }
    }
}

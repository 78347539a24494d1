package io.raftkv.lua;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Numbers at the ends of the integer types cause results or errors of Lua, and no exceptions of Java. */
class EdgeArgumentsTest {
    private static final LuaGlobals GLOBALS = new LuaGlobals().protect();
    private static final LuaScript VALUES = compile("""
            return -2^63, -2^31 - 1, -2^31, -1, 0, 2^31 - 1, 2^31, 2^63 - 1024, 0/0, '', '!8 i', '%d', {1, 2}, string
            """);

    private static LuaScript compile(String script) {
        return LuaScript.compile(script.getBytes(ISO_8859_1), "@s");
    }

    private static LuaRun newRun() {
        return new LuaRun(GLOBALS, 100_000, bytes -> {}, null);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "return ({1})[min] == nil",
                "return string[min] == nil",
                "return rawget(string, min) == nil",
                "return unpack(string, min, min) == nil",
                "return ipairs({})(string, 2^31 - 1) == nil",
                "local t = {} t[min] = true return t[min] and next(t) == min",
                "return not pcall(table.concat, string, '', min, min)",
                "return pcall(function() setmetatable({}, {__newindex = type})[min] = 1 end)",
                "return cmsgpack.unpack('\\129\\210\\128\\0\\0\\0\\195')[min]",
            })
    void theSmallestIntegerIsAKeyExceptWithAFixedLimit(String text) {
        LuaScript script = compile("local min = -2147483648 " + text);
        assertThat(newRun().call(script)).containsExactly(true);
        assertThatThrownBy(() -> new LuaRun(GLOBALS, 100_000, 1 << 20).call(script))
                .isInstanceOf(ArrayIndexOutOfBoundsException.class);
    }

    @Test
    @Tag("full")
    void allFunctionsTakeAllEdges() {
        LuaScript names = compile("""
                local names = {}
                for name, value in pairs(_G) do
                    if type(value) == 'function' then names[#names + 1] = name end
                    for inner, f in pairs(type(value) == 'table' and value ~= _G and value or {}) do
                        if type(f) == 'function' then names[#names + 1] = name .. '.' .. inner end
                    end
                end
                return unpack(names)
                """);
        int count = newRun().call(VALUES).length;
        List<String> failures = new ArrayList<>();
        for (Object name : newRun().call(names)) {
            LuaScript call = compile("return " + Objects.requireNonNull(name) + "(...)");
            for (int i = 0; i < count * count * count; i++) {
                LuaRun run = newRun();
                @Nullable Object[] values = run.call(VALUES);
                try {
                    run.call(call, values[i % count], values[i / count % count], values[i / count / count]);
                } catch (LuaError | LuaLimitExceeded expected) {
                    // Most combinations are wrong.
                } catch (RuntimeException e) {
                    failures.add(name + ", combination " + i + ": " + e);
                }
            }
        }
        assertThat(failures).isEmpty();
    }
}

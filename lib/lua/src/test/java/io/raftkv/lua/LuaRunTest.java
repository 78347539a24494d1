package io.raftkv.lua;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.stream.IntStream;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.Test;

/** What a host does with the interpreter. */
class LuaRunTest {
    private final LuaGlobals globals = new LuaGlobals();

    private static LuaScript script(String text) {
        return LuaScript.compile(text.getBytes(UTF_8), "@user_script");
    }

    private static LuaString text(String text) {
        return LuaString.of(text);
    }

    private LuaRun run() {
        return new LuaRun(globals, 1_000_000, 1 << 20, "host");
    }

    @Test
    void passesAndReturnsValues() {
        globals.protect();
        LuaRun run = run();
        run.setGlobal("KEYS", run.list(text("a"), text("b")));
        assertThat(run.call(script("return KEYS[1] .. KEYS[2], #KEYS, nil, true, ..."), 1.5))
                .containsExactly(text("ab"), 2.0, null, true, 1.5);
        assertThat(run.steps()).isBetween(5L, 100L);
        assertThat(((LuaTable) run.call(script("return {1, 2, x = 'y'}"))[0]).get(text("x")))
                .isEqualTo(text("y"));
    }

    @Test
    void callsHostFunctions() {
        LuaTable redis = globals.table();
        redis.set(text("call"), LuaFunction.of(call -> {
            if (call.string(1).equals(text("fail"))) {
                LuaTable error = call.run().table();
                error.set(text("err"), text("ERR failed"));
                throw new LuaError(error);
            }
            return new Object[] {call.run().host().toString().length() + 0.0, call.count() + 0.0};
        }));
        globals.set("redis", redis).protect();
        assertThat(run().call(script("return redis.call('get', 'k')"))).containsExactly(4.0, 2.0);
        assertThat(run().call(script("local ok, e = pcall(redis.call, 'fail') return ok, e.err")))
                .containsExactly(false, text("ERR failed"));
        assertThatThrownBy(() -> run().call(script("\n\nreturn redis.call('fail')")))
                .asInstanceOf(InstanceOfAssertFactories.type(LuaError.class))
                .satisfies(e -> {
                    assertThat(((LuaTable) e.value()).get(text("err"))).isEqualTo(text("ERR failed"));
                    assertThat(e.source()).isEqualTo("@user_script");
                    assertThat(e.line()).isEqualTo(3);
                });
        assertThatThrownBy(() -> run().call(script("redis.call()")))
                .hasMessage("user_script:1: bad argument #1 to 'call' (string expected, got no value)");
    }

    @Test
    void hostFunctionsCallFunctionsOfTheScript() {
        globals.set("twice", LuaFunction.of(call -> {
            LuaFunction function = (LuaFunction) call.get(1);
            Object first = call.run().call(function, call.get(2))[0];
            return call.run().call(function, first)[0];
        }));
        assertThat(run().call(script("return twice(function(x) return x * 3 end, 2)")))
                .containsExactly(18.0);
        assertThat(run().call(script("return pcall(twice, function(x) return x.y.z end, {})")))
                .containsExactly(false, text("user_script:1: attempt to index field 'y' (a nil value)"));
    }

    @Test
    void runsOfAllThreadsShareReadOnlyGlobals() {
        globals.protect();
        LuaScript script = script(
                "local t = {} for w in ('a b c'):gmatch('%a') do t[#t + 1] = w:upper() end return table.concat(t), tostring(t)");
        assertThat(IntStream.range(0, 1000)
                        .parallel()
                        .mapToObj(i -> java.util.List.of(run().call(script)))
                        .distinct())
                .hasSize(1);
        assertThatThrownBy(() -> run().call(script("x = 1")))
                .hasMessage("user_script:1: Attempt to modify a readonly table");
        assertThatThrownBy(() -> run().call(script("return x")))
                .hasMessage("user_script:1: Script attempted to access nonexistent global variable 'x'");
    }

    @Test
    void keysHaveTheOrderOfInsertion() {
        assertThat(run().call(script("""
                        local t, keys = {z = 1, 10, y = 2, 20, x = 3}, {}
                        t.y = nil t.w = 4 t[3] = 30 t.z = 5
                        for k in pairs(t) do keys[#keys + 1] = k end
                        return table.concat(keys, ' ')
                        """))).containsExactly(text("1 2 3 z x w"));
    }

    @Test
    void theSeedDefinesTheRandomNumbers() {
        LuaScript script = script("return math.random(1e6)");
        LuaRun first = run();
        first.seed(5);
        LuaRun second = run();
        second.seed(5);
        Object[] numbers = first.call(script);
        assertThat(second.call(script)).isEqualTo(numbers);
        assertThat(run().call(script)).isNotEqualTo(numbers);
    }
}

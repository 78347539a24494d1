package io.raftkv.kvserver.script;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftkv.lua.LuaLimitExceeded;
import io.raftkv.lua.LuaRun;
import io.raftkv.lua.LuaScript;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.resp.RespValue;
import java.util.function.LongConsumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Replies of runs that count their live bytes. */
class ScriptReplyTest {
    private static final RuntimeException FULL = new IllegalStateException("no memory");
    private static final LongConsumer FOUR_MIB = bytes -> {
        if (bytes > 4 << 20) {
            throw FULL;
        }
    };

    private static RespValue reply(String script, LongConsumer memory) {
        LuaRun run = new LuaRun(RedisLibrary.forScripts(FeatureLevel.NEWEST), 1_000_000_000, memory, null);
        return ScriptReply.of(run, run.call(LuaScript.compile(script.getBytes(UTF_8), "@s"))[0], 3, Object::toString);
    }

    private static String repeated(String value, int times) {
        return "local v, t = " + value + ", {} for i = 1, " + times + " do t[i] = v end return t";
    }

    @ParameterizedTest
    @ValueSource(strings = {"{('x'):rep(1000):byte(1, -1)}", "('x'):rep(1e4)", "{err = ('x'):rep(1e4)}"})
    void eachOccurrenceOfAValueCounts(String value) {
        assertThatThrownBy(() -> reply(repeated(value, 1000), FOUR_MIB)).isSameAs(FULL);
    }

    @Test
    void aReplyMayBeAsLargeAsServersCanForward() {
        assertThat(reply(repeated("('x'):rep(1e6)", 900), bytes -> {}).asList()).hasSize(900);
        assertThatThrownBy(() -> reply(repeated("('x'):rep(1e6)", 1100), bytes -> {}))
                .isInstanceOf(LuaLimitExceeded.class);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "local t = 1 for i = 1, 40 do t = {t} end return t",
                "local t = {} t[1] = t return t",
                "local t = {} t.map = {a = t} return t",
                "return {verbatim_string = {format = '\\226\\130\\172', string = 'x'}}",
            })
    void eachReplyCanBeDecodedAlsoInATransaction(String script) {
        RespValue reply = RespValue.array(reply(script, FOUR_MIB));
        assertThat(RespValue.ofBytes(reply.toBytes())).isEqualTo(reply);
    }
}

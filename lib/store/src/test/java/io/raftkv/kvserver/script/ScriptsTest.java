package io.raftkv.kvserver.script;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.protocol.FeatureLevel;
import java.lang.ref.WeakReference;
import org.junit.jupiter.api.Test;

class ScriptsTest {
    private final Scripts scripts = new Scripts();

    @Test
    void aFlushKeepsNoScriptInTheHeap() throws ScriptException {
        WeakReference<Script> first = execute("return 1");
        execute("return 1");
        execute("return 2");

        scripts.flush();
        System.gc();

        assertThat(first.refersTo(null)).as("no account has this script").isTrue();
    }

    @Test
    void theMemoryFollowsTheCompiledCode() throws ScriptException {
        scripts.load(("return '" + "x".repeat(100_000) + "'").getBytes(UTF_8));
        long ofText = scripts.heapBytes();
        assertThat(ofText).isBetween(200_000L, 202_000L);

        execute("return {" + "1,".repeat(5_000) + "}");
        assertThat(scripts.heapBytes() - ofText).isBetween(70_000L, 75_000L);
        scripts.undo();
        assertThat(scripts.heapBytes()).isEqualTo(ofText);

        byte[] library = "#!lua name=a\nredis.register_function('f', function() end)".getBytes(UTF_8);
        scripts.loadLibrary(library, false, FeatureLevel.NEWEST);
        long ofLibrary = scripts.heapBytes() - ofText;
        scripts.loadLibrary(library, true, FeatureLevel.NEWEST);
        scripts.flush();
        assertThat(scripts.heapBytes()).isPositive().isEqualTo(ofLibrary);
        scripts.flushLibraries();
        assertThat(scripts.heapBytes()).isZero();
    }

    @Test
    void onlyLongTextsWithManyTokensReserveMemoryForTheCompiler() {
        assertThat(SharedCode.bytesToCompile("1,".repeat(1_000).getBytes(UTF_8)))
                .isZero();
        assertThat(SharedCode.bytesToCompile("xä".repeat(100_000).getBytes(UTF_8)))
                .isZero();
        assertThat(SharedCode.bytesToCompile("1, ".repeat(100_000).getBytes(UTF_8)))
                .isBetween(12_000_000L, 13_000_000L);
    }

    private WeakReference<Script> execute(String text) throws ScriptException {
        scripts.save();
        return new WeakReference<>(scripts.execute(text.getBytes(UTF_8)));
    }
}

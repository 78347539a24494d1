package io.raftkv.kvserver.script;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.lua.LuaScript;
import io.raftkv.protocol.FeatureLevel;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ScriptsTest {
    private final Scripts scripts = new Scripts(ScriptCompiler.uncounted());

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
        assertThat(ScriptHeap.toRun("1,".repeat(1_000).getBytes(UTF_8)).bytes()).isZero();
        assertThat(ScriptHeap.toRun("xä".repeat(100_000).getBytes(UTF_8)).bytes())
                .isZero();
        assertThat(ScriptHeap.toRun("1, ".repeat(100_000).getBytes(UTF_8)).bytes())
                .isBetween(12_000_000L, 13_000_000L);
    }

    @Test
    void theCompilerCountsItsTreesAndThenOnlyTheCode() throws ScriptException {
        List<Long> counts = new ArrayList<>();
        Scripts counted = new Scripts(new ScriptCompiler(counts::add));

        counted.load(("f(function() return {" + "2,".repeat(5_000) + "} end) ")
                .repeat(20)
                .getBytes(UTF_8));
        assertThat(Collections.max(counts)).isBetween(1_500_000L, 2_000_000L);
        assertThat(counts).endsWith(counted.sharedCode().get(0).heapBytes());

        counted.compiler().handOver();
        assertThat(counts).endsWith(0L);
    }

    @Test
    void aRestoreReservesByItsTexts() throws ScriptException {
        String text = "#!lua name=a\nredis.register_function('f', function() return {" + "1,".repeat(50_000) + "} end)";
        scripts.loadLibrary(text.getBytes(UTF_8), false, FeatureLevel.NEWEST);

        assertThat(ScriptHeap.toRestore(LibraryDump.write(scripts.libraries()), 2)
                        .bytes())
                .isBetween(7_100_000L, 7_200_000L);
        assertThat(ScriptHeap.toRestore("damaged".getBytes(UTF_8), 2).bytes()).isZero();
    }

    @Test
    void aLoadReservesWhatAllShardsKeepAtAnyLength() throws ScriptException {
        for (int statements = 50; statements < 10_000; statements *= 2) {
            byte[] text = "a=b+b+b+b+b+b+b+b+b+b ".repeat(statements).getBytes(UTF_8);
            Set<LuaScript> shared = new HashSet<>();
            long kept = 0;
            for (int shard = 0; shard < 16; shard++) {
                Scripts ofShard = new Scripts(ScriptCompiler.uncounted());
                ofShard.load(text);
                shared.addAll(ofShard.sharedCode());
                kept += ofShard.heapBytes();
            }
            kept += shared.stream().mapToLong(LuaScript::heapBytes).sum();
            assertThat(ScriptHeap.toStore(text, 16).bytes())
                    .as("%d bytes", text.length)
                    .isGreaterThan(kept);
        }
    }

    private WeakReference<Script> execute(String text) throws ScriptException {
        scripts.save();
        return new WeakReference<>(scripts.execute(text.getBytes(UTF_8)));
    }
}

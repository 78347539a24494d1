package io.raftkv.kvserver.script;

import io.raftkv.lua.LuaScript;
import java.util.Map;
import java.util.Optional;
import java.util.WeakHashMap;
import java.util.function.LongConsumer;

/**
 * Compiles the scripts of one state, and reports the memory for that. Each shard stores a script, and the code of a generated one can be
 * 15 times as large as its text. So the shards of a process share large code.
 *
 * <p>Threads: one at a time; static methods any.
 */
public final class ScriptCompiler {
    /** A text of this length is too long for an event loop, and waits for other such texts. */
    public static final int LONG_TEXT_BYTES = 48 << 10;

    /** Each shard has its own copy of smaller code. */
    static final long SHARED_BYTES = 256 << 10;

    private static final Map<LuaScript, Source> KNOWN = new WeakHashMap<>();
    /** Under this lock, the shards compile one long text at a time. */
    private static final Object SHARDS_TURN = new Object();

    private record Source(String digest, String chunk) {}

    private final LongConsumer memory;
    private final Object turn;
    /** The code that was compiled since the last {@link #handOver}. */
    private long newBytes;

    private boolean hasReported;

    /** @param memory receives the bytes of the compiler and of new code. It throws if the heap lacks them */
    public ScriptCompiler(LongConsumer memory) {
        this(memory, SHARDS_TURN);
    }

    private ScriptCompiler(LongConsumer memory, Object turn) {
        this.memory = memory;
        this.turn = turn;
    }

    /** Returns a compiler for use outside the shards. It reports no memory, and does not take their lock. */
    public static ScriptCompiler uncounted() {
        return new ScriptCompiler(bytes -> {}, new Object());
    }

    LuaScript compile(byte[] text, String digest, String chunk) {
        Source source = new Source(digest, chunk);
        if (text.length < LONG_TEXT_BYTES) {
            return compileNew(text, source);
        }
        synchronized (turn) {
            return find(source).orElseGet(() -> compileNew(text, source));
        }
    }

    private LuaScript compileNew(byte[] text, Source source) {
        try {
            LuaScript script = LuaScript.compile(text, source.chunk, bytes -> report(newBytes + bytes));
            LuaScript kept = isShared(script) ? share(script, source) : script;
            newBytes += kept == script ? script.heapBytes() : 0;
            return kept;
        } finally {
            report(newBytes);
        }
    }

    private static synchronized Optional<LuaScript> find(Source source) {
        for (Map.Entry<LuaScript, Source> known : KNOWN.entrySet()) {
            if (known.getValue().equals(source)) {
                return Optional.of(known.getKey());
            }
        }
        return Optional.empty();
    }

    /** Returns the equal code of another shard, if there is one. */
    private static synchronized LuaScript share(LuaScript script, Source source) {
        LuaScript kept = find(source).orElse(script);
        KNOWN.put(kept, source);
        return kept;
    }

    private void report(long bytes) {
        if (hasReported || bytes >= SHARED_BYTES) {
            hasReported = bytes > 0;
            memory.accept(bytes);
        }
    }

    /** Notes that a state has dropped code, so that new code can have its room. */
    void dropped(LuaScript script) {
        newBytes = Math.max(0, newBytes - script.heapBytes());
    }

    /** Notes that the new code counts with its {@link Scripts} now. */
    public void handOver() {
        newBytes = 0;
        report(0);
    }

    static boolean isShared(LuaScript script) {
        return script.heapBytes() >= SHARED_BYTES;
    }
}

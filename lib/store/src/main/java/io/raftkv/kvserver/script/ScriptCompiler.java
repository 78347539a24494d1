package io.raftkv.kvserver.script;

import io.raftkv.lua.LuaScript;
import java.util.Map;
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
    private static final long LEAST_BYTES = 256 << 10;
    /** So many tokens fit into the room that a server leaves for work. */
    private static final int FREE_TOKENS = 1 << 16;

    /** Under its lock, one long text is compiled at a time. */
    private static final Map<LuaScript, Source> KNOWN = new WeakHashMap<>();

    private record Source(String digest, String chunk) {}

    private final LongConsumer memory;
    /** The code that was compiled since the last {@link #handOver}. */
    private long newBytes;

    private boolean hasReported;

    /** @param memory receives the bytes of the compiler and of new code. It throws if the heap lacks them */
    public ScriptCompiler(LongConsumer memory) {
        this.memory = memory;
    }

    /** Returns a compiler whose memory nobody counts. */
    public static ScriptCompiler uncounted() {
        return new ScriptCompiler(bytes -> {});
    }

    LuaScript compile(byte[] text, String digest, String chunk) {
        if (text.length < LONG_TEXT_BYTES) {
            return compileNew(text, chunk);
        }
        Source source = new Source(digest, chunk);
        synchronized (KNOWN) {
            for (Map.Entry<LuaScript, Source> known : KNOWN.entrySet()) {
                if (known.getValue().equals(source)) {
                    return known.getKey();
                }
            }
            LuaScript script = compileNew(text, chunk);
            if (isShared(script)) {
                KNOWN.put(script, source);
            }
            return script;
        }
    }

    private LuaScript compileNew(byte[] text, String chunk) {
        try {
            LuaScript script = LuaScript.compile(text, chunk, bytes -> report(newBytes + bytes));
            newBytes += script.heapBytes();
            return script;
        } finally {
            report(newBytes);
        }
    }

    private void report(long bytes) {
        if (hasReported || bytes >= LEAST_BYTES) {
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
        return script.heapBytes() >= LEAST_BYTES;
    }

    /** Returns the memory to reserve while a text is compiled. Each word and each sign counts as a token, also within a string. */
    public static long bytesToCompile(byte[] text) {
        if (text.length <= FREE_TOKENS || text.length > Script.MAX_BYTES) {
            return 0;
        }
        long tokens = 0;
        boolean wasInWord = false;
        for (byte next : text) {
            boolean isInWord = next < 0 || Character.isLetterOrDigit(next);
            tokens += (isInWord ? !wasInWord : next > ' ') ? 1 : 0;
            wasInWord = isInWord;
        }
        return tokens <= FREE_TOKENS ? 0 : LuaScript.TOKEN_BYTES * tokens;
    }
}

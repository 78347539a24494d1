package io.raftkv.kvserver.script;

import io.raftkv.lua.LuaScript;
import java.util.Map;
import java.util.WeakHashMap;

/**
 * Compiles scripts. Each shard stores a script, and the code of a generated one can be 15 times as large as its text. So the shards of a
 * process share large code.
 *
 * <p>Threads: any.
 */
public final class SharedCode {
    /** Each shard has its own copy of smaller code. */
    private static final long LEAST_BYTES = 256 << 10;
    /** The code of a shorter text is smaller. */
    private static final int LEAST_TEXT_BYTES = 16 << 10;
    /** So many tokens fit into the room that a server leaves for work. */
    private static final int FREE_TOKENS = 1 << 16;
    /** A token in the syntax tree and in the growing code. */
    private static final long TOKEN_BYTES = 64;

    /** Under its lock, one long text is compiled at a time. */
    private static final Map<LuaScript, Source> KNOWN = new WeakHashMap<>();

    private record Source(String digest, String chunk) {}

    private SharedCode() {}

    static LuaScript compile(byte[] text, String digest, String chunk) {
        if (text.length < LEAST_TEXT_BYTES) {
            return LuaScript.compile(text, chunk);
        }
        Source source = new Source(digest, chunk);
        synchronized (KNOWN) {
            for (Map.Entry<LuaScript, Source> known : KNOWN.entrySet()) {
                if (known.getValue().equals(source)) {
                    return known.getKey();
                }
            }
            LuaScript script = LuaScript.compile(text, chunk);
            if (isShared(script)) {
                KNOWN.put(script, source);
            }
            return script;
        }
    }

    static boolean isShared(LuaScript script) {
        return script.heapBytes() >= LEAST_BYTES;
    }

    /** Returns the memory to reserve while a text is compiled. Each word and each sign counts as a token, also within a string. */
    public static long bytesToCompile(byte[] text) {
        if (text.length <= FREE_TOKENS) {
            return 0;
        }
        long tokens = 0;
        boolean wasInWord = false;
        for (byte next : text) {
            boolean isInWord = next < 0 || Character.isLetterOrDigit(next);
            tokens += (isInWord ? !wasInWord : next > ' ') ? 1 : 0;
            wasInWord = isInWord;
        }
        return tokens <= FREE_TOKENS ? 0 : TOKEN_BYTES * tokens;
    }
}

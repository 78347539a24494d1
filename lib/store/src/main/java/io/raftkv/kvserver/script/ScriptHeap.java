package io.raftkv.kvserver.script;

import io.raftkv.lua.LuaScript;
import io.raftkv.rdb.BadDumpException;
import io.raftkv.rdb.DumpInput;
import io.raftkv.rdb.RdbCode;

/**
 * The memory that a request with new scripts reserves, estimated from their texts.
 *
 * @param keptBytes what the shards of a server keep
 * @param compilerBytes what the compiler needs for the longest text, including its code
 * @param isTooLong whether the shards will refuse a text, however much memory they have
 */
public record ScriptHeap(long keptBytes, long compilerBytes, boolean isTooLong) {
    public static final ScriptHeap NONE = new ScriptHeap(0, 0, false);

    /** So many tokens fit into the room that a server leaves for work. */
    private static final int FREE_TOKENS = 1 << 16;
    /** The code of a text keeps about this part of the memory of the compiler. */
    private static final int CODE_PART = 4;
    /** In the entry, in the script, and in its constants. */
    private static final int TEXT_COPIES = 3;

    /** Returns the need of EVAL. The request has reserved the copies of its text. */
    public static ScriptHeap toRun(byte[] text) {
        return text.length <= FREE_TOKENS ? NONE : toCompile(tokens(text));
    }

    private static ScriptHeap toCompile(long tokens) {
        return tokens <= FREE_TOKENS ? NONE : new ScriptHeap(0, LuaScript.TOKEN_BYTES * tokens, false);
    }

    /** Returns the need of SCRIPT LOAD or FUNCTION LOAD. */
    public static ScriptHeap toStore(byte[] text, int shards) {
        long tokens = tokens(text);
        long code = LuaScript.TOKEN_BYTES * tokens / CODE_PART;
        long each =
                Math.max((long) TEXT_COPIES * text.length, text.length + Math.min(code, ScriptCompiler.SHARED_BYTES));
        long compiler = toCompile(tokens).compilerBytes;
        return new ScriptHeap(shards * each + (compiler == 0 ? code : 0), compiler, text.length > Script.MAX_BYTES);
    }

    /** Returns the need of FUNCTION RESTORE. The texts may be compressed, so the length of the payload says little. */
    public static ScriptHeap toRestore(byte[] payload, int shards) {
        ScriptHeap sum = NONE;
        try {
            DumpInput in = new DumpInput(payload);
            while (!in.isAtEnd() && in.type() == RdbCode.LIBRARY) {
                sum = sum.plus(toStore(in.string(Script.MAX_BYTES), shards));
            }
            return sum;
        } catch (BadDumpException e) { // The shards refuse it too, but first they read what they can.
            return e.isTooLarge() ? sum.plus(new ScriptHeap((long) shards * DumpInput.MAX_HEAP_BYTES, 0, true)) : sum;
        }
    }

    /** Texts are compiled one after the other, so only their code adds up. */
    public ScriptHeap plus(ScriptHeap other) {
        long code = Math.min(compilerBytes, other.compilerBytes) / CODE_PART;
        return new ScriptHeap(
                keptBytes + other.keptBytes + code,
                Math.max(compilerBytes, other.compilerBytes),
                isTooLong || other.isTooLong);
    }

    public long bytes() {
        return keptBytes + compilerBytes;
    }

    /** Each word and each sign counts, also within a string. A text above the limit is never compiled. */
    private static long tokens(byte[] text) {
        if (text.length > Script.MAX_BYTES) {
            return 0;
        }
        long tokens = 0;
        boolean wasInWord = false;
        for (byte next : text) {
            boolean isInWord = next < 0 || Character.isLetterOrDigit(next);
            tokens += (isInWord ? !wasInWord : next > ' ') ? 1 : 0;
            wasInWord = isInWord;
        }
        return tokens;
    }
}

package io.raftkv.lua;

import java.util.function.LongConsumer;

/**
 * A compiled script. Any number of runs may execute it.
 *
 * <p>Threads: all.
 */
public final class LuaScript {
    /** The memory of a token while its function is compiled, in the syntax tree and in the growing code. */
    public static final long TOKEN_BYTES = 64;

    final Prototype prototype;
    private final long heapBytes;
    private final long compilerBytes;

    private LuaScript(Prototype prototype, long compilerBytes) {
        this.compilerBytes = compilerBytes;
        this.prototype = prototype;
        this.heapBytes = prototype.heapBytes();
    }

    /**
     * Compiles a script.
     *
     * @param chunk name for error messages, "@user_script" for example, which they show as "user_script"
     * @throws LuaError if the syntax is wrong, with the message of Lua 5.1
     */
    public static LuaScript compile(byte[] text, String chunk) {
        return compile(text, chunk, bytes -> {});
    }

    /**
     * Like {@link #compile(byte[], String)}.
     *
     * @param memory receives the approximate memory of the compiler while that grows. It may throw to end the work
     */
    public static LuaScript compile(byte[] text, String chunk, LongConsumer memory) {
        TreeSize size = new TreeSize(memory);
        Prototype prototype = Parser.parse(text, chunk, size);
        share(prototype);
        return new LuaScript(prototype, size.peakBytes());
    }

    /** Returns the approximate memory of the compiled code. */
    public long heapBytes() {
        return heapBytes;
    }

    /** Returns the most memory that the compiler has reported for this script. */
    public long compilerBytes() {
        return compilerBytes;
    }

    private static void share(Prototype prototype) {
        for (Object constant : prototype.constants()) {
            if (constant instanceof LuaString string) {
                string.share();
            }
        }
        for (Prototype.Inner inner : prototype.functions()) {
            share(inner.prototype());
        }
    }
}

package io.raftkv.lua;

/**
 * A compiled script. Any number of runs may execute it.
 *
 * <p>Threads: all.
 */
public final class LuaScript {
    final Prototype prototype;
    private final long heapBytes;

    private LuaScript(Prototype prototype) {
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
        Prototype prototype = Parser.parse(text, chunk);
        share(prototype);
        return new LuaScript(prototype);
    }

    /** Returns the approximate memory of the compiled code. */
    public long heapBytes() {
        return heapBytes;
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

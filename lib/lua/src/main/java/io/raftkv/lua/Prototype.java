package io.raftkv.lua;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The compiled code of a function.
 *
 * @param chunk name of the script, as it was compiled
 * @param line line of the beginning, 0 for a whole script
 * @param parameters number of named parameters
 * @param registers number of registers, at least 2
 * @param lines for each instruction its line
 * @param locals names of the local variables, for error messages
 *
 * <p>Threads: all. Nothing changes an instance.
 */
@SuppressWarnings("ArrayRecordComponent") // Nothing changes the arrays or compares instances.
record Prototype(
        String chunk,
        int line,
        int parameters,
        boolean varargs,
        int registers,
        long[] code,
        int[] lines,
        @Nullable Object[] constants,
        Inner[] functions,
        List<LuaString> upvalueNames,
        List<LocalScope> locals) {

    private static final int MAX_NAME = 60;
    /** This record, and the headers of its arrays and lists. */
    private static final int OWN_BYTES = 176;
    /** A small object, and the reference to it. */
    private static final int OBJECT_BYTES = 24;

    /**
     * A function inside this one.
     *
     * @param upvalues for each upvalue a register of this function, or -n - 1 for its upvalue n
     */
    @SuppressWarnings("ArrayRecordComponent")
    record Inner(Prototype prototype, int[] upvalues) {}

    /** A variable and the instructions, from inclusive, to exclusive, during which a register contains it. */
    record LocalScope(LuaString name, int register, int from, int to) {}

    /** Returns the approximate memory of this function, with those inside it. */
    long heapBytes() {
        long bytes = ownHeapBytes();
        for (Inner inner : functions) {
            bytes += inner.prototype.heapBytes();
        }
        return bytes;
    }

    long ownHeapBytes() {
        long bytes = OWN_BYTES + (long) Long.BYTES * code.length + (long) Integer.BYTES * lines.length;
        for (Object constant : constants) {
            bytes += constant instanceof LuaString string ? heapBytes(string) : OBJECT_BYTES;
        }
        for (LocalScope local : locals) {
            bytes += OBJECT_BYTES + heapBytes(local.name);
        }
        for (Inner inner : functions) {
            bytes += (long) OBJECT_BYTES * inner.upvalues.length;
        }
        return bytes;
    }

    private static long heapBytes(LuaString string) {
        return 2L * OBJECT_BYTES + string.bytes.length;
    }

    /** Returns the name of a chunk as error messages show it: "=name" and "@name" without the sign, a text shortened. */
    static String shortName(String chunk) {
        if (chunk.startsWith("=")) {
            return chunk.substring(1, Math.min(chunk.length(), MAX_NAME));
        }
        if (chunk.startsWith("@")) {
            int room = MAX_NAME - " '...' ".length() - 1;
            return chunk.length() - 1 > room ? "..." + chunk.substring(chunk.length() - room) : chunk.substring(1);
        }
        int end = 0;
        while (end < Math.min(chunk.length(), MAX_NAME) && chunk.charAt(end) != '\n' && chunk.charAt(end) != '\r') {
            end++;
        }
        int room = MAX_NAME - " [string \"...\"] ".length() - 1;
        String first = chunk.substring(0, Math.min(end, room));
        return "[string \"" + first + (first.length() < chunk.length() ? "..." : "") + "\"]";
    }
}

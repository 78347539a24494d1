package io.raftkv.lua;

import org.jspecify.annotations.Nullable;

/**
 * The settings of a library {@code cjson}. They begin anew in each run, because replicas could not know earlier scripts.
 *
 * <p>Threads: one at a time.
 */
final class JsonOptions {
    /** Larger values have no effect, because the recursion of Java methods must have a limit. */
    private static final int MAX_DEPTH = 1000;
    /** A call of a function by Java code takes as much of the stack as some levels of data. */
    private static final int LEVELS_PER_CALL = 6;
    /** More than any run has. */
    private static final int MAX_CALLS = LuaRun.MAX_JAVA_CALLS + 30;

    boolean convertSparse;
    int sparseRatio = 2;
    int sparseSafe = 10;
    int encodeDepth = MAX_DEPTH;
    int decodeDepth = MAX_DEPTH;
    int precision = 14;
    boolean keepBuffer = true;
    boolean decodeInvalidNumbers = true;
    /** "off" refuses infinity and NaN, "on" writes them, "null" writes null. */
    String encodeInvalidNumbers = "off";

    /** Returns how deep data may be: what the script has chosen, or less if the stack of Java is in use already. */
    static int depth(LuaRun run, int chosen) {
        return Math.min(chosen, Math.min(MAX_DEPTH, LEVELS_PER_CALL * (MAX_CALLS - run.javaCalls)));
    }

    /** Returns the argument if it is an integer in this range, or the present value for nil. */
    static int integer(LuaCall call, int number, int present, int min, int max) {
        if (call.get(number) == null) {
            return present;
        }
        int value = (int) call.integer(number);
        if (value < min || value > max) {
            throw call.badArgument(1, "expected integer between " + min + " and " + max);
        }
        return value;
    }

    /** Returns the argument if it is a boolean, "on" or "off", or the present value for nil. */
    static boolean bool(LuaCall call, int number, boolean present) {
        String value = option(call, number, present ? "on" : "off", false);
        return value.equals("on");
    }

    static String option(LuaCall call, int number, String present, boolean nullAllowed) {
        Object value = call.get(number);
        if (value == null) {
            return present;
        }
        if (value instanceof Boolean on) {
            return on ? "on" : "off";
        }
        String text = call.text(number);
        if (text.equals("on") || text.equals("off") || (nullAllowed && text.equals("null"))) {
            return text;
        }
        throw call.badArgument(number, "invalid option '" + text + "'");
    }

    static @Nullable Object shown(String option) {
        return option.equals("null") ? LuaString.of(option) : (Object) option.equals("on");
    }
}

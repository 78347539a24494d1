package io.raftkv.lua;

import org.jspecify.annotations.Nullable;

/**
 * Counts the steps and the bytes of a run. Replicas count the same numbers, so a script that exceeds a limit fails on all of
 * them.
 *
 * <p>A run with a fixed limit of bytes has fixed prices too, because logs contain such runs. Its bytes bound much of its work.
 * A run that counts live bytes has prices that follow the time: a step takes at most some 50 ns, and Lua in C needs about 5 ns
 * or more for the same work.
 *
 * <p>Threads: one at a time.
 */
final class Budget {
    /** A budget for tables that are made when the process starts. */
    static Budget unlimited() {
        return new Budget(Long.MAX_VALUE, Long.MAX_VALUE, null);
    }

    /** Below 0 after the limit was exceeded. */
    long steps;

    /** Null if all allocations count for a fixed limit. */
    private final @Nullable LiveBytes live;
    /** The bytes until the limit, or until the next count of the live bytes. */
    private long bytes;
    /** The value of {@link #bytes} at the start or after the last count. */
    private long interval;
    /** The result of the last count. */
    private long counted;

    Budget(long steps, long bytes, @Nullable LiveBytes live) {
        this.steps = steps;
        this.bytes = bytes;
        this.interval = bytes;
        this.live = live;
    }

    boolean isFixed() {
        return live == null;
    }

    /** Logs contain runs with fixed prices that failed at the smallest integer as an index. They must fail again. */
    void checkIndex(double index) {
        if (index == Integer.MIN_VALUE && live == null) {
            throw new ArrayIndexOutOfBoundsException("the index -2147483648 needs a run that counts live bytes");
        }
    }

    /** Counts work: a step is about as much as one instruction. */
    void step(long count) {
        if ((steps -= count) < 0) {
            throw new LuaLimitExceeded("steps");
        }
    }

    /** Counts work for which fixed prices have no steps. */
    void stepLive(long count) {
        if (live != null) {
            step(count);
        }
    }

    /** Counts a loop over single bytes. */
    void scan(long length) {
        stepLive(length >> 4);
    }

    /** Counts the comparison of a string with another value. */
    void compare(LuaString string, @Nullable Object other) {
        if (live == null) {
            step(string.length() >> 4);
        } else if (other instanceof LuaString second) {
            step(Math.min(string.length(), second.length()) >> 8);
        }
    }

    /** Counts the conversion of a number to a text with up to 17 digits. */
    void format(double number) {
        step(live == null ? Numbers.fixedFormatSteps(number) : Numbers.formatSteps(number));
    }

    /** Counts the conversion of a text to a number. */
    void parse(byte[] text, int from, int to) {
        step(live == null ? Numbers.fixedParseSteps(to - from) : Numbers.parseSteps(text, from, to));
    }

    /** Counts bytes before they are allocated. */
    void allocate(long count) {
        if ((bytes -= count) < 0) {
            if (live == null) {
                throw new LuaLimitExceeded("bytes");
            }
            live.count(count, interval - bytes);
        }
    }

    /** Counts bytes that a fixed limit ignores, because it bounds them by other means. */
    void allocateLive(long count) {
        if (live != null) {
            allocate(count);
        }
    }

    /** Counts a string of a length before its bytes are allocated and copied. */
    void string(long length) {
        allocate(length + 40);
        if (live == null) {
            step(length >> 4);
        }
    }

    /** Lets a value count as reachable until the present host function returns. */
    <T> T hold(T value) {
        if (live != null) {
            live.call().hold(value);
        }
        return value;
    }

    /** Changes the bytes that the present host function has in buffers. */
    void holdBytes(long change) {
        if (live != null) {
            live.call().heldBytes += change;
        }
    }

    /** Returns the bytes of the last count, and all that were allocated since. */
    long used() {
        return counted + interval - bytes;
    }

    /** Sets the result of a count, and the bytes until the next one. */
    void restart(long held, long untilNext) {
        counted = held;
        interval = untilNext;
        bytes = untilNext;
    }

    /** Lets the next count come after at most so many bytes. */
    void countWithin(long most) {
        long cut = Math.max(0, bytes - most);
        bytes -= cut;
        interval -= cut;
    }
}

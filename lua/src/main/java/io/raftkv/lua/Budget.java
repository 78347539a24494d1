package io.raftkv.lua;

import org.jspecify.annotations.Nullable;

/**
 * Counts the steps and the bytes of a run. Replicas count the same numbers, so a script that exceeds a limit fails on all of
 * them.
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
    /** The value of {@link #used} at which {@link #bytes} is 0. */
    private long ceiling;

    Budget(long steps, long bytes, @Nullable LiveBytes live) {
        this.steps = steps;
        this.bytes = bytes;
        this.ceiling = bytes;
        this.live = live;
    }

    /** Counts work: a step is about as much as one instruction, or 16 bytes that are copied or compared. */
    void step(long count) {
        if ((steps -= count) < 0) {
            throw new LuaLimitExceeded("steps");
        }
    }

    /** Counts bytes before they are allocated. */
    void allocate(long count) {
        if ((bytes -= count) < 0) {
            if (live == null) {
                throw new LuaLimitExceeded("bytes");
            }
            live.count(count);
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
        step(length >> 4);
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
        return ceiling - bytes;
    }

    /** Sets the result of a count, and the bytes until the next one. */
    void restart(long used, long interval) {
        bytes = interval;
        ceiling = used + interval;
    }
}

package io.raftkv.lua;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * One count of the bytes that a run can reach. It marks objects as a garbage collector does, but frees none.
 *
 * <p>Sizes are constants, so the sum is the same on each machine. They are those of HotSpot with compressed references. A
 * number counts once for each reference to it, because the compiler decides whether two references share a box.
 *
 * <p>Threads: one at a time.
 */
final class Census {
    static final int NUMBER_BYTES = 24;
    static final int REFERENCE_BYTES = 4;
    private static final int ARRAY_BYTES = 16;
    private static final int STRING_BYTES = 24;

    private final Budget owner;
    private final byte mark;
    private final LongUnaryOperator padding;
    private final Deque<Counted> open = new ArrayDeque<>();
    private long bytes;
    private long objects;
    private long references;

    /** @param mark positive, and different from that of the previous count */
    Census(Budget owner, byte mark, LongUnaryOperator padding) {
        this.padding = padding;
        this.owner = owner;
        this.mark = mark;
    }

    /** Adds a value, or an array of values. */
    void add(@Nullable Object value) {
        references++;
        if (value instanceof Double) {
            bytes += NUMBER_BYTES;
        } else if (value instanceof LuaString string) {
            if (string.countsFor(mark)) {
                objects++;
                bytes += STRING_BYTES;
                addArray(string.length());
            }
        } else if (value instanceof Counted object) {
            if (hasMissed(object)) {
                object.mark = mark;
                open.push(object);
            }
        } else if (value instanceof Object[] values) {
            addArray((long) values.length * REFERENCE_BYTES);
            for (Object each : values) {
                add(each);
            }
        }
    }

    /** Adds an array with this many bytes of content. Empty arrays are shared. */
    void addArray(long content) {
        bytes += content == 0 ? 0 : ((ARRAY_BYTES + content + 7) & -8) + padding.applyAsLong(content);
    }

    void addBytes(long count) {
        bytes += count;
    }

    /** Adds all that the added values can reach. */
    void complete() {
        for (Counted next = open.poll(); next != null; next = open.poll()) {
            objects++;
            next.addTo(this);
        }
    }

    /** Returns whether a value is an object of the run that this count has not found. */
    boolean hasMissed(Object value) {
        return value instanceof Counted object && object.mark != mark && object.belongsTo(owner);
    }

    long bytes() {
        return bytes;
    }

    /** Returns the work of this count. */
    long steps() {
        return objects + references / 4;
    }
}

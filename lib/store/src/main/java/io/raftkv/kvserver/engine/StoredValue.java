package io.raftkv.kvserver.engine;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/**
 * The value of a key in the tree of keys, whose rows have the key {@code u64 position | key}:
 *
 * <pre>
 * u4 type | u1 has a tree | u1 has a deadline | u1 has field times | u1 0 | u56 version | payload | end
 * end:      u64 first and u64 last of the {@link FieldTimes}, if any | u64 deadline, if any
 * payload:  the bytes of a string, or a {@link Page} with all rows
 * of a tree: u64 root | u64 length of the string, or logical bytes of all rows | u64 rows, except for a string
 * </pre>
 */
final class StoredValue {
    static final int HEAD_BYTES = Long.BYTES;
    static final int DEADLINE_BYTES = Long.BYTES;
    static final int FIELD_TIMES_BYTES = 2 * Long.BYTES;
    static final int STRING_TREE_BYTES = 2 * Long.BYTES;
    static final int ROWS_TREE_BYTES = 3 * Long.BYTES;

    private static final int TYPE = 0xf;
    private static final int TREE = 0x10;
    private static final int DEADLINE = 0x20;
    private static final int FIELD_TIMES = 0x40;
    private static final int VERSION_SHIFT = 8;
    private static final Type[] TYPES = Type.values();
    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

    private StoredValue() {}

    static long head(Type type, boolean tree, boolean expires, long version) {
        return type.ordinal() | (tree ? TREE : 0) | (expires ? DEADLINE : 0) | version << VERSION_SHIFT;
    }

    static long withVersion(long head, long version) {
        return head & (1 << VERSION_SHIFT) - 1 | version << VERSION_SHIFT;
    }

    static long withTree(long head, boolean tree) {
        return tree ? head | TREE : head & ~TREE;
    }

    static Type type(long head) {
        return TYPES[(int) head & TYPE];
    }

    static boolean isString(long head) {
        return (head & TYPE) == 0;
    }

    static boolean hasTree(long head) {
        return (head & TREE) != 0;
    }

    static boolean expires(long head) {
        return (head & DEADLINE) != 0;
    }

    static long version(long head) {
        return head >>> VERSION_SHIFT;
    }

    /** Returns the bytes around the payload. */
    static int frameBytes(long head) {
        return HEAD_BYTES + (expires(head) ? DEADLINE_BYTES : 0) + (hasFieldTimes(head) ? FIELD_TIMES_BYTES : 0);
    }

    static boolean hasFieldTimes(long head) {
        return (head & FIELD_TIMES) != 0;
    }

    /** Returns whether the key or one of its fields has a deadline. */
    static boolean hasTimes(long head) {
        return (head & (DEADLINE | FIELD_TIMES)) != 0;
    }

    /** Returns the deadline of the value that ends before {@code a[end]}. */
    static long deadlineMs(long head, byte[] a, int end) {
        return expires(head) ? number(a, end - DEADLINE_BYTES) : View.NO_DEADLINE;
    }

    /** Returns the field times of the value that ends before {@code a[end]}. */
    static FieldTimes fieldTimes(long head, byte[] a, int end) {
        int at = end - frameBytes(head) + HEAD_BYTES;
        return hasFieldTimes(head) ? new FieldTimes(number(a, at), number(a, at + Long.BYTES)) : FieldTimes.NONE;
    }

    /** Returns when the key or one of its fields expires next. That is its place in the {@link Deadlines}. */
    static long dueMs(long head, byte[] a, int end) {
        return Math.min(deadlineMs(head, a, end), fieldTimes(head, a, end).firstMs());
    }

    /** Returns a head for these times. */
    static long withTimes(long head, long deadlineMs, FieldTimes fields) {
        return head & ~(DEADLINE | FIELD_TIMES)
                | (deadlineMs == View.NO_DEADLINE ? 0 : DEADLINE)
                | (fields.isNone() ? 0 : FIELD_TIMES);
    }

    /** Writes the times that the head announces, so that they end before {@code a[end]}. */
    static void setTimes(long head, byte[] a, int end, long deadlineMs, FieldTimes fields) {
        if (hasFieldTimes(head)) {
            int at = end - frameBytes(head) + HEAD_BYTES;
            setNumber(a, at, fields.firstMs());
            setNumber(a, at + Long.BYTES, fields.lastMs());
        }
        if (expires(head)) {
            setNumber(a, end - DEADLINE_BYTES, deadlineMs);
        }
    }

    /** Returns the number that is stored at an index, such as the head or a part of the payload of a tree. */
    static long number(byte[] a, int at) {
        return (long) LONG.get(a, at);
    }

    static void setNumber(byte[] a, int at, long number) {
        LONG.set(a, at, number);
    }
}

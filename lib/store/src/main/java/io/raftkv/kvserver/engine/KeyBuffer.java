package io.raftkv.kvserver.engine;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;

/** Builds the keys of rows in an array that is used again. */
final class KeyBuffer {
    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    private byte[] bytes = new byte[128];
    private int length;

    byte[] bytes() {
        return bytes;
    }

    int length() {
        return length;
    }

    /** Builds the key of a row in the tree of keys. */
    void set(Key key) {
        set(key.position(), key.bytes(), 0);
    }

    /** Builds a key that is not above any key of this position. */
    void set(long position) {
        LONG.set(bytes, 0, position);
        length = Long.BYTES;
    }

    /** Builds the key of a row in the tree of deadlines. */
    void set(long deadlineMs, Key key) {
        set(key.position(), key.bytes(), Long.BYTES);
        LONG.set(bytes, 0, sortable(deadlineMs));
    }

    private void set(long position, byte[] key, int at) {
        int start = at + Long.BYTES;
        length = start + key.length;
        if (length > bytes.length) {
            bytes = Arrays.copyOf(bytes, Math.max(length, 2 * bytes.length));
        }
        LONG.set(bytes, at, position);
        System.arraycopy(key, 0, bytes, start, key.length);
    }

    /** Returns the key of a row in the tree of keys, in an array of its own. */
    static byte[] rowOf(Key key) {
        byte[] row = new byte[Long.BYTES + key.bytes().length];
        LONG.set(row, 0, key.position());
        System.arraycopy(key.bytes(), 0, row, Long.BYTES, key.bytes().length);
        return row;
    }

    /** Returns the key at a row in the tree of keys. */
    static Key key(TreeReader row) {
        int at = row.keyRestAt();
        return Key.at(row.keyHead(), Arrays.copyOfRange(row.array(), at, at + row.keyLength() - Long.BYTES));
    }

    /** Returns the deadline at a row in the tree of deadlines. */
    static long deadlineMs(TreeReader row) {
        return sortable(row.keyHead());
    }

    /** Returns the key at a row in the tree of deadlines. */
    static Key expiringKey(TreeReader row) {
        byte[] a = row.array();
        int at = row.keyRestAt();
        return Key.at(
                (long) LONG.get(a, at), Arrays.copyOfRange(a, at + Long.BYTES, at + row.keyLength() - Long.BYTES));
    }

    /** Turns the order of signed numbers into that of unsigned bytes, and back. */
    private static long sortable(long number) {
        return number ^ Long.MIN_VALUE;
    }
}

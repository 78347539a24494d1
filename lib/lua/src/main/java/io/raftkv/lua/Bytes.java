package io.raftkv.lua;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Collects the bytes of a string. With a budget, it counts the bytes before it allocates them.
 *
 * <p>Threads: one at a time.
 */
final class Bytes {
    private static final int FIRST_SIZE = 32;
    private static final VarHandle WORDS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
    private static final long ONES = 0x0101010101010101L;

    private final @Nullable Budget budget;
    private byte[] bytes = new byte[FIRST_SIZE];
    private int length;

    Bytes() {
        this(null);
    }

    Bytes(@Nullable Budget budget) {
        this.budget = budget;
    }

    /** Returns eight bytes, with the first one in the lowest bits. */
    static long word(byte[] source, int from) {
        return (long) WORDS.get(source, from);
    }

    /** Returns the first place of a byte in a range, or the end of the range. Tests eight bytes at a time. */
    static int indexOf(byte[] source, byte wanted, int from, int to) {
        int i = from;
        for (; i <= to - Long.BYTES; i += Long.BYTES) {
            long differences = word(source, i) ^ ONES * (wanted & 0xff);
            long zeros = (differences - ONES) & ~differences & ONES << 7;
            if (zeros != 0) {
                return i + Long.numberOfTrailingZeros(zeros) / Byte.SIZE;
            }
        }
        while (i < to && source[i] != wanted) {
            i++;
        }
        return i;
    }

    void add(int b) {
        if (length == bytes.length) {
            grow(1);
        }
        bytes[length++] = (byte) b;
    }

    void add(byte[] source, int from, int count) {
        if (count > bytes.length - length) {
            grow(count);
        }
        System.arraycopy(source, from, bytes, length, count);
        length += count;
    }

    void add(LuaString string) {
        add(string.bytes, 0, string.bytes.length);
    }

    /** Adds a text of ASCII characters. */
    void add(String text) {
        byte[] ascii = text.getBytes(StandardCharsets.ISO_8859_1);
        add(ascii, 0, ascii.length);
    }

    private void grow(int count) {
        long needed = (long) length + count;
        if (needed > Integer.MAX_VALUE - 16) {
            throw LuaError.unplaced("string length overflow");
        }
        int size = (int) Math.min(Math.max(needed, 2L * bytes.length), Integer.MAX_VALUE - 16);
        if (budget != null) {
            budget.string(size);
            budget.holdBytes(size - bytes.length);
        }
        bytes = Arrays.copyOf(bytes, size);
    }

    int length() {
        return length;
    }

    /** Removes the bytes from this length on. */
    void truncate(int size) {
        length = size;
    }

    /** Returns the string. With a budget, this ends the use of the buffer. */
    LuaString toLuaString() {
        if (length == 0) {
            return LuaString.EMPTY;
        }
        if (budget != null) {
            budget.string(length);
            budget.holdBytes(FIRST_SIZE - bytes.length);
        }
        return LuaString.owned(Arrays.copyOf(bytes, length));
    }
}

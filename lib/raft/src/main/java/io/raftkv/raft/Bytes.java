package io.raftkv.raft;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Objects;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * An immutable sequence of bytes, compared by content. The order is that of unsigned bytes.
 *
 * <p>A slice shares the array of its source, so a short slice can keep a long array in memory. Call {@link #compact()}
 * before you store a slice.
 *
 * <p>Threads: immutable, any thread.
 */
public final class Bytes implements Comparable<Bytes> {
    public static final Bytes EMPTY = new Bytes(new byte[0], 0, 0);

    private final byte[] array;
    private final int offset;
    private final int length;

    private Bytes(byte[] array, int offset, int length) {
        this.array = array;
        this.offset = offset;
        this.length = length;
    }

    /** Wraps {@code array} without a copy. The caller must not change the array afterwards. */
    public static Bytes wrap(byte[] array) {
        return array.length == 0 ? EMPTY : new Bytes(array, 0, array.length);
    }

    /** Wraps {@code array[offset, offset + length)} without a copy. The caller must not change the array afterwards. */
    public static Bytes wrap(byte[] array, int offset, int length) {
        if (offset < 0 || length < 0 || offset > array.length - length) {
            throw new IndexOutOfBoundsException(
                    "offset " + offset + ", length " + length + " of an array of " + array.length);
        }
        return length == 0 ? EMPTY : new Bytes(array, offset, length);
    }

    /** Copies {@code array}. */
    public static Bytes copyOf(byte[] array) {
        return wrap(array.clone());
    }

    /** Copies the remaining bytes of {@code buffer} and moves its position to its limit. */
    public static Bytes copyOf(ByteBuffer buffer) {
        byte[] copy = new byte[buffer.remaining()];
        buffer.get(copy);
        return wrap(copy);
    }

    /** Encodes {@code text} in UTF-8. */
    public static Bytes utf8(String text) {
        return wrap(text.getBytes(StandardCharsets.UTF_8));
    }

    public int length() {
        return length;
    }

    public boolean isEmpty() {
        return length == 0;
    }

    /** Returns the byte at {@code index}, {@code 0 <= index < length}. */
    public byte byteAt(int index) {
        if (index < 0 || index >= length) {
            throw new IndexOutOfBoundsException("index " + index + " of " + length + " bytes");
        }
        return array[offset + index];
    }

    /** Returns the bytes {@code [from, to)}. The slice shares the array of this object. */
    public Bytes slice(int from, int to) {
        if (from < 0 || to < from || to > length) {
            throw new IndexOutOfBoundsException("[" + from + ", " + to + ") of " + length + " bytes");
        }
        return wrap(array, offset + from, to - from);
    }

    /** Returns whether the first bytes are those of {@code prefix}. */
    public boolean startsWith(Bytes prefix) {
        return length >= prefix.length
                && Arrays.equals(
                        array,
                        offset,
                        offset + prefix.length,
                        prefix.array,
                        prefix.offset,
                        prefix.offset + prefix.length);
    }

    /** Returns the same bytes in an array of exactly their length. */
    public Bytes compact() {
        return length == array.length ? this : wrap(toArray());
    }

    /** Returns a copy. */
    public byte[] toArray() {
        return Arrays.copyOfRange(array, offset, offset + length);
    }

    /** Returns a read-only view, at position 0. */
    public ByteBuffer asByteBuffer() {
        return ByteBuffer.wrap(array, offset, length).slice().asReadOnlyBuffer();
    }

    /** Copies all bytes to {@code target} at its position. */
    public void putTo(ByteBuffer target) {
        target.put(array, offset, length);
    }

    /** Copies all bytes to {@code target[targetOffset, targetOffset + length)}. */
    public void copyTo(byte[] target, int targetOffset) {
        System.arraycopy(array, offset, target, targetOffset, length);
    }

    /** Copies the bytes {@code [from, to)} to {@code target}, beginning at {@code targetOffset}. */
    public void copyTo(int from, int to, byte[] target, int targetOffset) {
        Objects.checkFromToIndex(from, to, length);
        System.arraycopy(array, offset + from, target, targetOffset, to - from);
    }

    /** Adds all bytes to {@code crc}. */
    public void updateCrc(CRC32C crc) {
        crc.update(array, offset, length);
    }

    /** Decodes the bytes as UTF-8. Malformed input becomes the replacement character U+FFFD. */
    public String toUtf8() {
        return new String(array, offset, length, StandardCharsets.UTF_8);
    }

    @Override
    public int compareTo(Bytes other) {
        return Arrays.compareUnsigned(
                array, offset, offset + length, other.array, other.offset, other.offset + other.length);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Bytes b
                && Arrays.equals(array, offset, offset + length, b.array, b.offset, b.offset + b.length);
    }

    @Override
    public int hashCode() {
        int hash = 1;
        for (int i = offset; i < offset + length; i++) {
            hash = 31 * hash + array[i];
        }
        return hash;
    }

    @Override
    public String toString() {
        return length <= 64 ? "Bytes[" + toUtf8() + "]" : "Bytes[" + length + " bytes]";
    }
}

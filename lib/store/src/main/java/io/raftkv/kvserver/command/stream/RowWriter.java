package io.raftkv.kvserver.command.stream;

import java.util.Arrays;

/**
 * Builds the key or the value of a row from numbers and texts:
 *
 * <pre>
 * number = u8, if it is at most 247
 *        | u8 247 + count | the number in count bytes, the highest one first
 * text   = number of bytes | bytes
 * </pre>
 *
 * <p>So rows are in the order of the numbers in their keys. The numbers have no sign.
 *
 * <p>Threads: one.
 */
public final class RowWriter {
    static final int MAX_SHORT = 247;

    private byte[] bytes;
    private int length;

    public RowWriter() {
        this(32);
    }

    /** @param capacity the expected length */
    public RowWriter(int capacity) {
        bytes = new byte[capacity];
    }

    public RowWriter number(long number) {
        reserve(1 + Long.BYTES);
        if (number >= 0 && number <= MAX_SHORT) {
            bytes[length++] = (byte) number;
            return this;
        }
        int count = (Long.SIZE + Byte.SIZE - 1 - Long.numberOfLeadingZeros(number)) / Byte.SIZE;
        bytes[length++] = (byte) (MAX_SHORT + count);
        for (int i = count - 1; i >= 0; i--) {
            bytes[length++] = (byte) (number >>> Byte.SIZE * i);
        }
        return this;
    }

    RowWriter id(StreamId id) {
        return number(id.ms()).number(id.sequence());
    }

    public RowWriter text(byte[] text) {
        return number(text.length).rest(text);
    }

    /** Writes the last text, without its length. */
    public RowWriter rest(byte[] text) {
        reserve(text.length);
        System.arraycopy(text, 0, bytes, length, text.length);
        length += text.length;
        return this;
    }

    private void reserve(int more) {
        if (length + more > bytes.length) {
            bytes = Arrays.copyOf(bytes, Math.max(2 * bytes.length, length + more));
        }
    }

    public int length() {
        return length;
    }

    public byte[] toBytes() {
        return length == bytes.length ? bytes : Arrays.copyOf(bytes, length);
    }
}

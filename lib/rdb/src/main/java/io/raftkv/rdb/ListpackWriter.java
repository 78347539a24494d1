package io.raftkv.rdb;

import java.io.ByteArrayOutputStream;

/**
 * Builds a listpack, see {@link DumpInput#listpack}.
 *
 * <p>Threads: one.
 */
public final class ListpackWriter {
    private static final int HEAD_BYTES = Integer.BYTES + Short.BYTES;
    private static final int UNKNOWN_COUNT = 0xffff;
    private static final int[] NUMBER_BYTES = {2, 3, 4, 8};

    private final ByteArrayOutputStream entries = new ByteArrayOutputStream();
    private int count;

    /** Returns the present length of the listpack in bytes. */
    public int length() {
        return HEAD_BYTES + entries.size() + 1;
    }

    public void number(long number) {
        int before = entries.size();
        if (number >= 0 && number < 0x80) {
            entries.write((int) number);
        } else {
            int size = 0;
            while (number << Long.SIZE - Byte.SIZE * NUMBER_BYTES[size] >> Long.SIZE - Byte.SIZE * NUMBER_BYTES[size]
                    != number) {
                size++;
            }
            entries.write(0xf1 + size);
            littleEndian(entries, number, NUMBER_BYTES[size]);
        }
        end(before);
    }

    public void string(byte[] string) {
        int before = entries.size();
        if (string.length < 1 << 6) {
            entries.write(0x80 | string.length);
        } else if (string.length < 1 << 12) {
            entries.write(0xe0 | string.length >> 8);
            entries.write(string.length);
        } else {
            entries.write(0xf0);
            littleEndian(entries, string.length, Integer.BYTES);
        }
        entries.writeBytes(string);
        end(before);
    }

    private static void littleEndian(ByteArrayOutputStream out, long value, int bytes) {
        for (int i = 0; i < bytes; i++) {
            out.write((int) (value >>> Byte.SIZE * i));
        }
    }

    /** Writes the length of the last entry, so that it can be read from its end: 7 bits per byte, the lowest ones last. */
    private void end(int before) {
        int length = entries.size() - before;
        int bytes = DumpInput.lengthBytes(length);
        for (int i = bytes - 1; i >= 0; i--) {
            entries.write(length >>> 7 * i & 0x7f | (i == bytes - 1 ? 0 : 0x80));
        }
        count++;
    }

    public byte[] toBytes() {
        ByteArrayOutputStream whole = new ByteArrayOutputStream(length());
        littleEndian(whole, length(), Integer.BYTES);
        littleEndian(whole, Math.min(count, UNKNOWN_COUNT), Short.BYTES);
        whole.writeBytes(entries.toByteArray());
        whole.write(0xff);
        return whole.toByteArray();
    }
}

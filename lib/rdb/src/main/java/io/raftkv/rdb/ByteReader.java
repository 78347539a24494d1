package io.raftkv.rdb;

import java.util.Arrays;

/** Reads numbers and strings from bytes that may be damaged. */
final class ByteReader {
    private final byte[] bytes;
    private final int end;
    private int at;

    ByteReader(byte[] bytes, int from, int end) {
        this.bytes = bytes;
        this.at = from;
        this.end = end;
    }

    int left() {
        return end - at;
    }

    int u8() throws BadDumpException {
        skip(1);
        return bytes[at - 1] & 0xff;
    }

    void skip(long count) throws BadDumpException {
        if (count < 0 || count > left()) {
            throw BadDumpException.format();
        }
        at += (int) count;
    }

    byte[] bytes(long count) throws BadDumpException {
        skip(count);
        return Arrays.copyOfRange(bytes, at - (int) count, at);
    }

    /** Reads a little-endian number with a sign. */
    long signed(int count) throws BadDumpException {
        int unused = Long.SIZE - Byte.SIZE * count;
        return unsigned(count) << unused >> unused;
    }

    /** Reads a little-endian number without a sign. */
    long unsigned(int count) throws BadDumpException {
        long value = 0;
        for (int i = 0; i < count; i++) {
            value |= (long) u8() << Byte.SIZE * i;
        }
        return value;
    }

    /** Reads the lower bytes of a big-endian number, whose highest byte is {@code high}. */
    long bigEndian(int high, int count) throws BadDumpException {
        long value = high;
        for (int i = 0; i < count; i++) {
            value = value << Byte.SIZE | u8();
        }
        return value;
    }
}

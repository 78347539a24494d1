package io.raftkv.rdb;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/** The checksum of RDB files: CRC-64 with the polynomial of David Jones. */
final class Crc64 {
    private static final long POLYNOMIAL = Long.reverse(0xAD93D23594C935A9L);

    private static final VarHandle LONGS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

    /** {@code TABLES[i][b]} is the checksum of byte {@code b} and {@code i} zeros. */
    private static final long[][] TABLES = tables();

    private Crc64() {}

    private static long[][] tables() {
        long[][] tables = new long[Long.BYTES][256];
        for (int b = 0; b < 256; b++) {
            long crc = b;
            for (int bit = 0; bit < Byte.SIZE; bit++) {
                crc = crc >>> 1 ^ ((crc & 1) == 0 ? 0 : POLYNOMIAL);
            }
            tables[0][b] = crc;
        }
        for (int i = 1; i < Long.BYTES; i++) {
            for (int b = 0; b < 256; b++) {
                long crc = tables[i - 1][b];
                tables[i][b] = crc >>> Byte.SIZE ^ tables[0][(int) crc & 0xff];
            }
        }
        return tables;
    }

    /** Returns the checksum of the first {@code length} bytes. */
    static long of(byte[] bytes, int length) {
        return of(0, bytes, 0, length);
    }

    /**
     * Continues a checksum with the bytes {@code [from, to)}.
     *
     * @param before the checksum of the earlier bytes, 0 if there are none
     */
    static long of(long before, byte[] bytes, int from, int to) {
        long crc = before;
        int at = from;
        for (; at + Long.BYTES <= to; at += Long.BYTES) {
            long word = crc ^ (long) LONGS.get(bytes, at);
            crc = 0;
            for (int i = 0; i < Long.BYTES; i++) {
                crc ^= TABLES[Long.BYTES - 1 - i][(int) (word >>> Byte.SIZE * i) & 0xff];
            }
        }
        for (; at < to; at++) {
            crc = crc >>> Byte.SIZE ^ TABLES[0][(int) (crc ^ bytes[at]) & 0xff];
        }
        return crc;
    }
}

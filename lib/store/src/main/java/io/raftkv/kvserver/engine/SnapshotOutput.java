package io.raftkv.kvserver.engine;

import java.io.IOException;
import java.io.OutputStream;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.zip.CRC32C;

/** Writes the parts of a snapshot, and their checksum. */
final class SnapshotOutput {
    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    private final OutputStream target;
    private final byte[] buffer = new byte[64 << 10];
    private final CRC32C checksum = new CRC32C();
    private int used;

    SnapshotOutput(OutputStream target) {
        this.target = target;
    }

    void writeByte(int value) throws IOException {
        if (used == buffer.length) {
            flush();
        }
        buffer[used++] = (byte) value;
    }

    /** Writes the lowest bytes of a number, the highest one first. */
    void writeNumber(long number, int byteCount) throws IOException {
        writeFirstBytes(number << Long.SIZE - 8 * byteCount, byteCount);
    }

    /** Writes the highest bytes of a number, the highest one first. */
    void writeFirstBytes(long number, int byteCount) throws IOException {
        if (buffer.length - used < Long.BYTES) {
            flush();
        }
        LONG.set(buffer, used, number);
        used += byteCount;
    }

    void writeVarint(long number) throws IOException {
        long rest = number;
        while (rest >>> 7 != 0) {
            writeByte((int) rest & 0x7f | 0x80);
            rest >>>= 7;
        }
        writeByte((int) rest);
    }

    void writeBytes(byte[] a, int at, int length) throws IOException {
        if (length > buffer.length - used) {
            flush();
            if (length > buffer.length) {
                checksum.update(a, at, length);
                target.write(a, at, length);
                return;
            }
        }
        System.arraycopy(a, at, buffer, used, length);
        used += length;
    }

    private void flush() throws IOException {
        checksum.update(buffer, 0, used);
        target.write(buffer, 0, used);
        used = 0;
    }

    /** Writes the checksum of everything before. */
    void finish() throws IOException {
        flush();
        writeNumber(checksum.getValue(), Integer.BYTES);
        target.write(buffer, 0, used);
        target.flush();
    }
}

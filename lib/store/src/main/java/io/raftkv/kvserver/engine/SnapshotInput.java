package io.raftkv.kvserver.engine;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.zip.CRC32C;

/** Reads the parts of a snapshot, and their checksum. May read more from the source than the snapshot. */
final class SnapshotInput {
    private final InputStream source;
    private final byte[] buffer = new byte[64 << 10];
    private final CRC32C checksum = new CRC32C();
    private int at;
    private int end;
    /** Bytes of the buffer before this index are part of the checksum. */
    private int checked;

    SnapshotInput(InputStream source) {
        this.source = source;
    }

    private void fill() throws IOException {
        check();
        int read = source.read(buffer, 0, buffer.length);
        if (read <= 0) {
            throw new EOFException("the snapshot is incomplete");
        }
        at = 0;
        checked = 0;
        end = read;
    }

    private void check() {
        checksum.update(buffer, checked, at - checked);
        checked = at;
    }

    int readByte() throws IOException {
        if (at == end) {
            fill();
        }
        return buffer[at++] & 0xff;
    }

    long readNumber(int byteCount) throws IOException {
        long number = 0;
        for (int i = 0; i < byteCount; i++) {
            number = number << 8 | readByte();
        }
        return number;
    }

    /** Reads a number of at most {@code max}. */
    long readVarint(long max) throws IOException {
        long number = 0;
        for (int shift = 0; ; shift += 7) {
            int part = readByte();
            number |= (long) (part & 0x7f) << shift;
            if (part < 0x80) {
                // The last part must not be 0, so that a number has only one form.
                if (part == 0 && shift > 0 || number < 0 || number > max) {
                    break;
                }
                return number;
            }
            if (shift == 56) {
                break;
            }
        }
        throw new IOException("the snapshot is damaged: a number is above " + max);
    }

    byte[] readBytes(int length) throws IOException {
        if (length <= end - at) {
            at += length;
            return Arrays.copyOfRange(buffer, at - length, at);
        }
        // Allocates no more than twice the bytes that the source has, whatever the length is.
        byte[] bytes = new byte[Math.min(length, buffer.length)];
        read(bytes, 0, bytes.length);
        while (bytes.length < length) {
            int done = bytes.length;
            bytes = Arrays.copyOf(bytes, (int) Math.min(length, 2L * done));
            read(bytes, done, bytes.length - done);
        }
        return bytes;
    }

    void read(byte[] target, int offset, int length) throws IOException {
        for (int done = 0; done < length; ) {
            if (at == end) {
                fill();
            }
            int part = Math.min(length - done, end - at);
            System.arraycopy(buffer, at, target, offset + done, part);
            at += part;
            done += part;
        }
    }

    /** Reads the checksum of everything before, and compares it. */
    void finish() throws IOException {
        check();
        int computed = (int) checksum.getValue();
        int stored = (int) readNumber(Integer.BYTES);
        if (computed != stored) {
            throw new IOException(
                    String.format("the snapshot is damaged: its CRC32C is %08x in place of %08x", computed, stored));
        }
    }
}

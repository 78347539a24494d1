package io.raftkv.rdb;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** Reads numbers and strings from a stream, sums up their checksum, and copies them on demand. The stream may be damaged. */
final class RdbInput {
    private static final int BUFFER_BYTES = 1 << 16;
    /** The longest string of Redis with its default settings. */
    static final int MAX_STRING_BYTES = 512 << 20;

    private final InputStream in;
    private final byte[] buffer;
    private int at;
    private int end;
    /** The bytes of the buffer before are in {@link #checksum} and {@link #copy}. */
    private int done;
    /** The position of the buffer in the stream. */
    private long start;

    /** What compressed strings have more than was read. */
    private long expanded;

    private long checksum;
    private @Nullable ByteArrayOutputStream copy;

    RdbInput(InputStream in) {
        this(in, BUFFER_BYTES);
    }

    /** @param length of the stream, so that a short one needs no long buffer */
    RdbInput(InputStream in, int length) {
        this.in = in;
        this.buffer = new byte[Math.min(BUFFER_BYTES, length)];
    }

    /** Returns the number of bytes that were read. */
    long position() {
        return start + at;
    }

    /** Returns this number with the compressed strings at their full length. */
    long expandedPosition() {
        return position() + expanded;
    }

    /** Returns the checksum of the bytes that were read. */
    long checksum() {
        finishPart();
        return checksum;
    }

    RdbException damaged(String what) {
        return new RdbException(what + " at byte " + position());
    }

    private void finishPart() {
        checksum = Crc64.of(checksum, buffer, done, at);
        if (copy != null) {
            copy.write(buffer, done, at - done);
        }
        done = at;
    }

    private void fill() throws IOException {
        finishPart();
        start += end;
        at = 0;
        done = 0;
        end = Math.max(0, in.read(buffer));
        if (end == 0) {
            throw new RdbException("the data ends after " + start + " bytes, before the end mark; it is incomplete");
        }
    }

    /** Copies the bytes that are read from now on; null ends that. */
    void copyTo(@Nullable ByteArrayOutputStream target) {
        finishPart();
        copy = target;
    }

    int u8() throws IOException {
        if (at == end) {
            fill();
        }
        return buffer[at++] & 0xff;
    }

    void skip(long count) throws IOException {
        for (long left = count; left > 0; ) {
            if (at == end) {
                fill();
            }
            int step = (int) Math.min(left, end - at);
            at += step;
            left -= step;
        }
    }

    void read(byte[] target, int from, int count) throws IOException {
        for (int copied = 0; copied < count; ) {
            if (at == end) {
                fill();
            }
            int step = Math.min(count - copied, end - at);
            System.arraycopy(buffer, at, target, from + copied, step);
            at += step;
            copied += step;
        }
    }

    /** Returns the bytes that were not read. */
    InputStream rest() {
        return new SequenceInputStream(new ByteArrayInputStream(buffer, at, end - at), in);
    }

    /** Reads a little-endian number. */
    long number(int bytes) throws IOException {
        long value = 0;
        for (int i = 0; i < bytes; i++) {
            value |= (long) u8() << Byte.SIZE * i;
        }
        return value;
    }

    private long bigEndian(int high, int bytes) throws IOException {
        long value = high;
        for (int i = 0; i < bytes; i++) {
            value = value << Byte.SIZE | u8();
        }
        return value;
    }

    /** Reads a length, or another number without a sign. */
    long length() throws IOException {
        return length(u8());
    }

    private long length(int first) throws IOException {
        return switch (first >>> 6) {
            case 0 -> first;
            case 1 -> bigEndian(first & 0x3f, 1);
            default -> {
                if (first != 0x80 && first != 0x81) {
                    throw damaged("a length has the unknown form " + first);
                }
                yield bigEndian(0, first == 0x80 ? Integer.BYTES : Long.BYTES);
            }
        };
    }

    void skipLengths(int count) throws IOException {
        for (int i = 0; i < count; i++) {
            length();
        }
    }

    /** Reads a number that cannot be negative. */
    long count() throws IOException {
        long count = length();
        if (count < 0) {
            throw damaged("a count is " + Long.toUnsignedString(count));
        }
        return count;
    }

    /** Moves behind a string. */
    void skipString() throws IOException {
        int first = u8();
        if (first >= 0xc0 && first <= 0xc2) {
            skip(1 << (first & 3));
        } else if (first == 0xc3) {
            long compressed = count();
            long full = count(); // May be wrong.
            skip(compressed);
            expanded += Math.min(full, compressed * Lzf.MAX_RATIO) - compressed;
        } else {
            long length = length(first);
            if (length < 0) {
                throw damaged("a string has " + Long.toUnsignedString(length) + " bytes");
            }
            skip(length);
        }
    }

    /** Reads a string, whose memory grows only with the data that is really there. */
    byte[] string() throws IOException {
        ByteArrayOutputStream whole = new ByteArrayOutputStream();
        string(BUFFER_BYTES, (piece, isLast) -> whole.writeBytes(piece));
        return whole.toByteArray();
    }

    /** Reads a string in pieces of about this length. There is at least one. */
    void string(int pieceBytes, Lzf.Pieces receiver) throws IOException {
        int first = u8();
        if (first >= 0xc0 && first <= 0xc2) {
            int unused = Long.SIZE - (Byte.SIZE << (first & 3));
            long number = number(1 << (first & 3)) << unused >> unused;
            receiver.accept(Long.toString(number).getBytes(StandardCharsets.US_ASCII), true);
        } else if (first == 0xc3) {
            long compressed = count();
            long length = checked(count(), 1);
            Lzf.decompress(this, compressed, length, (int) Math.min(length, pieceBytes), receiver);
        } else {
            long left = checked(length(first), 0);
            do {
                byte[] piece = new byte[(int) Math.min(left, pieceBytes)];
                read(piece, 0, piece.length);
                left -= piece.length;
                receiver.accept(piece, left == 0);
            } while (left > 0);
        }
    }

    private long checked(long length, int least) throws RdbException {
        if (length < least || length > MAX_STRING_BYTES) {
            throw damaged(
                    "a string has " + Long.toUnsignedString(length) + " bytes, allowed are " + MAX_STRING_BYTES + ",");
        }
        return length;
    }
}

package io.raftkv.rdb;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Arrays;

/**
 * The format of LibLZF: a sequence of literals and of references to earlier bytes.
 *
 * <pre>
 * literal   = 000 | 5 bits: length - 1 | bytes
 * reference = 3 bits: length - 2 | 5 high bits of distance - 1 | u8 added to the length, if its bits are 111 | 8 low bits
 * </pre>
 */
final class Lzf {
    /** Three bytes become 264 at most. */
    static final int MAX_RATIO = 88;

    private static final int MAX_LITERAL = 32;
    private static final int MAX_REFERENCE = 264;
    private static final int MAX_DISTANCE = 1 << 13;
    /** The shortest reference that has the additional byte. */
    private static final int LONG_REFERENCE = 9;

    private Lzf() {}

    /** Returns exactly {@code length} bytes. */
    static byte[] decompress(byte[] compressed, int length) throws BadDumpException {
        ByteReader in = new ByteReader(compressed, 0, compressed.length);
        byte[] out = new byte[length];
        int at = 0;
        while (in.left() > 0) {
            int first = in.u8();
            if (first < 0x20) {
                int count = first + 1;
                if (count > length - at) {
                    throw BadDumpException.format();
                }
                System.arraycopy(in.bytes(count), 0, out, at, count);
                at += count;
            } else {
                int count = (first >>> 5) + 2;
                if (count == 9) {
                    count += in.u8();
                }
                int from = at - 1 - (first & 0x1f) * 256 - in.u8();
                if (from < 0 || count > length - at) {
                    throw BadDumpException.format();
                }
                for (int end = at + count; at < end; at++, from++) {
                    out[at] = out[from]; // Byte by byte, because both ranges may overlap.
                }
            }
        }
        if (at != length) {
            throw BadDumpException.format();
        }
        return out;
    }

    /** Receives the pieces of a string, and owns them. */
    @FunctionalInterface
    interface Pieces {
        void accept(byte[] piece, boolean isLast) throws IOException;
    }

    /** Decompresses a string that need not fit into the memory. */
    static void decompress(RdbInput in, long compressed, long length, int pieceBytes, Pieces receiver)
            throws IOException {
        byte[] out = new byte[MAX_DISTANCE + pieceBytes + MAX_REFERENCE];
        long end = in.position() + compressed;
        long left = length;
        int begin = 0; // The bytes before were passed on, and are kept for references.
        int at = 0;
        while (left > 0) {
            int first = in.u8();
            int count = first < MAX_LITERAL ? first + 1 : (first >>> 5) + 2;
            if (first < MAX_LITERAL) {
                in.read(out, at, count);
            } else {
                count += count == LONG_REFERENCE ? in.u8() : 0;
                int from = at - 1 - (first & 0x1f) * 256 - in.u8();
                if (from < 0) {
                    throw in.damaged("a compressed string refers to bytes before its beginning");
                }
                for (int i = 0; i < count; i++) {
                    out[at + i] = out[from + i];
                }
            }
            at += count;
            left -= count;
            if (left < 0 || (left == 0) != (in.position() == end)) {
                throw in.damaged("a compressed string has a wrong length");
            } else if (left == 0 || at - begin >= pieceBytes) {
                receiver.accept(Arrays.copyOfRange(out, begin, at), left == 0);
                begin = Math.min(at, MAX_DISTANCE);
                System.arraycopy(out, at - begin, out, 0, begin);
                at = begin;
            }
        }
    }

    /** Compresses only runs of zeros. The results for the pieces of a string may follow one another. */
    static byte[] compressZeros(byte[] bytes) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        int written = 0;
        int at = 0;
        while (at < bytes.length) {
            int zeros = at;
            while (at < bytes.length && bytes[at] == 0) {
                at++;
            }
            if (at - zeros > LONG_REFERENCE) {
                literals(out, bytes, written, zeros + 1);
                for (written = zeros + 1; at - written >= LONG_REFERENCE; ) {
                    int count = Math.min(MAX_REFERENCE, at - written);
                    out.write(0xe0);
                    out.write(count - LONG_REFERENCE);
                    out.write(0); // Repeats the byte before.
                    written += count;
                }
            }
            at++;
        }
        literals(out, bytes, written, bytes.length);
        return out.toByteArray();
    }

    private static void literals(ByteArrayOutputStream out, byte[] bytes, int from, int to) {
        for (int at = from; at < to; at += MAX_LITERAL) {
            int count = Math.min(MAX_LITERAL, to - at);
            out.write(count - 1);
            out.write(bytes, at, count);
        }
    }
}

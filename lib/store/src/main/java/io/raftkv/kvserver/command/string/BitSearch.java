package io.raftkv.kvserver.command.string;

import io.raftkv.kvserver.command.Range;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.View;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;

/**
 * Counts and finds bits in a part of a string, which is read in pieces.
 *
 * <p>Threads: one.
 */
final class BitSearch {
    private static final int PIECE_BYTES = 16 * 1024;
    private static final byte[] ZEROS = new byte[PIECE_BYTES];
    private static final byte[] ONES = BitOperation.not(new byte[PIECE_BYTES]);
    private static final VarHandle LONGS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

    private final View view;
    private final Key key;
    private final Range bits;

    /** The result until now. */
    private long found;

    /** @param bits must be a part of the string */
    BitSearch(View view, Key key, Range bits) {
        this.view = view;
        this.key = key;
        this.bits = bits;
    }

    /** Returns the number of bits that are 1. */
    long count() {
        found = 0;
        for (long at = bits.from(); at < bits.to(); at = next(at)) {
            visitPiece(at, this::count);
        }
        return found;
    }

    private void count(long offset, byte[] array, int at, int length) {
        found += Integer.bitCount(array[at] & mask(offset));
        if (length > 1) {
            found += count(array, at + 1, length - 2)
                    + Integer.bitCount(array[at + length - 1] & mask(offset + length - 1));
        }
    }

    private static int count(byte[] array, int at, int length) {
        int count = 0;
        int words = length / Long.BYTES;
        for (int i = 0; i < words; i++) {
            count += Long.bitCount((long) LONGS.get(array, at + i * Long.BYTES));
        }
        for (int i = words * Long.BYTES; i < length; i++) {
            count += Integer.bitCount(array[at + i] & 0xff);
        }
        return count;
    }

    /** Returns the position of the first bit with this value, or -1. */
    long first(boolean isSet) {
        byte[] others = isSet ? ZEROS : ONES;
        found = -1;
        for (long at = bits.from(); at < bits.to() && found < 0; at = next(at)) {
            visitPiece(at, (offset, array, from, length) -> first(others, offset, array, from, length));
        }
        return found;
    }

    /** @param others bytes without such a bit */
    private void first(byte[] others, long offset, byte[] array, int at, int length) {
        for (int i = 0; i < length && found < 0; i++) { // Continues only if the bit lies outside the range.
            int skipped = Arrays.mismatch(array, at + i, at + length, others, i, length);
            if (skipped < 0) {
                return;
            }
            i += skipped;
            int matches = (array[at + i] ^ others[0]) & mask(offset + i);
            if (matches != 0) {
                found = (offset + i) * Byte.SIZE + Integer.numberOfLeadingZeros(matches) - (Integer.SIZE - Byte.SIZE);
            }
        }
    }

    /** Returns the bits of a byte that are in the range. */
    private int mask(long offset) {
        long before = Math.max(0, bits.from() - offset * Byte.SIZE);
        long behind = Math.max(0, (offset + 1) * Byte.SIZE - bits.to());
        return 0xff >>> before & 0xff << behind;
    }

    private long next(long at) {
        return Math.min(bits.to(), (at / Byte.SIZE + PIECE_BYTES) * Byte.SIZE);
    }

    /** Visits the bytes that contain the bits {@code [at, next(at))}. */
    private void visitPiece(long at, View.PartVisitor visitor) {
        view.visit(key, at / Byte.SIZE, (next(at) + Byte.SIZE - 1) / Byte.SIZE, visitor);
    }
}

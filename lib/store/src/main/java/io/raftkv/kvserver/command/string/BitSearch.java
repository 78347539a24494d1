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
    private static final VarHandle LONGS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

    private final View view;
    private final Key key;
    private final Range bits;
    private final boolean isSet;

    /** Is used again while the pieces have the same length, so that it stays in the cache of the processor. */
    private byte[] buffer = {};

    /**
     * @param bits must be a part of the string
     * @param isSet the value of the bits that are searched
     */
    BitSearch(View view, Key key, Range bits, boolean isSet) {
        this.view = view;
        this.key = key;
        this.bits = bits;
        this.isSet = isSet;
    }

    long count() {
        long count = 0;
        for (long at = bits.from(); at < bits.to(); at = next(at)) {
            count += count(piece(at));
        }
        return count;
    }

    private static int count(byte[] piece) {
        int count = 0;
        int inWords = piece.length & -Long.BYTES;
        for (int i = 0; i < inWords; i += Long.BYTES) {
            count += Long.bitCount((long) LONGS.get(piece, i));
        }
        for (int i = inWords; i < piece.length; i++) {
            count += Integer.bitCount(piece[i] & 0xff);
        }
        return count;
    }

    /** Returns the position of the first bit, or -1. */
    long first() {
        for (long at = bits.from(); at < bits.to(); at = next(at)) {
            byte[] piece = piece(at);
            int i = Arrays.mismatch(piece, 0, piece.length, ZEROS, 0, piece.length);
            if (i >= 0) {
                int place = Integer.numberOfLeadingZeros(piece[i] & 0xff) - (Integer.SIZE - Byte.SIZE);
                return (at / Byte.SIZE + i) * Byte.SIZE + place;
            }
        }
        return -1;
    }

    private long next(long at) {
        return Math.min(bits.to(), (at / Byte.SIZE + PIECE_BYTES) * Byte.SIZE);
    }

    /** Returns the bytes that contain the bits {@code [at, next(at))}. A bit is 1 if it is in the range and has the value. */
    private byte[] piece(long at) {
        long end = next(at);
        int length = (int) ((end + Byte.SIZE - 1) / Byte.SIZE - at / Byte.SIZE);
        byte[] piece = buffer.length == length ? buffer : new byte[length];
        buffer = piece;
        view.copy(key, at / Byte.SIZE, piece);
        if (!isSet) {
            BitOperation.not(piece);
        }
        piece[0] &= (byte) (0xff >>> at % Byte.SIZE);
        piece[piece.length - 1] &= (byte) (0xff << (-end & 7));
        return piece;
    }
}

package io.raftkv.kvserver.command.string;

import io.raftkv.kvserver.command.Range;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.View;

/**
 * Counts and finds bits in a part of a string, which is read in pieces.
 *
 * <p>Threads: one.
 */
final class BitSearch {
    private static final int PIECE_BYTES = 16 * 1024;

    private final View view;
    private final Key key;
    private final Range bits;
    private final boolean isSet;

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
            for (byte found : piece(at)) {
                count += Integer.bitCount(found & 0xff);
            }
        }
        return count;
    }

    /** Returns the position of the first bit, or -1. */
    long first() {
        for (long at = bits.from(); at < bits.to(); at = next(at)) {
            byte[] piece = piece(at);
            for (int i = 0; i < piece.length; i++) {
                if (piece[i] != 0) {
                    int place = Integer.numberOfLeadingZeros(piece[i] & 0xff) - (Integer.SIZE - Byte.SIZE);
                    return (at / Byte.SIZE + i) * Byte.SIZE + place;
                }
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
        byte[] piece = view.get(key, at / Byte.SIZE, (end + Byte.SIZE - 1) / Byte.SIZE);
        if (!isSet) {
            for (int i = 0; i < piece.length; i++) {
                piece[i] = (byte) ~piece[i];
            }
        }
        piece[0] &= (byte) (0xff >>> at % Byte.SIZE);
        piece[piece.length - 1] &= (byte) (0xff << (-end & 7));
        return piece;
    }
}

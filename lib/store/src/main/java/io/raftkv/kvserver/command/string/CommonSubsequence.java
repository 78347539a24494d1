package io.raftkv.kvserver.command.string;

import java.util.Arrays;

/**
 * The longest common subsequence of two strings. Of several ones with this length, it is the one that Redis returns.
 *
 * <p>The table of dynamic programming has one bit per cell, and 64 cells are computed at once: H. Hyyrö, "Bit-parallel LCS-length
 * computation revisited", 2004.
 *
 * <p>Threads: one.
 */
final class CommonSubsequence {
    private final byte[] a;
    private final byte[] b;
    /** Bit {@code i * b.length + j} states whether b[j] makes the subsequence of a[0..i] and b[0..j] longer. */
    private final long[] cells;

    private final int length;

    /** Receives the ranges that are equal in both strings, from the last to the first. */
    @FunctionalInterface
    interface Visitor {
        void visit(int fromA, int fromB, int length);
    }

    /** The memory and the time depend on the product of the lengths. */
    CommonSubsequence(byte[] a, byte[] b) {
        this.a = a;
        this.b = b;
        this.cells = new long[Math.toIntExact((long) a.length * b.length / Long.SIZE + 2)];
        this.length = fill();
    }

    private int fill() {
        int words = (b.length + Long.SIZE - 1) / Long.SIZE;
        long[][] places = places(words);
        long[] shorter = new long[words]; // A bit is 0 if its byte of b makes the subsequence longer.
        Arrays.fill(shorter, -1);
        for (int i = 0; i < a.length; i++) {
            long[] equal = places[a[i] & 0xff];
            long carry = 0;
            for (int word = 0; word < words; word++) {
                long before = shorter[word];
                long matches = before & equal[word];
                long sum = before + matches + carry;
                carry = (before & matches | (before | matches) & ~sum) >>> (Long.SIZE - 1);
                shorter[word] = sum | before & ~matches;
                store((long) i * b.length + (long) word * Long.SIZE, ~shorter[word] & used(word));
            }
        }
        int longer = 0;
        for (int word = 0; word < words; word++) {
            longer += Long.bitCount(~shorter[word] & used(word));
        }
        return longer;
    }

    /** Returns for each byte of {@code a} its places in {@code b}, as bits. */
    private long[][] places(int words) {
        long[][] places = new long[256][];
        Arrays.fill(places, new long[0]);
        for (byte value : a) {
            if (places[value & 0xff].length == 0) {
                places[value & 0xff] = new long[words];
            }
        }
        for (int j = 0; j < b.length; j++) {
            long[] bits = places[b[j] & 0xff];
            if (bits.length > 0) {
                bits[j / Long.SIZE] |= 1L << j;
            }
        }
        return places;
    }

    private long used(int word) {
        int rest = b.length - word * Long.SIZE;
        return rest >= Long.SIZE ? -1 : (1L << rest) - 1;
    }

    private void store(long at, long bits) {
        int word = (int) (at / Long.SIZE);
        int shift = (int) (at % Long.SIZE);
        cells[word] |= bits << shift;
        cells[word + 1] |= bits >>> 1 >>> (Long.SIZE - 1 - shift);
    }

    private boolean isLonger(int i, int j) {
        long at = (long) i * b.length + j;
        return (cells[(int) (at / Long.SIZE)] >>> at & 1) != 0;
    }

    int length() {
        return length;
    }

    void forEachRange(Visitor visitor) {
        int i = a.length;
        int j = b.length;
        while (i > 0 && j > 0) {
            int end = i;
            while (i > 0 && j > 0 && a[i - 1] == b[j - 1]) {
                i--;
                j--;
            }
            if (i < end) {
                visitor.visit(i, j, end - i);
            } else if (isLonger(i - 1, j - 1)) {
                i--;
            } else {
                j--;
            }
        }
    }

    byte[] bytes() {
        byte[] bytes = new byte[length];
        int[] free = {length};
        forEachRange((fromA, fromB, count) -> {
            free[0] -= count;
            System.arraycopy(a, fromA, bytes, free[0], count);
        });
        return bytes;
    }
}

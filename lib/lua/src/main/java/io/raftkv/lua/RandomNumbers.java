package io.raftkv.lua;

/**
 * The generator of {@code math.random}: lrand48. It begins as in a server of Redis that was just started.
 *
 * <p>Threads: one at a time.
 */
final class RandomNumbers {
    private static final long MASK = (1L << 48) - 1;

    private long state = 0x1234ABCD330EL;

    private boolean wasUsed;

    boolean wasUsed() {
        return wasUsed;
    }

    /** Sets the whole state, of which 48 bits count. */
    void setState(long bits) {
        state = bits & MASK;
    }

    void seed(int seed) {
        state = ((long) seed << 16 | 0x330E) & MASK;
    }

    /** Returns a number from 0 inclusive to 1 exclusive. */
    double next() {
        wasUsed = true;
        state = (state * 0x5DEECE66DL + 0xB) & MASK;
        return (double) (state >>> 17) % Integer.MAX_VALUE / Integer.MAX_VALUE;
    }
}

package io.raftkv.kvserver.command;

/** The part {@code [from, to)} of a string, in bytes or in bits. An empty range begins at 0. */
public record Range(long from, long to) {
    public static final Range EMPTY = new Range(0, 0);

    /** Returns the range from {@code first} to {@code last}. Both belong to the range. Negative ones count from the end of the string. */
    public static Range of(long length, long first, long last) {
        long from = Math.max(0, first < 0 ? length + first : first);
        long to = Math.min(length - 1, Math.max(0, last < 0 ? length + last : last)) + 1;
        return from >= to ? EMPTY : new Range(from, to);
    }

    /**
     * Returns whether both ends are negative and in the wrong order. GETRANGE and BITCOUNT find nothing then, even if both ends are before
     * the begin of the string.
     */
    public static boolean isReversed(long first, long last) {
        return first < 0 && last < 0 && first > last;
    }

    public boolean isEmpty() {
        return from == to;
    }

    public long length() {
        return to - from;
    }

    /** Returns the bits of a range of bytes. */
    public Range toBits() {
        return new Range(from * Byte.SIZE, to * Byte.SIZE);
    }
}

package io.raftkv.kvserver.command;

import io.raftkv.kvserver.engine.View;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.stream.LongStream;

/**
 * A source of random numbers that returns the same numbers for the same seed on each replica and in each release (SplitMix64).
 *
 * <p>Threads: one.
 */
public final class Randomness {
    /** A number in a set of numbers. */
    private static final int RANK_BYTES = 64;

    private long state;

    Randomness(long seed) {
        state = seed;
        state = nextLong(); // The seeds of consecutive entries differ by the increment below.
    }

    public long nextLong() {
        state += 0x9E3779B97F4A7C15L;
        long z = (state ^ state >>> 30) * 0xBF58476D1CE4E5B9L;
        z = (z ^ z >>> 27) * 0x94D049BB133111EBL;
        return z ^ z >>> 31;
    }

    /** Returns a number in {@code [0, bound)}. */
    public long below(long bound) {
        return Math.floorMod(nextLong() >>> 1, bound);
    }

    /**
     * Returns the ranks of random members of a value, and counts a step for each.
     *
     * @param count that many different ranks, or all; if negative, {@code -count} ranks that may be equal
     * @param size the number of members, at least 1
     */
    public LongStream ranks(View view, long count, long size) {
        view.step(count < 0 ? -count : Math.min(count, size));
        view.allocate(count > 0 && count < size ? count * RANK_BYTES : 0);
        if (count < 0) {
            return LongStream.generate(() -> below(size)).limit(-count);
        }
        return count >= size
                ? LongStream.range(0, size)
                : different(count, size).stream().mapToLong(rank -> rank);
    }

    /** Uses Floyd's algorithm: each set of numbers below {@code bound} has the same probability. */
    private Set<Long> different(long count, long bound) {
        Set<Long> numbers = new LinkedHashSet<>(); // Its order is equal on each replica.
        for (long i = bound - count; i < bound; i++) {
            if (!numbers.add(below(i + 1))) {
                numbers.add(i);
            }
        }
        return numbers;
    }
}

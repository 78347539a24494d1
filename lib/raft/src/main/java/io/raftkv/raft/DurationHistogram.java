package io.raftkv.raft;

import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.LongAdder;

/**
 * Counts durations in buckets. The limit of each bucket is twice that of the previous one, from 64 µs to 33 s.
 *
 * <p>Threads: any.
 */
public final class DurationHistogram {
    private static final int FIRST_BITS = 6; // 2^6 µs
    private static final int BUCKETS = 20;

    /** The last element counts longer durations. */
    private final AtomicLongArray counts = new AtomicLongArray(BUCKETS + 1);

    private final LongAdder nanos = new LongAdder();

    /** Adds a duration in nanoseconds. */
    public void add(long duration) {
        int bits = Long.SIZE - Long.numberOfLeadingZeros(Math.max(0, duration / 1_000));
        counts.incrementAndGet(Math.min(BUCKETS, Math.max(0, bits - FIRST_BITS)));
        nanos.add(duration);
    }

    /** Returns the number of durations in each bucket. The last bucket has no limit. */
    public long[] counts() {
        long[] copy = new long[counts.length()];
        for (int i = 0; i < copy.length; i++) {
            copy[i] = counts.get(i);
        }
        return copy;
    }

    /** Returns the limits of the buckets in seconds. The last limit is infinite. */
    public static double[] limits() {
        double[] limits = new double[BUCKETS + 1];
        for (int i = 0; i < BUCKETS; i++) {
            limits[i] = (1L << FIRST_BITS + i) / 1e6;
        }
        limits[BUCKETS] = Double.POSITIVE_INFINITY;
        return limits;
    }

    /** Returns the number of durations. */
    public long count() {
        long count = 0;
        for (int i = 0; i < counts.length(); i++) {
            count += counts.get(i);
        }
        return count;
    }

    /** Returns the sum of all durations in seconds. */
    public double seconds() {
        return nanos.sum() / 1e9;
    }
}

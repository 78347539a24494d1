package io.raftkv.kvserver.metrics;

import java.util.concurrent.atomic.AtomicLongArray;

/**
 * Counts how long the executions of one command took. The buckets are 8 for each power of two, so a bucket is at most an eighth wider than
 * its lowest time.
 *
 * <p>Threads: one event loop writes, and any thread reads. With one writer, a counter needs no atomic addition.
 */
public final class CommandTimes {
    private static final int BITS = 3;
    private static final int PER_POWER = 1 << BITS;
    /** Longer times, of more than 19 hours, count as this one. */
    private static final long MAX_MICROS = (1L << 36) - 1;

    private static final int BUCKETS = bucketOf(MAX_MICROS) + 1;
    private static final int NANOS = BUCKETS;
    private static final int REJECTED = BUCKETS + 1;
    private static final int FAILED = BUCKETS + 2;
    private static final int UNTIMED = BUCKETS + 3;

    private final AtomicLongArray counts = new AtomicLongArray(BUCKETS + 4);

    private static int bucketOf(long micros) {
        int shift = 63 - BITS - Long.numberOfLeadingZeros(micros | PER_POWER);
        return (shift << BITS) + (int) (micros >>> shift);
    }

    /** Returns the longest time in a bucket, in µs. */
    private static long longestOf(int bucket) {
        int shift = Math.max(0, (bucket >> BITS) - 1);
        return ((long) bucket - ((long) shift << BITS) + 1 << shift) - 1;
    }

    private void add(int index, long more) {
        counts.lazySet(index, counts.getPlain(index) + more);
    }

    void executed(long nanos) {
        add(bucketOf(Math.min(MAX_MICROS, Math.max(0, nanos / 1_000))), 1);
        add(NANOS, nanos);
    }

    /** Counts executions whose time belongs to another command. */
    void untimed(long calls, long failures) {
        add(UNTIMED, calls);
        add(FAILED, failures);
    }

    void failed() {
        add(FAILED, 1);
    }

    void rejected() {
        add(REJECTED, 1);
    }

    /** Adds the counts of another event loop to this copy. */
    public void addAll(CommandTimes other) {
        for (int i = 0; i < counts.length(); i++) {
            add(i, other.counts.get(i));
        }
    }

    /** Returns the number of executions. */
    public long calls() {
        return timedCalls() + counts.get(UNTIMED);
    }

    /** Returns the number of executions outside of transactions and scripts. */
    public long timedCalls() {
        long calls = 0;
        for (int i = 0; i < BUCKETS; i++) {
            calls += counts.get(i);
        }
        return calls;
    }

    public long micros() {
        return counts.get(NANOS) / 1_000;
    }

    /** Returns the number of executions that ended with an error. */
    public long failures() {
        return counts.get(FAILED);
    }

    /** Returns the number of requests that were refused before their execution. */
    public long rejections() {
        return counts.get(REJECTED);
    }

    /** Returns a time in µs that a part of the executions did not exceed, such as 0.99. */
    public long percentile(double part) {
        long rank = (long) Math.ceil(timedCalls() * part);
        int bucket = 0;
        for (long seen = counts.get(0); seen < rank && bucket < BUCKETS - 1; seen += counts.get(bucket)) {
            bucket++;
        }
        return longestOf(bucket);
    }

    /** Returns how many executions took less than {@code micros}, a power of two. */
    public long callsBelow(long micros) {
        long calls = 0;
        for (int i = 0; i < BUCKETS && longestOf(i) < micros; i++) {
            calls += counts.get(i);
        }
        return calls;
    }
}

package io.raftkv.kvserver.engine;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/**
 * The part of the heap that the cached pages of all engines of a server share. A busy engine may use more than its share, as long as the others
 * leave room. Counts how often this memory was sufficient.
 *
 * <p>Threads: any.
 */
public final class CacheMemory {
    /** The part of the share of an engine that may contain changed pages before they are written. */
    private static final int CHANGED_PART = 8;
    /** Larger batches are not much faster. */
    private static final long MIN_CHANGED_BYTES = 1 << 20;

    private final LongSupplier maxBytes;
    private final LongConsumer counter;
    private final LongSupplier nanoTime;
    private final AtomicLong usedBytes = new AtomicLong();
    private final AtomicInteger engines = new AtomicInteger();
    private final LongAdder hits = new LongAdder();
    private final LongAdder misses = new LongAdder();
    private final LongAdder waits = new LongAdder();
    private final LongAdder waitedNanos = new LongAdder();

    /** Creates a memory that does not measure time, for tests. */
    public CacheMemory(long maxBytes) {
        this(maxBytes, () -> 0);
    }

    /** @param nanoTime the clock for waits. Data never depends on it */
    public CacheMemory(long maxBytes, LongSupplier nanoTime) {
        this(() -> maxBytes, more -> {}, nanoTime);
    }

    /**
     * @param maxBytes may change; each engine follows at its next command, or when it tidies up
     * @param counter receives each change of {@link #usedBytes}
     */
    public CacheMemory(LongSupplier maxBytes, LongConsumer counter, LongSupplier nanoTime) {
        this.counter = counter;
        this.maxBytes = maxBytes;
        this.nanoTime = nanoTime;
    }

    /** Returns the bytes of all cached pages. */
    public long usedBytes() {
        return usedBytes.get();
    }

    /** Returns how often a page was found in memory. */
    public long hits() {
        return hits.sum();
    }

    /** Returns how often a page was read from a store. */
    public long misses() {
        return misses.sum();
    }

    /** Returns how often a command waited until changed pages were written. */
    public long waits() {
        return waits.sum();
    }

    /** Returns the time of all {@link #waits}. */
    public long waitedNanos() {
        return waitedNanos.sum();
    }

    long nanoTime() {
        return nanoTime.getAsLong();
    }

    void countHit() {
        hits.increment();
    }

    void countMiss() {
        misses.increment();
    }

    void countWait(long nanos) {
        waits.increment();
        waitedNanos.add(nanos);
    }

    void join() {
        engines.incrementAndGet();
    }

    void leave(long ownBytes) {
        engines.decrementAndGet();
        add(-ownBytes);
    }

    void add(long bytes) {
        usedBytes.addAndGet(bytes);
        counter.accept(bytes);
    }

    /** Returns what each engine may use in any case. */
    long shareBytes() {
        return maxBytes.getAsLong() / Math.max(1, engines.get());
    }

    /** Returns the bytes of changed pages after which an engine has to write them. */
    long maxChangedBytes() {
        long max = maxBytes.getAsLong();
        long part = shareBytes() / CHANGED_PART;
        // Changed pages cannot be evicted. If many engines have some, even small batches have to be written.
        boolean isFull = usedBytes.get() > max + max / CHANGED_PART;
        return isFull ? part : Math.max(Math.min(MIN_CHANGED_BYTES, max / CHANGED_PART), part);
    }

    /** Returns whether an engine has to evict pages. */
    boolean isExceededBy(long ownBytes) {
        return usedBytes.get() > maxBytes.getAsLong() && ownBytes > shareBytes();
    }
}

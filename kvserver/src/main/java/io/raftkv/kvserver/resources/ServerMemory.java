package io.raftkv.kvserver.resources;

import io.raftkv.kvserver.apply.Allowance;
import io.raftkv.raft.MemoryState;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Counts the memory of one server. Each user of memory reports its bytes, because the garbage collector notices a full heap late and
 * only by pauses. Above {@code maxmemory}, writes that need memory are refused. The rest of the heap is for the young generation,
 * for cached log entries and for buffers.
 *
 * <p>Threads: any.
 */
public final class ServerMemory {
    /** Enough for a few of the largest commands, even with a small heap. */
    private static final long MIN_HELD_BYTES = 24L << 20;

    /** How long a sum is reused. Clients write only a few megabytes in this time. */
    private static final long REFRESH_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    /** A write may fill the heap up to this percentage. The garbage collector needs the rest. */
    private static final int WRITE_PERCENT = 85;

    /** What a server needs besides the memory that is counted here. */
    private static final long UNCOUNTED_BYTES = 16 << 20;

    /** A write may always take this part of the heap, so that it can free memory. */
    private static final int LEAST_WRITE_PART = 32;

    /** Data and the copies of a large write may fill the heap up to this percentage, the default of {@code maxmemory}. */
    private static final int LARGE_WRITE_PERCENT = 70;

    /** The arguments, the encoded write, its parts, the assembled write, the arguments of the replica, and the new value. */
    public static final int LARGE_WRITE_COPIES = 6;

    private final long heapBytes;
    private volatile long maxWriteSteps = 1_000_000_000;
    private volatile long maxWriteBytes = Long.MAX_VALUE;
    private volatile long maxBytes;
    private final long maxHeldBytes;
    private final AtomicLong heldBytes = new AtomicLong();
    private final List<LongSupplier> parts = new CopyOnWriteArrayList<>();
    private volatile long usedBytes;
    /** The part of these that is lastingly in use. Less only with an eviction policy. */
    private volatile long liveBytes;

    private final CacheBudget cache = new CacheBudget();
    private final List<LongSupplier> passing = new CopyOnWriteArrayList<>();
    private volatile long largeWriteBytes;
    private volatile long countedNanos = System.nanoTime() - REFRESH_NANOS;

    /**
     * Creates a counter.
     *
     * @param maxBytes {@code maxmemory}
     * @param heapBytes the largest size of the heap
     */
    public ServerMemory(long maxBytes, long heapBytes) {
        this.maxBytes = maxBytes;
        this.heapBytes = heapBytes;
        this.maxHeldBytes = Math.max(MIN_HELD_BYTES, heapBytes / 4);
        countPassing(heldBytes::get);
    }

    /** Adds a source of used bytes. It is called on any thread, some hundred times per second. */
    public void count(LongSupplier part) {
        parts.add(part);
    }

    /** Like {@link #count}, for memory that will be free soon. No key is evicted for it. */
    public void countPassing(LongSupplier part) {
        parts.add(part);
        passing.add(part);
    }

    public CacheBudget cache() {
        return cache;
    }

    /** Returns {@code maxmemory} in bytes. */
    public long maxBytes() {
        return maxBytes;
    }

    /** Sets {@code maxmemory}. It must be below the size of the heap. */
    public void setMaxBytes(long bytes) {
        maxBytes = bytes;
    }

    /** Sets {@code maxWriteSteps} and {@code maxWriteBytes}. */
    public void limitWrites(long steps, long bytes) {
        maxWriteSteps = steps;
        maxWriteBytes = bytes;
    }

    /**
     * Returns what the next write of a shard may take, after a call of {@link #state}. Cheap.
     *
     * @param addedBytes see {@link io.raftkv.kvserver.apply.CommandLog#addedBytes}
     * @param requestBytes the memory that the write takes before it is executed
     */
    public Allowance allowance(MemoryState state, long addedBytes, long requestBytes) {
        long free = Math.max(
                heapBytes / LEAST_WRITE_PART,
                heapBytes / 100 * WRITE_PERCENT - UNCOUNTED_BYTES - usedBytes - requestBytes);
        return Allowance.of(state, maxWriteSteps, Math.min(maxWriteBytes, free), addedBytes);
    }

    /** Returns the largest size of the heap. */
    public long heapBytes() {
        return heapBytes;
    }

    /** Returns the used bytes of all sources. */
    public long usedBytes() {
        long bytes = 0;
        for (LongSupplier part : parts) {
            bytes += part.getAsLong();
        }
        return bytes;
    }

    /**
     * Returns the state, at most 10 ms old: full above {@code maxmemory}, and exhausted if half of the remaining heap is used too.
     * By default, these are 70 % and 85 % of the heap. Cheap.
     */
    public MemoryState state() {
        refresh();
        long live = liveBytes;
        long max = maxBytes;
        if (usedBytes > (max + heapBytes) / 2) {
            return MemoryState.EXHAUSTED;
        }
        return live <= max && live + largeWriteBytes <= maxWithLargeWrite() ? MemoryState.FREE : MemoryState.FULL;
    }

    private void refresh() {
        if (System.nanoTime() - countedNanos >= REFRESH_NANOS) {
            countLiveBytes();
        }
    }

    /** Counts now. A snapshot must neither empty a cache nor stop its writes, so the memory that it keeps is left out there. */
    public long countLiveBytes() {
        countedNanos = System.nanoTime();
        long used = usedBytes();
        long live = cache.limitsMemory()
                ? used
                        - cache.passingBytes()
                        - passing.stream().mapToLong(LongSupplier::getAsLong).sum()
                : used;
        usedBytes = used;
        liveBytes = live;
        return live;
    }

    /** Returns whether eviction may have something to do. Cheap. */
    public boolean isNearlyFull() {
        refresh();
        return liveBytes > maxBytes / 100 * CacheBudget.TARGET_PERCENT;
    }

    /** Returns whether a large write may take so many bytes besides the data. */
    public boolean hasRoomFor(long bytes) {
        return usedBytes() + bytes <= maxWithLargeWrite();
    }

    /** Sets the bytes of the copies of a large write that no source counts. Data cannot grow into this memory. */
    public void setLargeWrite(long bytes) {
        largeWriteBytes = bytes;
    }

    /** A low {@code maxmemory} leaves room for a large write beside it. */
    private long maxWithLargeWrite() {
        return Math.max(maxBytes, heapBytes / 100 * LARGE_WRITE_PERCENT);
    }

    /** Reserves memory for a held request. If this returns true, the caller must {@link #release} the bytes. */
    public boolean hold(long bytes) {
        if (heldBytes.addAndGet(bytes) <= maxHeldBytes) {
            return true;
        }
        heldBytes.addAndGet(-bytes);
        return false;
    }

    public void release(long bytes) {
        heldBytes.addAndGet(-bytes);
    }

    /** Returns the bytes of the held requests. */
    public long heldBytes() {
        return heldBytes.get();
    }
}

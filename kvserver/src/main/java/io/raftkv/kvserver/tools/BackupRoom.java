package io.raftkv.kvserver.tools;

import io.raftkv.kvserver.resources.ServerMemory;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Makes room for the old pages of a shard before a backup freezes it. Eviction from a frozen shard would free nothing. A backup works
 * without this room too, but then writers wait for it. So each wait here has a limit, and nothing is refused.
 *
 * <p>Threads: those of the backups, which block here.
 */
final class BackupRoom {
    private static final int HEAP_PART = 4;
    /** A shard counts as busy if it applies more than {@link #IDLE_ENTRIES} in this time. */
    private static final long SAMPLE_MS = 200;

    private static final int IDLE_ENTRIES = 2;
    private static final long EVICTION_MS = 3_000;
    /** With the other waits, below the 30 s for which the tools wait for a reply. */
    private static final long TURN_MS = 15_000;

    private static final long CHECK_MS = 10;

    private final ServerMemory memory;
    /** The largest of {@link #wanted}. Their sum could empty the cache. */
    private final ServerMemory.Demand demand;

    /** Bytes, for each backup that has entered. */
    private final List<Long> wanted = new ArrayList<>();

    BackupRoom(ServerMemory memory) {
        this.memory = memory;
        this.demand = memory.demandHeap(0);
    }

    /**
     * Blocks until a shard in the heap should be frozen. Returns the task that must run when the frozen state has ended.
     *
     * @param bytes the heap of the keys that the backup reads
     * @param appliedIndex that of the shard. A shard without writes gets no old pages, so no key is evicted for it
     */
    synchronized Runnable enter(long bytes, LongSupplier appliedIndex) throws InterruptedException {
        await(TURN_MS, () -> wanted.isEmpty() || !memory.isShort());
        long busyIndex = appliedIndex.getAsLong() + IDLE_ENTRIES;
        boolean evicts = bytes > 0
                && memory.cache().canFreeMemory()
                && await(SAMPLE_MS, () -> appliedIndex.getAsLong() > busyIndex);
        Long own = evicts ? Math.min(bytes, memory.heapBytes() / HEAP_PART) : 0;
        wanted.add(own);
        resize();
        try {
            await(EVICTION_MS, () -> !evicts || demand.isMet());
        } catch (InterruptedException e) {
            leave(own);
            throw e;
        }
        return () -> leave(own);
    }

    private synchronized void leave(Long own) {
        wanted.remove(own);
        resize();
    }

    private void resize() {
        demand.resize(wanted.stream().mapToLong(Long::longValue).max().orElse(0));
    }

    /** Returns whether the condition holds. Releases the lock meanwhile. */
    private boolean await(long ms, BooleanSupplier condition) throws InterruptedException {
        long endNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(ms);
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - endNanos >= 0) {
                return false;
            }
            wait(CHECK_MS);
        }
        return true;
    }
}

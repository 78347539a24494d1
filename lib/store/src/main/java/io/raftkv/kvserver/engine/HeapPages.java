package io.raftkv.kvserver.engine;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Pages in the heap. Another thread may read the pages of a frozen state at the same time, for these reasons:
 *
 * <ul>
 *   <li>All bytes of these pages were written before the freeze, and the freeze happens before the hand-over to the reader.
 *   <li>Nobody writes to a page before the reader has released it. The reader releases a page only after the last read of that page.
 *       To release it, the reader passes the page or closes the state.
 *       Other slots of the same array may change meanwhile: Java never mixes up neighbouring bytes.
 *   <li>The array of a slab stays at its number while one of its slots is in use. {@link Slabs} publishes a larger table of arrays only
 *       when the table is complete. So each table that the reader can see contains these arrays.
 * </ul>
 *
 * <p>The head of a slot has only the lower 32 bits of a generation. So no page may be 2^32 generations old. Each frozen state, and each thousandth
 * savepoint, lets the pages of one slab become younger, as far as all open frozen states still hold the same pages. So a pass over all slabs
 * ends long before. Only a state that stays open for 2^32 scripts of its shard would prevent that.
 */
final class HeapPages extends Pages {
    private static final VarHandle INT = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.nativeOrder());

    private static final int SAVEPOINTS_PER_SLAB = 1_024;

    /** Smaller changes of the size are reported only by {@link #settle}. */
    private static final int GRAIN_BYTES = 16 << 10;
    /** A compaction returns at least this part of the used bytes beside writes. */
    private static final int COMPACTED_PART = 4;
    /** The same without writes, or if memory is short. */
    private static final int LEAST_COMPACTED_PART = 64;

    /** Without a shortage, fewer bytes are not worth a pass. */
    private static final int LEAST_COMPACTED_BYTES = 1 << 20;

    private final Slabs slabs = new Slabs();
    private final HeapRoom room;
    private final AtomicLong oldBytes = new AtomicLong();
    /** The used and the old bytes that {@link #room} knows. */
    private long countedBytes;

    private long countedOldBytes;
    /** The free bytes that the last compaction has left, or fewer. */
    private long leftBytes;

    /** The same if no write had disturbed it. */
    private long leastLeftBytes;
    /** The difference between two generations. */
    private final long step;

    private long generation;
    private int savepoints;
    /** The slab whose pages become younger next. */
    private int nextSlab;

    HeapPages(HeapRoom room) {
        this(room, 1);
    }

    /** @param step the difference between two generations; more than 1 only in tests, which cannot wait for billions of frozen states */
    HeapPages(HeapRoom room, long step) {
        this.room = room;
        this.step = step;
    }

    @Override
    long add(int length) {
        long place = slabs.reserve(length);
        setGeneration(place, generation);
        return place;
    }

    @Override
    void setGeneration(long place, long later) {
        INT.set(slabs.array(place), Slabs.offset(place) - Slabs.HEAD_BYTES, (int) later);
    }

    @Override
    byte[] array(long place) {
        return slabs.array(place);
    }

    @Override
    boolean areInMemory() {
        return true;
    }

    @Override
    long generationOf(long place) {
        return generationOf((int) INT.get(slabs.array(place), Slabs.offset(place) - Slabs.HEAD_BYTES));
    }

    private long generationOf(int lowerBits) {
        return generation - Integer.toUnsignedLong((int) generation - lowerBits);
    }

    @Override
    long endGeneration() {
        long ended = generation;
        // All frozen states hold the pages up to this generation.
        long oldest = holdsAny() ? firstHeld() : ended;
        nextSlab = nextSlab < slabs.count() ? nextSlab : 0;
        slabs.updateHeads(nextSlab++, head -> generationOf(head) < oldest ? (int) oldest : head);
        generation += step;
        return ended;
    }

    @Override
    long endShortGeneration() {
        if (++savepoints % SAVEPOINTS_PER_SLAB == 0) {
            return endGeneration();
        }
        return generation++;
    }

    @Override
    void free(long place) {
        slabs.free(place);
    }

    @Override
    void keep(long place) {
        oldBytes.setRelease(oldBytes.getPlain() + slabs.bytesOf(place));
    }

    @Override
    void freeKept(long place) {
        oldBytes.setRelease(oldBytes.getPlain() - slabs.bytesOf(place));
        free(place);
    }

    @Override
    HeapRoom room() {
        return room;
    }

    /** Waits only for readers, which end without any further command. */
    @Override
    void relieve() {
        long growth = usedBytes() - countedBytes;
        if (Math.abs(growth) < GRAIN_BYTES && Math.abs(oldBytes() - countedOldBytes) < GRAIN_BYTES) {
            return;
        }
        settle();
        if (growth > 0) {
            while (oldBytes() > 0 && room.awaitReader()) {
                closeRead();
                tidy(Integer.MAX_VALUE);
                settle();
            }
            if (slabs.takeGrowth()) {
                room.grew();
            }
        }
    }

    @Override
    void settle() {
        countedBytes = usedBytes();
        countedOldBytes = oldBytes();
        leftBytes = Math.min(leftBytes, freeBytes());
        leastLeftBytes = Math.min(leastLeftBytes, freeBytes());
        long returnable = returnableBytes() > countedBytes / LEAST_COMPACTED_PART ? returnableBytes() : 0;
        room.count(countedBytes - countedOldBytes, freeBytes() - returnable, countedOldBytes + returnable);
    }

    private long returnableBytes() {
        return freeBytes() - leftBytes;
    }

    @Override
    void dropSpares() {
        slabs.dropSpares();
    }

    @Override
    boolean needsCompaction(boolean isResting) {
        long returnable = returnableBytes();
        return returnable > usedBytes() / COMPACTED_PART
                || returnable > usedBytes() / LEAST_COMPACTED_PART && room.isShort()
                || isResting
                        && freeBytes() - leastLeftBytes
                                > Math.max(usedBytes() / LEAST_COMPACTED_PART, LEAST_COMPACTED_BYTES);
    }

    @Override
    void beginCompaction() {
        leastLeftBytes = freeBytes() - slabs.chooseSparse();
    }

    @Override
    void endCompaction() {
        slabs.keepSparse();
        leftBytes = freeBytes();
    }

    @Override
    long oldBytes() {
        return oldBytes.getAcquire();
    }

    @Override
    Pages reader() {
        return this;
    }

    @Override
    boolean isSparse(long place) {
        return slabs.isSparse(place);
    }

    @Override
    long usedBytes() {
        return slabs.usedBytes();
    }

    @Override
    long freeBytes() {
        return slabs.freeBytes();
    }
}

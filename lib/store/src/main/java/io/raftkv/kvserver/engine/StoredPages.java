package io.raftkv.kvserver.engine;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Pages in a {@link PageStore}, for more data than memory. Changed and frequently used pages are also in the heap.
 *
 * <p>Each page has a number that is never used again. So the number is its generation too: a frozen state holds all pages up to a number.
 * The state on disk is such a frozen state. Its pages are never changed, and are deleted only when the next one is durable.
 *
 * <p>Threads: the loop of the shard.
 */
final class StoredPages extends Pages {
    /** Long enough for an operator to notice a short wait. */
    private static final long RECENT_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** A fraction of a second on an SSD, in which the loop of the shard does nothing else. */
    private static final int MAX_DISK_READS = 1_000;

    private final PageWriter writer;
    private final CacheMemory memory;
    private final PageCache cache;
    /** The number of the next page. */
    private long next;
    /** Pages that the next batch has to contain, unless they were freed. */
    private List<CachedPage> changed = new ArrayList<>();

    private long changedBytes;
    /** The numbers of freed pages that the next batch deletes. */
    private final PlaceList deleted = new PlaceList();

    /** The pages that the next start has to delete if the server crashes now. */
    private final ReleasedPages released = new ReleasedPages();

    /** Holds the pages of the state on disk. */
    private @Nullable Hold durable;

    /** How many pages the present read may still take from the store. */
    private long diskReadsLeft = Long.MAX_VALUE;

    private volatile boolean isWaiting;
    /** When the last wait has ended. */
    private volatile long waitedAt;

    /** @param next the first number that was never used */
    StoredPages(PageWriter writer, CacheMemory memory, long next) {
        this.writer = writer;
        this.memory = memory;
        this.next = next;
        waitedAt = memory.nanoTime() - RECENT_NANOS;
        cache = new PageCache(memory);
    }

    /** Returns the number of the next page. */
    long next() {
        return next;
    }

    @Override
    long add(int length) {
        CachedPage page = new CachedPage(next++, new byte[Slabs.slotLength(length)], CachedPage.State.CHANGED);
        page.isUsed = true;
        cache.add(page);
        noteChange(page);
        return Slabs.placeOf(page.number);
    }

    private void noteChange(CachedPage page) {
        changed.add(page);
        changedBytes += page.heapBytes();
        writer.changed(page.number, page.bytes);
    }

    @Override
    byte[] array(long place) {
        return page(Slabs.numberOf(place)).bytes;
    }

    private CachedPage page(long number) {
        CachedPage page = cache.get(number);
        if (page == null) {
            if (diskReadsLeft-- <= 0) {
                throw TooManyStepsException.INSTANCE;
            }
            memory.countMiss();
            page = new CachedPage(number, withRoom(writer.read(number)), CachedPage.State.STORED);
            // The new page must stay: the caller may be about to change it.
            cache.evict();
            cache.add(page);
        } else {
            memory.countHit();
        }
        page.isUsed = true;
        return page;
    }

    /** A page may grow within its slot. */
    private static byte[] withRoom(byte[] page) {
        int length = Slabs.slotLength(page.length);
        return length == page.length ? page : Arrays.copyOf(page, length);
    }

    @Override
    void limitDiskReads(boolean isLimited) {
        diskReadsLeft = isLimited ? MAX_DISK_READS : Long.MAX_VALUE;
    }

    @Override
    boolean needsEdit() {
        return true;
    }

    @Override
    void edit(long place) {
        CachedPage page = page(Slabs.numberOf(place));
        if (page.state != CachedPage.State.CHANGED) {
            if (page.state == CachedPage.State.WRITING) {
                page.bytes = page.bytes.clone();
            }
            page.state = CachedPage.State.CHANGED;
            noteChange(page);
        }
    }

    @Override
    long generationOf(long place) {
        return Slabs.numberOf(place);
    }

    @Override
    long endGeneration() {
        return next++; // No page has this number. So two frozen states differ, even if nothing has changed.
    }

    @Override
    void free(long place) {
        long number = Slabs.numberOf(place);
        CachedPage page = cache.get(number);
        if (page != null) {
            cache.remove(page);
            if (page.state == CachedPage.State.CHANGED) {
                writer.forget(number);
            }
            page.free();
        }
        if (page == null || page.isKnownToStore) {
            deleted.add(number);
        }
    }

    @Override
    void keep(long place) {
        released.add(place);
    }

    /** Continues with the state in the store, and deletes pages that it does not need. */
    void continueWith(long[] releasedBefore) {
        durable = hold();
        for (long element : releasedBefore) {
            if (ReleasedPages.isPart(element)) {
                long part = ReleasedPages.placeOfPart(element);
                for (long place : ReleasedPages.read(writer.read(Slabs.numberOf(part)))) {
                    deleted.add(Slabs.numberOf(place));
                }
                release(part); // The next start may need it again.
            } else {
                deleted.add(Slabs.numberOf(element));
            }
        }
    }

    /** Prepares {@link #released} for a checkpoint. Returns what the checkpoint has to store of it. */
    List<ReleasedPages.Part> listReleased() {
        if (released.size() > 2 * releasedPages()) {
            // Most of the listed pages were deleted.
            List<Long> parts = released.clear();
            forEachReleased(released::add);
            parts.forEach(this::release);
        }
        return released.split(() -> Slabs.placeOf(next++));
    }

    /** Returns the pages that the next start has to delete, as {@link #continueWith} takes them. */
    long[] released() {
        return released.toArray();
    }

    /** Limits the memory of changed pages: writes them, and lets the caller wait while the disk is slower. */
    @Override
    void relieve() {
        for (PageBatch batch = writer.takeWritten(); batch != null; batch = writer.takeWritten()) {
            written(batch);
        }
        cache.evict(); // Another engine may need the memory.
        long most = memory.maxChangedBytes();
        if (changedBytes > most) {
            writeUnused();
            awaitWriter(2 * most);
        }
        writer.check();
    }

    /**
     * Hands over pages that were not used since the last call, and at least half of all changed ones. The others, such as the pages near the roots,
     * would soon change again.
     */
    private void writeUnused() {
        List<CachedPage> all = changed;
        long enough = changedBytes / 2;
        changed = new ArrayList<>(all.size());
        List<PageBatch.Write> writes = new ArrayList<>(all.size());
        ArrayDeque<CachedPage> used = new ArrayDeque<>();
        changedBytes = 0;
        long written = 0;
        for (CachedPage page : all) {
            if (page.state == CachedPage.State.CHANGED) {
                if (page.isUsed) {
                    page.isUsed = false;
                    used.add(page);
                } else {
                    written += begin(page, writes);
                }
            }
        }
        while (written < enough && !used.isEmpty()) {
            written += begin(used.removeFirst(), writes);
        }
        for (CachedPage page : used) {
            changed.add(page);
            changedBytes += page.heapBytes();
        }
        submit(writes, null);
    }

    private void awaitWriter(long maxBytes) {
        if (writer.isBehind(maxBytes)) {
            long begin = memory.nanoTime();
            isWaiting = true;
            writer.await(maxBytes);
            waitedAt = memory.nanoTime();
            isWaiting = false;
            memory.countWait(waitedAt - begin);
        }
    }

    @Override
    boolean waitsForDisk() {
        return isWaiting || memory.nanoTime() - waitedAt < RECENT_NANOS;
    }

    /** Hands all changed pages over to the writer. */
    PageBatch write(Checkpoint checkpoint) {
        List<PageBatch.Write> writes = new ArrayList<>(changed.size());
        for (CachedPage page : changed) {
            if (page.state == CachedPage.State.CHANGED) {
                begin(page, writes);
            }
        }
        changed = new ArrayList<>();
        changedBytes = 0;
        return submit(writes, checkpoint);
    }

    /** Adds a page to a batch. Returns its bytes. */
    private static long begin(CachedPage page, List<PageBatch.Write> writes) {
        page.state = CachedPage.State.WRITING;
        page.isKnownToStore = true;
        writes.add(new PageBatch.Write(page, page.bytes));
        return page.heapBytes();
    }

    private PageBatch submit(List<PageBatch.Write> writes, @Nullable Checkpoint checkpoint) {
        long[] numbers = new long[(int) deleted.size()];
        for (int i = 0; i < numbers.length; i++) {
            numbers[i] = deleted.remove();
        }
        PageBatch batch = new PageBatch(writes, numbers, checkpoint);
        writer.submit(batch);
        return batch;
    }

    /** Notes that a batch is in the store, so that its pages can be evicted. */
    private void written(PageBatch batch) {
        for (PageBatch.Write write : batch.writes()) {
            CachedPage page = write.page();
            if (page.state == CachedPage.State.WRITING && page.bytes == write.content()) {
                page.state = CachedPage.State.STORED;
                cache.enqueue(page);
            }
        }
        Checkpoint checkpoint = batch.checkpoint();
        if (checkpoint != null) {
            if (durable != null) {
                close(durable);
            }
            durable = checkpoint.hold();
        }
    }

    @Override
    Pages reader() {
        return new PageReader(writer);
    }

    @Override
    long usedBytes() {
        return cache.bytes();
    }

    @Override
    long freeBytes() {
        return 0;
    }

    void close() {
        cache.close();
    }
}

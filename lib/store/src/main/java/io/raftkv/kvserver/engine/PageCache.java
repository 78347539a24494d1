package io.raftkv.kvserver.engine;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Finds pages in memory by their numbers. Evicts stored pages that were not used lately: each page gets a second chance (Corbató, <i>A Paging
 * Experiment with the Multics System</i>, 1968). Changed pages stay.
 *
 * <p>Threads: the loop of the shard.
 */
final class PageCache {
    private static final int MIN_CAPACITY = 64;
    /** Spreads consecutive numbers over the table (Knuth, <i>The Art of Computer Programming</i>, vol. 3, 6.4). */
    private static final long GOLDEN_RATIO = 0x9e3779b97f4a7c15L;

    private final CacheMemory memory;
    /** Open addressing: a page is at the index of its hash, or behind it without a gap. */
    private @Nullable CachedPage[] table = new CachedPage[MIN_CAPACITY];

    private int count;
    private final ArrayDeque<CachedPage> queue = new ArrayDeque<>();
    private long bytes;

    PageCache(CacheMemory memory) {
        this.memory = memory;
        memory.join();
    }

    long bytes() {
        return bytes;
    }

    private int indexOf(long number) {
        return (int) (number * GOLDEN_RATIO >>> Long.numberOfLeadingZeros(table.length - 1L));
    }

    @Nullable
    CachedPage get(long number) {
        int mask = table.length - 1;
        for (int i = indexOf(number); ; i = i + 1 & mask) {
            CachedPage page = table[i];
            if (page == null || page.number == number) {
                return page;
            }
        }
    }

    /** Adds a page whose number the cache does not contain. */
    void add(CachedPage page) {
        if (++count > table.length / 2) {
            grow();
        }
        insert(page);
        account(page.heapBytes());
        if (page.state == CachedPage.State.STORED) {
            enqueue(page);
        }
    }

    private void account(long more) {
        bytes += more;
        memory.add(more);
    }

    private void grow() {
        CachedPage[] old = table;
        table = new CachedPage[2 * old.length];
        for (CachedPage page : old) {
            if (page != null) {
                insert(page);
            }
        }
    }

    private void insert(CachedPage page) {
        int mask = table.length - 1;
        int i = indexOf(page.number);
        while (table[i] != null) {
            i = i + 1 & mask;
        }
        table[i] = page;
    }

    /** Removes a page that the cache contains. */
    void remove(CachedPage page) {
        int mask = table.length - 1;
        int gap = indexOf(page.number);
        while (table[gap] != page) {
            gap = gap + 1 & mask;
        }
        // Pages behind the gap move into it, unless they would then be before the index of their hash.
        int i = gap + 1 & mask;
        for (CachedPage next = table[i]; next != null; next = table[i]) {
            if ((i - indexOf(next.number) & mask) >= (i - gap & mask)) {
                table[gap] = next;
                gap = i;
            }
            i = i + 1 & mask;
        }
        table[gap] = null;
        count--;
        account(-page.heapBytes());
        if (queue.size() > 2 * count + MIN_CAPACITY) {
            // Otherwise freed pages would stay in the heap as long as there is enough memory, and nothing is evicted.
            queue.removeIf(queued -> queued.state == CachedPage.State.FREED);
        }
    }

    /** Lets a page be evicted that has become equal to the stored one. */
    void enqueue(CachedPage page) {
        if (!page.isQueued) {
            page.isQueued = true;
            queue.addLast(page);
        }
    }

    /** Evicts pages until the memory is sufficient or no page can be evicted. */
    void evict() {
        while (memory.isExceededBy(bytes) && !queue.isEmpty()) {
            CachedPage page = queue.removeFirst();
            if (page.state == CachedPage.State.STORED && page.isUsed) {
                page.isUsed = false;
                queue.addLast(page);
            } else {
                page.isQueued = false;
                if (page.state == CachedPage.State.STORED) {
                    remove(page);
                }
            }
        }
    }

    /** Gives all memory back, also while timers still refer to the engine. */
    void close() {
        memory.leave(bytes);
        bytes = 0;
        count = 0;
        Arrays.stream(table).filter(Objects::nonNull).forEach(CachedPage::free);
        table = new CachedPage[MIN_CAPACITY];
        queue.clear();
    }
}

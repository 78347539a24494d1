package io.raftkv.kvserver.engine;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/**
 * Carries the places of pages that a snapshot has written back to the writer. The last read of a page happens before the writer takes it.
 *
 * <p>Threads: the reader of a frozen state adds, and the loop of the shard takes.
 */
final class PassedPages {
    static final int BATCH_PLACES = 64;

    private final Queue<long[]> batches = new ConcurrentLinkedQueue<>();
    private long[] open = new long[BATCH_PLACES];
    private int used;

    /** The reader promises never to read this page again, and not to add it again. */
    void add(long place) {
        open[used++] = place;
        if (used == BATCH_PLACES) {
            batches.add(open);
            open = new long[BATCH_PLACES];
            used = 0;
        }
    }

    boolean hasBatch() {
        return !batches.isEmpty();
    }

    /** Returns null if no batch is complete. */
    long @Nullable [] take() {
        return batches.poll();
    }
}

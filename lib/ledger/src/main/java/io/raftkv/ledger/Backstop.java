package io.raftkv.ledger;

import java.util.Arrays;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Estimates the memory that no account counts, and books it as {@link Ledger#unknown}. That shrinks the pool. So a forgotten buffer costs speed
 * and a warning, and not the process.
 *
 * <p>Only a full collection shows the live heap. The others leave garbage behind, also memory that an account has released. So the estimate is
 * the least heap after the last collections, less the highest value of the ledger since before them. A collector may keep much garbage while it
 * has room. So the estimate rises only while the heap stays above the capacity. It falls with each collection.
 *
 * <p>Threads: any.
 */
final class Backstop {
    private static final Logger LOG = LoggerFactory.getLogger(Backstop.class);
    /** G1 marks the heap and collects its garbage within so many collections. */
    private static final int HEAPS = 24;

    private static final int PEAKS = 2 * HEAPS;
    /** Even a full collection leaves this part of the heap as gaps and garbage. */
    private static final int IGNORED_PART = 25;
    /** With a smaller part of the heap in the pool, work may wait because of the estimate. */
    private static final int PRESSING_PART = 8;
    /** A smaller part of the heap is within the error of the accounts, and gets no warning. */
    private static final int WARNED_PART = 10;

    private final Ledger ledger;
    private final Tab unknown;
    private final long[] heaps = new long[HEAPS];
    private final long[] peaks = new long[PEAKS];
    private long collections;
    private boolean hasWarned;

    Backstop(Ledger ledger) {
        this.ledger = ledger;
        this.unknown = ledger.unknown().tab();
    }

    /**
     * Notes the end of a collection.
     *
     * @param isFull whether the heap has no garbage now
     */
    synchronized void collected(long usedBytes, boolean isFull) {
        long heapBytes = usedBytes - ledger.heapBytes() / IGNORED_PART;
        long peak = ledger.takePeak();
        if (isFull) {
            Arrays.fill(heaps, heapBytes);
            Arrays.fill(peaks, peak);
        }
        heaps[(int) (collections % HEAPS)] = heapBytes;
        peaks[(int) (collections++ % PEAKS)] = peak;

        long heap = Arrays.stream(heaps).min().orElseThrow();
        long estimate = Math.min(unknown.bytes(), heapBytes - (ledger.usedBytes() - unknown.bytes()));
        if (isFull || heap + ledger.heapBytes() / IGNORED_PART > ledger.capacity()) {
            estimate = Math.max(estimate, heap - Arrays.stream(peaks).max().orElseThrow());
        }
        unknown.set(Math.max(0, estimate));
        warn();
    }

    synchronized long collections() {
        return collections;
    }

    /** Returns whether the estimate may keep work from running. */
    synchronized boolean isPressing() {
        return unknown.bytes() > 0 && ledger.spareBytes() < ledger.heapBytes() / PRESSING_PART;
    }

    private void warn() {
        if (!hasWarned && unknown.bytes() > ledger.heapBytes() / WARNED_PART) {
            LOG.warn(
                    "the heap has more than the accounts count, so less memory is left for clients; please report this line: {}",
                    ledger.accounts());
            hasWarned = true;
        } else if (unknown.bytes() == 0) {
            hasWarned = false;
        }
    }
}

package io.raftkv.kvserver.resources;

import java.util.Comparator;
import java.util.Objects;
import java.util.PriorityQueue;

/**
 * The heap that a server keeps free for the commits of locked transactions, which no limit can stop. It is in no account, because a commit
 * would then count twice.
 *
 * <p>Threads: any.
 */
final class CommitRoom {
    private final PriorityQueue<Long> peaks = new PriorityQueue<>(Comparator.reverseOrder());
    private volatile long growthBytes;
    private volatile long peakBytes;

    /**
     * The memory for the open commits of one replica.
     *
     * @param growthBytes the data that the commits add together
     * @param peakBytes the highest working memory of a single commit
     */
    record Need(long growthBytes, long peakBytes) {
        static final Need NONE = new Need(0, 0);
    }

    synchronized void replace(Need before, Need next) {
        growthBytes += next.growthBytes - before.growthBytes;
        peaks.remove(before.peakBytes);
        if (next.peakBytes > 0) {
            peaks.add(next.peakBytes);
        }
        peakBytes = Objects.requireNonNullElse(peaks.peek(), 0L);
    }

    long growthBytes() {
        return growthBytes;
    }

    /** Peaks do not add up, because one write at a time may take much memory. */
    long peakBytes() {
        return peakBytes;
    }
}

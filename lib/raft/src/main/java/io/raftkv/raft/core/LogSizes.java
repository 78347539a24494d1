package io.raftkv.raft.core;

import java.util.Arrays;

/**
 * Estimates how many bytes of a log follow an index, with an error of at most {@code step} bytes. The memory for this
 * does not grow with the number of entries.
 *
 * <p>Threads: the group's loop.
 */
final class LogSizes {
    private final long step;
    /** {@code before[i]} bytes were appended before the entry at {@code index[i]}. */
    private long[] index = new long[4];

    private long[] before = new long[4];
    private int marks;
    private long total;

    LogSizes(long step) {
        this.step = Math.max(1, step);
    }

    void appended(long at, long bytes) {
        if (marks == 0 || total - before[marks - 1] >= step) {
            if (marks == index.length) {
                index = Arrays.copyOf(index, 2 * marks);
                before = Arrays.copyOf(before, 2 * marks);
            }
            index[marks] = at;
            before[marks++] = total;
        }
        total += bytes;
    }

    /** Removes the last entry, at {@code at}. */
    void removedLast(long at, int bytes) {
        total -= bytes;
        if (marks > 0 && index[marks - 1] == at) {
            marks--;
        }
    }

    /** Removes all entries from {@code at} on. Their sizes are not known. */
    void removedFrom(long at) {
        while (marks > 0 && index[marks - 1] >= at) {
            total = before[--marks];
        }
    }

    /** Removes the entries up to and including {@code last}. */
    void compactedTo(long last) {
        int first = 0;
        while (first + 1 < marks && index[first + 1] <= last + 1) {
            first++;
        }
        marks -= first;
        System.arraycopy(index, first, index, 0, marks);
        System.arraycopy(before, first, before, 0, marks);
    }

    void clear() {
        marks = 0;
        total = 0;
    }

    /** Returns the bytes of all entries that were ever appended and not truncated. */
    long appended() {
        return total;
    }

    /** Returns the bytes of all entries from {@code from} on. The result may be too large, but never too small. */
    long from(long from) {
        int at = Arrays.binarySearch(index, 0, marks, from);
        int mark = at >= 0 ? at : Math.max(0, -at - 2);
        return marks == 0 ? 0 : total - before[mark];
    }
}

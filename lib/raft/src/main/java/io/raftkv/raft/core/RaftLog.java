package io.raftkv.raft.core;

import io.raftkv.raft.core.GroupWrite.LogPosition;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The log of a group: the terms of all entries, and the bodies of the newest ones. Older entries are on disk only.
 *
 * <pre>start &lt; first kept index &lt;= first cached index &lt;= last index + 1</pre>
 *
 * <p>Threads: the group's loop.
 */
final class RaftLog {
    private LogPosition start;
    private long lastIndex;

    /** Runs of entries of one term: term {@code runTerm[i]} begins at index {@code runFirst[i]}. */
    private long[] runFirst = new long[8];

    private long[] runTerm = new long[8];
    private int runs;

    /** The entry at index i is at {@code i & (cache.length - 1)}. */
    private @Nullable Entry[] cache = new Entry[64];

    private long firstCached;
    private long cachedBytes;

    private final LogSizes sizes;

    /** The mean size of the entries that were on disk at the start. Their individual sizes are not known. */
    private final long storedEntryBytes;

    /** @param largestLimit the largest value with which callers compare {@link #bytesFrom}; 0 if there is none */
    RaftLog(StoredLog stored, long largestLimit) {
        this.sizes = new LogSizes(largestLimit == 0 ? Long.MAX_VALUE : largestLimit / 256);
        this.start = stored.start();
        this.lastIndex = start.index();
        long bytes = 0;
        for (StoredLog.Run run : stored.runs()) {
            beginTerm(run.firstIndex(), run.term());
            sizes.appended(run.firstIndex(), run.bytes());
            bytes += run.bytes();
            lastIndex = run.lastIndex();
        }
        this.storedEntryBytes = Math.max(Entry.HEADER_BYTES, bytes / Math.max(1, lastIndex - start.index()));
        this.firstCached = lastIndex + 1;
    }

    LogPosition start() {
        return start;
    }

    long lastIndex() {
        return lastIndex;
    }

    long lastTerm() {
        return runs == 0 ? start.term() : runTerm[runs - 1];
    }

    long firstCached() {
        return firstCached;
    }

    long cachedBytes() {
        return cachedBytes;
    }

    /** Returns the term of the entry at {@code index}, or -1 if the log does not contain it. */
    long termAt(long index) {
        if (index == start.index()) {
            return start.term();
        }
        if (index < start.index() || index > lastIndex) {
            return -1;
        }
        return runTerm[runOf(index)];
    }

    /** Returns the first index of the run that contains {@code index}. */
    long firstIndexOfTermAt(long index) {
        return Math.max(runFirst[runOf(index)], start.index() + 1);
    }

    private int runOf(long index) {
        int at = Arrays.binarySearch(runFirst, 0, runs, index);
        return at >= 0 ? at : -at - 2;
    }

    /** Returns the bytes of all entries from {@code index} on. The result may be too large, but never too small. */
    long bytesFrom(long index) {
        return sizes.from(index);
    }

    /**
     * Returns the bytes of the entries {@code [first, last]}, none of which was evicted; an estimate for entries from
     * disk.
     */
    long bytesOf(long first, long last) {
        long stored = Math.max(0, Math.min(last + 1, firstCached) - first);
        long bytes = stored * storedEntryBytes;
        for (long index = first + stored; index <= last; index++) {
            bytes += entry(index).bytes();
        }
        return bytes;
    }

    /** Returns the bytes of all entries that were ever appended and not truncated, compacted ones included. */
    long appendedBytes() {
        return sizes.appended();
    }

    boolean isCached(long index) {
        return index >= firstCached && index <= lastIndex;
    }

    Entry entry(long index) {
        if (!isCached(index)) {
            throw new IllegalStateException(
                    "entry " + index + " is not cached: [" + firstCached + ", " + lastIndex + "]");
        }
        Entry entry = cache[slot(index)];
        if (entry == null || entry.index() != index) {
            throw new IllegalStateException("entry " + index + " is missing in the cache: found " + entry);
        }
        return entry;
    }

    /** Returns cached entries from {@code from} on: at most {@code maxBytes}, but at least one entry. */
    List<Entry> entries(long from, long maxBytes) {
        List<Entry> entries = new ArrayList<>();
        long bytes = 0;
        for (long index = from; index <= lastIndex; index++) {
            Entry entry = entry(index);
            bytes += entry.bytes();
            if (bytes > maxBytes && !entries.isEmpty()) {
                break;
            }
            entries.add(entry);
        }
        return entries;
    }

    void append(Entry entry) {
        if (entry.index() != lastIndex + 1 || entry.term() < lastTerm()) {
            throw new IllegalStateException(
                    "cannot append " + entry + " behind index " + lastIndex + ", term " + lastTerm());
        }
        beginTerm(entry.index(), entry.term());
        lastIndex = entry.index();
        if (lastIndex - firstCached >= cache.length) {
            growCache();
        }
        cache[slot(lastIndex)] = entry;
        cachedBytes += entry.bytes();
        sizes.appended(lastIndex, entry.bytes());
    }

    /** Begins a run: the entries from {@code index} on are of {@code term}. */
    private void beginTerm(long index, long term) {
        if (runs > 0 && runTerm[runs - 1] == term) {
            return;
        }
        if (runs == runFirst.length) {
            runFirst = Arrays.copyOf(runFirst, runs * 2);
            runTerm = Arrays.copyOf(runTerm, runs * 2);
        }
        runFirst[runs] = index;
        runTerm[runs++] = term;
    }

    private void growCache() {
        Entry[] larger = new Entry[cache.length * 2];
        for (long index = firstCached; index < lastIndex; index++) {
            larger[(int) (index & (larger.length - 1))] = entry(index);
        }
        cache = larger;
    }

    /** Removes all entries from {@code index} on. */
    void truncateFrom(long index) {
        if (index <= start.index()) {
            throw new IllegalStateException("cannot truncate at " + index + ", the log starts after " + start);
        }
        for (long i = lastIndex; i >= Math.max(index, firstCached); i--) {
            sizes.removedLast(i, entry(i).bytes());
            uncache(i);
        }
        if (index < firstCached) {
            sizes.removedFrom(index);
        }
        lastIndex = Math.min(lastIndex, index - 1);
        firstCached = Math.min(firstCached, index);
        while (runs > 0 && runFirst[runs - 1] > lastIndex) {
            runs--;
        }
    }

    /** Removes all entries up to and including {@code index}, which is in the log. */
    void compactTo(long index) {
        if (index <= start.index()) {
            return;
        }
        start = new LogPosition(index, termAt(index));
        sizes.compactedTo(index);
        evictTo(index);
        int first = index == lastIndex ? runs : runOf(index + 1);
        System.arraycopy(runFirst, first, runFirst, 0, runs - first);
        System.arraycopy(runTerm, first, runTerm, 0, runs - first);
        runs -= first;
    }

    /** Replaces the log by an empty one that follows {@code position}. */
    void resetTo(LogPosition position) {
        evictTo(lastIndex);
        start = position;
        lastIndex = position.index();
        firstCached = lastIndex + 1;
        runs = 0;
        sizes.clear();
    }

    /** Removes entries up to and including {@code index} from memory. */
    void evictTo(long index) {
        while (firstCached <= Math.min(index, lastIndex)) {
            uncache(firstCached);
            firstCached++;
        }
    }

    private void uncache(long index) {
        cachedBytes -= entry(index).bytes();
        cache[slot(index)] = null;
    }

    private int slot(long index) {
        return (int) (index & (cache.length - 1));
    }
}

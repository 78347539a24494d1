package io.raftkv.raft.core;

import io.raftkv.raft.core.GroupWrite.LogPosition;
import java.util.List;

/**
 * Describes the log of a group on disk without its entries, because a log may be much larger than the memory. Entries
 * are read when they are applied or sent.
 *
 * @param start the entries follow this position
 * @param runs cover all entries without gap or overlap, in order
 * @param configurations the entries that contain a configuration, in order
 * @param lastTimeMs not less than the log time of any entry; 0 if there is none
 * @param lastClusterTimeMs likewise for cluster time
 */
public record StoredLog(
        LogPosition start, List<Run> runs, List<Entry> configurations, long lastTimeMs, long lastClusterTimeMs) {
    /** An empty log. */
    public static final StoredLog EMPTY = new StoredLog(new LogPosition(0, 0), List.of(), List.of(), 0, 0);

    /** Copies the lists. */
    public StoredLog {
        runs = List.copyOf(runs);
        configurations = List.copyOf(configurations);
    }

    /**
     * Consecutive entries of one term.
     *
     * @param bytes approximate size of all their bodies
     */
    public record Run(long term, long firstIndex, long lastIndex, long bytes) {}

    /** Returns the index of the last entry, or of the start if there is no entry. */
    public long lastIndex() {
        return runs.isEmpty() ? start.index() : runs.get(runs.size() - 1).lastIndex();
    }

    /** Returns whether the log contains the entry with this index and term, or follows it. */
    public boolean contains(long index, long term) {
        return start.equals(new LogPosition(index, term))
                || runs.stream()
                        .anyMatch(run -> run.term() == term && run.firstIndex() <= index && index <= run.lastIndex());
    }

    public boolean isEmpty() {
        return runs.isEmpty();
    }
}

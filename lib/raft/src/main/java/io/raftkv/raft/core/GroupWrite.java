package io.raftkv.raft.core;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A write of one group to the shared log. It becomes durable completely or not at all.
 *
 * @param hardState null if unchanged
 * @param logStart null if unchanged; else a durable snapshot covers all entries up to and including this one, and they
 *     may be removed. If the log does not contain exactly this entry, the write replaces the whole log
 * @param entries consecutive; they replace all entries of the log from the index of the first one on
 */
public record GroupWrite(
        long groupId,
        @Nullable HardState hardState,
        @Nullable LogPosition logStart,
        List<Entry> entries) {
    public GroupWrite {
        entries = List.copyOf(entries);
        for (int i = 1; i < entries.size(); i++) {
            if (entries.get(i).index() != entries.get(i - 1).index() + 1) {
                throw new IllegalArgumentException("entries " + entries + " are not consecutive");
            }
        }
    }

    /** An entry named by index and term; (0, 0) is the place before the first entry. */
    public record LogPosition(long index, long term) {}
}

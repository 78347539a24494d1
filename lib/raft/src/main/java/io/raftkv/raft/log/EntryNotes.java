package io.raftkv.raft.log;

import io.raftkv.raft.core.Entry;
import java.io.IOException;
import java.util.List;
import java.util.TreeMap;

/** Collects the facts from the entries of one group that a replica needs before it reads them. Threads: one. */
final class EntryNotes {
    private static final long READ_BYTES = 1 << 20;

    /** The entries that contain a configuration, by index. */
    final TreeMap<Long, Entry> configurations = new TreeMap<>();

    private long lastTimeMs;
    private long lastClusterTimeMs;

    /** Reads all entries of a group, which must be durable. */
    static EntryNotes read(GroupIndex group) throws IOException {
        EntryNotes notes = new EntryNotes();
        long last = group.lastIndex();
        for (long next = group.start().index() + 1; next <= last; ) {
            List<Entry> entries = LogReader.read(group, next, last, READ_BYTES, length -> true);
            if (entries.isEmpty()) {
                throw new IllegalStateException("entry " + next + " of group " + group.groupId() + " is not durable");
            }
            entries.forEach(notes::add);
            next += entries.size();
        }
        return notes;
    }

    void add(Entry entry) {
        lastTimeMs = Math.max(lastTimeMs, entry.timeMs());
        lastClusterTimeMs = Math.max(lastClusterTimeMs, entry.clusterTimeMs());
        if (entry.type() == Entry.Type.CONFIGURATION) {
            configurations.put(entry.index(), EntryRun.copyOf(entry));
        }
    }

    /** Returns the state with which the replica of {@code group} starts. */
    RecoveredGroup describe(GroupIndex group) {
        return new RecoveredGroup(
                group.groupId(),
                group.incarnation(),
                group.genesis(),
                group.hardState(),
                group.stored(configurations.values(), lastTimeMs, lastClusterTimeMs));
    }
}

package io.raftkv.raft.core;

import io.raftkv.raft.Configuration;
import io.raftkv.raft.ReplicaId;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Stores the configurations of a log. The newest one is in force from the moment it is appended (Raft §4.1). If its
 * entry is truncated, the previous one is in force again.
 *
 * <p>Threads: the group's loop.
 */
final class ConfigurationHistory {
    /** A configuration and the index of the entry that contains it. */
    record Indexed(long index, Configuration configuration) {}

    /** Newest last; never empty. */
    private final Deque<Indexed> history = new ArrayDeque<>();

    ConfigurationHistory(long index, Configuration configuration) {
        history.add(new Indexed(index, configuration));
    }

    Configuration current() {
        return history.getLast().configuration();
    }

    /** Returns the index of the entry that contains the current configuration, 0 for the first one. */
    long currentIndex() {
        return history.getLast().index();
    }

    /** Adds the configuration of an entry, if it has one. Returns whether it did. */
    boolean appended(Entry entry) {
        if (entry.type() != Entry.Type.CONFIGURATION) {
            return false;
        }
        history.add(new Indexed(
                entry.index(), ConfigurationCodec.decode(entry.payload().asByteBuffer())));
        return true;
    }

    /** Removes the configurations of truncated entries. Returns whether an earlier configuration is in force again. */
    boolean truncatedFrom(long index) {
        boolean changed = false;
        while (history.size() > 1 && history.getLast().index() >= index) {
            history.removeLast();
            changed = true;
        }
        return changed;
    }

    /** Returns the replicas that were members in an earlier configuration of this log and are not members now. */
    SortedSet<ReplicaId> removedMembers() {
        SortedSet<ReplicaId> removed = new TreeSet<>();
        history.forEach(earlier -> removed.addAll(earlier.configuration().members()));
        removed.removeAll(current().members());
        return removed;
    }

    /** Returns the configuration in force at {@code index}. */
    Indexed at(long index) {
        Indexed found = history.getFirst();
        for (Indexed candidate : history) {
            if (candidate.index() <= index) {
                found = candidate;
            }
        }
        return found;
    }

    /** Removes the configurations that were replaced at or before {@code index}. */
    void compactTo(long index) {
        Indexed keep = at(index);
        while (!history.getFirst().equals(keep)) {
            history.removeFirst();
        }
    }

    void resetTo(SnapshotMeta meta) {
        history.clear();
        history.add(new Indexed(meta.configurationIndex(), meta.configuration()));
    }
}

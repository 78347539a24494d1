package io.raftkv.raft.core;

import io.raftkv.raft.Configuration;

/**
 * Describes a snapshot (Raft §5.1).
 *
 * @param index the last entry that the snapshot covers
 * @param term the term of that entry
 * @param configuration the configuration in force at that entry, never a later one
 * @param configurationIndex the index of the entry that contains that configuration, 0 for the first one
 * @param timeMs log time at that entry
 * @param clusterTimeMs cluster time at that entry
 */
public record SnapshotMeta(
        long index, long term, Configuration configuration, long configurationIndex, long timeMs, long clusterTimeMs) {
    /** The state before the first entry of a group. */
    public static SnapshotMeta beginning(Configuration configuration) {
        return new SnapshotMeta(0, 0, configuration, 0, 0, 0);
    }
}

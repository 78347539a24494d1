package io.raftkv.kvserver.cluster;

import io.raftkv.kvserver.resources.ServerMemory;
import io.raftkv.kvserver.shard.ShardGroup;

/**
 * Reports the replicas of a server to its {@link ServerMemory}.
 *
 * <p>Threads: any; no state.
 */
public final class ReplicaMemory {
    /** Free slots above 1/8 of the memory count as used. */
    private static final int FREE_PART = 8;

    private ReplicaMemory() {}

    /** Counts the data of all replicas in the table from now on. */
    public static void count(ShardTable table, ServerMemory memory) {
        memory.count(() -> table.sum(ShardGroup::heapBytes));
        // New values will use the free slots, so these count only above a part of the memory.
        memory.countPassing(
                () -> Math.max(0, table.sum(group -> group.engine().freeBytes()) - memory.maxBytes() / FREE_PART));
    }
}

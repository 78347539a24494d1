package io.raftkv.kvserver.shard;

import org.jspecify.annotations.Nullable;

/** Finds the replicas of this server. Threads: any. */
public interface ShardFinder extends ShardDirectory {
    /** Returns this server's replica of the shard with a hash slot, or null. */
    @Nullable
    ShardGroup groupOf(int hashSlot);
}

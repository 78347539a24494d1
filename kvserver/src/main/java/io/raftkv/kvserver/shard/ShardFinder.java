package io.raftkv.kvserver.shard;

import org.jspecify.annotations.Nullable;

/** Finds the replicas of this server. Threads: any. */
public interface ShardFinder extends ShardDirectory {

    /** Returns this server's replica of a shard, or null. A client may have sent the number, so it can have any value. */
    @Nullable
    ShardGroup group(long shard);

    /** Returns this server's replica of the shard with a hash slot, or null. */
    default @Nullable ShardGroup groupOf(int hashSlot) {
        return group(owners().shardOf(hashSlot));
    }
}

package io.raftkv.kvserver.shard.state;

/** The ids of the Raft groups of shards: the generation in the upper 32 bits, the shard below. */
public final class ShardIds {
    private ShardIds() {}

    public static long groupId(long generation, int shard) {
        return generation << 32 | shard;
    }

    public static int shardOf(long groupId) {
        return (int) groupId;
    }

    public static long generationOf(long groupId) {
        return groupId >>> 32;
    }
}

package io.raftkv.protocol;

import io.raftkv.config.Internal;

/**
 * The size of a shard, from which other servers estimate what a replica would take there.
 *
 * <p>Threads: immutable.
 *
 * @param bytes logical bytes, equal on all replicas
 * @param heapBytes the heap that the live data take at the leader; 0 if its data are on disk
 * @param evictableBytes the part of {@code bytes} that a policy allows to remove
 */
@Internal
public record ShardSize(long bytes, long heapBytes, long evictableBytes) {
    /** @throws IllegalArgumentException if a size is negative, or a part is larger than the whole */
    public ShardSize {
        if (heapBytes < 0 || evictableBytes < 0 || evictableBytes > bytes) {
            throw new IllegalArgumentException("no shard has " + bytes + " bytes, " + heapBytes + " in the heap and "
                    + evictableBytes + " to evict");
        }
    }

    /**
     * Returns the space of a replica on a server: disk if its shards are on disk, otherwise heap.
     *
     * @param overhead the bytes that a logical byte takes on that server. These data may compress less than those
     */
    public long spaceOn(boolean isOnDisk, double overhead) {
        return !isOnDisk && heapBytes > 0 ? heapBytes : Math.round(bytes * Math.max(1, overhead));
    }

    /** Returns the part of a replica's space that may not be evicted. */
    public long keptOf(long space) {
        return evictableBytes == 0 ? space : Math.round((double) space * (bytes - evictableBytes) / bytes);
    }
}

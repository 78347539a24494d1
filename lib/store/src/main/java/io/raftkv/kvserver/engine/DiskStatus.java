package io.raftkv.kvserver.engine;

/**
 * How the disk serves the shards that a server keeps on it. All numbers are 0 if there are none.
 *
 * <p>Threads: immutable.
 *
 * @param shards the number of shards on disk
 * @param dataBytes what their data take on disk
 * @param compactionBytes how much of it the database still has to sort or clean up
 * @param cacheBytes what cached pages take in the heap
 * @param hits how often a page was in the cache
 * @param misses how often a page was read from disk
 * @param waits how often a write waited until the disk had stored earlier ones
 * @param waitedNanos the sum of these times over all shards
 */
public record DiskStatus(
        int shards,
        long dataBytes,
        long compactionBytes,
        long cacheBytes,
        long hits,
        long misses,
        long waits,
        long waitedNanos) {
    public static final DiskStatus NONE = new DiskStatus(0, 0, 0, 0, 0, 0, 0, 0);
}

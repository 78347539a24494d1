package io.raftkv.config;

import java.util.Locale;

/**
 * Where a server keeps the data of its shards. The replicas of a shard may differ.
 *
 * <p>Threads: immutable.
 */
public enum StorageEngine {
    /** In the heap. The fastest choice, for data that fits into memory. */
    MEMORY,
    /** On disk, in RocksDB. Frequently used data is also in memory. */
    ROCKSDB;

    /** Returns the name in files. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}

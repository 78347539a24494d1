package io.raftkv.system.harness;

import io.raftkv.config.StorageEngine;
import java.util.Locale;

/**
 * Chooses the engine of each server in a test. Every second server keeps its shards on disk. With {@code -Draftkv.engine=rocksdb} all servers
 * do, and with {@code memory} none.
 */
public final class TestEngine {
    private static final String ALL = System.getProperty("raftkv.engine", "");

    private TestEngine() {}

    /** @param server 0, 1, 2 … */
    public static StorageEngine of(int server) {
        if (ALL.isEmpty()) {
            return server % 2 == 0 ? StorageEngine.MEMORY : StorageEngine.ROCKSDB;
        }
        return StorageEngine.valueOf(ALL.toUpperCase(Locale.ROOT));
    }
}

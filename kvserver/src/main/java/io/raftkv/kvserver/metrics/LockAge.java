package io.raftkv.kvserver.metrics;

import io.raftkv.kvserver.apply.OpenTransactions;

/** Measures how long transactions across shards have kept their locks. Threads: any; no state. */
public final class LockAge {
    private LockAge() {}

    /** Returns the age of the oldest lock, or 0 without any. Uses the clock of this server, because only the loop of a shard has its cluster time. */
    public static long ofOldestMs(OpenTransactions.Counts open) {
        return Math.max(0, System.currentTimeMillis() - open.oldestMs());
    }
}

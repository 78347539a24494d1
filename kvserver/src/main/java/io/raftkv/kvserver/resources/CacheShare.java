package io.raftkv.kvserver.resources;

import io.raftkv.kvserver.apply.Evictions.Scale;

/** What one shard holds of the cache of its server. Threads: any. */
public interface CacheShare {
    /** Returns the logical bytes of all keys. */
    long storedBytes();

    /** Returns about as much of that as the policies allow to remove. */
    long evictableBytes();

    /** Returns the memory that will be free without eviction: deleted values, and old pages for snapshots. */
    long passingBytes();

    /** Returns about how much memory deleted values still have. */
    default long deletedBytes() {
        return 0;
    }

    /** Returns the memory that a logical byte takes. */
    double heapPerByte();

    /** Returns whether it has keys that a policy with this scale may remove. */
    boolean hasCandidates(Scale scale);

    /** Returns whether its last entry removed nothing: other shards had worse keys, or all its victims were written meanwhile. */
    boolean isSpared();

    /** Some database has a policy from now on, so the uses of keys matter. */
    void policyBegins();

    /** Its keys are the worst now. If this server leads it, it evicts soon. */
    void giveWay();
}

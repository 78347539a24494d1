package io.raftkv.system.pressure;

import java.util.List;
import java.util.SplittableRandom;

/**
 * The settings of a cluster.
 *
 * @param heapMb of each server but the last one of group 1
 * @param lastHeapMb of the last server of group 1; at most {@code heapMb}
 * @param policy of all keys outside {@link Place#PROTECTED}
 * @param databases {@code together} or {@code spread}
 * @param processors that each server sees; with 2 it has one event loop
 * @param javaOptions of the servers, besides the heap and the processors
 * @param areNodes whether the servers of group 1 are processes of {@code raftkv node}, which are also the coordinator
 */
record Setup(
        int heapMb,
        int lastHeapMb,
        String engine,
        String policy,
        int shards,
        String databases,
        int processors,
        String javaOptions,
        boolean areNodes) {
    /** So many consecutive seeds share one cluster, because its start and its fill take longer than a seed. */
    private static final int SEEDS = 10;

    /** Small heaps are filled sooner. The length has no factor in common with the other periods of {@link #of}. */
    private static final List<Integer> HEAPS_MB = List.of(128, 160, 128, 256, 128, 192, 512);

    /** What the smallest heap of a node has beyond that of a server. */
    private static final int COORDINATOR_MB = 16;

    private static final List<String> POLICIES = List.of("allkeys-lru", "allkeys-lfu", "allkeys-random");

    static Setup of(int seed) {
        int number = seed / SEEDS;
        SplittableRandom random = new SplittableRandom(number);
        int heapMb = HEAPS_MB.get(number % HEAPS_MB.size());
        return new Setup(
                heapMb,
                number % 3 == 0 ? 128 : heapMb,
                number % 5 == 2 ? "rocksdb" : "memory",
                number % 2 == 0 ? POLICIES.get(random.nextInt(POLICIES.size())) : "noeviction",
                2 << random.nextInt(3),
                random.nextBoolean() ? "together" : "spread",
                number % 4 < 2 ? 2 : 8,
                "",
                false);
    }

    /** Returns a cache in memory, with the smallest heap that is supported. */
    static Setup smallCache(String javaOptions) {
        return new Setup(128, 128, "memory", "allkeys-lru", 4, "together", 2, javaOptions, false);
    }

    Setup withNodes() {
        return new Setup(
                heapMb + COORDINATOR_MB,
                lastHeapMb + COORDINATOR_MB,
                engine,
                policy,
                shards,
                databases,
                processors,
                javaOptions,
                true);
    }

    boolean isCache() {
        return !policy.equals("noeviction");
    }

    boolean isOnDisk() {
        return engine.equals("rocksdb");
    }

    long heapBytes() {
        return (long) heapMb << 20;
    }

    /** Returns the size at which the engine rocksdb counts as full: its pages no longer fit their cache. */
    int diskMb() {
        return heapMb / 2;
    }

    @Override
    public String toString() {
        return "%d/%d/%d MB, %s, %s, %d shards, databases %s, %d processors%s"
                .formatted(
                        heapMb,
                        heapMb,
                        lastHeapMb,
                        engine,
                        policy,
                        shards,
                        databases,
                        processors,
                        areNodes ? ", nodes" : "");
    }
}

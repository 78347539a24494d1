package io.raftkv.kvserver.feed;

import io.raftkv.protocol.FeedSettings;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Divides the memory for feeds of the default size among the shards of a server. Shards with few of the selected keys and few records keep
 * half of an even share. The others divide the rest.
 *
 * @param bytes for all feeds together
 * @param maxBytes for one of them
 * @param shards not empty
 */
record FeedBudget(long bytes, long maxBytes, List<Use> shards) {

    /** A key counts as much as a small record of it. */
    private static final int KEY_BYTES = 100;

    /** A shard with less than this part of the largest load is quiet. */
    private static final int QUIET_PART = 16;

    /**
     * The feed of one shard.
     *
     * @param keys in the selected databases
     * @param limit its present one
     */
    record Use(int shard, long keys, long recordBytes, long limit) {

        private long load() {
            return recordBytes + keys * KEY_BYTES;
        }

        /** Records above a lowered limit stay for a moment. */
        private long taken() {
            return Math.max(limit, recordBytes - FeedSettings.MIN_BYTES);
        }
    }

    /** Returns the limits that should change now, by shard. A limit rises only when the other shards have made room. */
    Map<Integer, Long> changes() {
        long least = rounded(bytes / shards.size() / 2);
        long largestLoad = shards.stream().mapToLong(Use::load).max().orElseThrow();
        long busy =
                shards.stream().filter(use -> isBusy(use, least, largestLoad)).count();
        long share = rounded((bytes - (shards.size() - busy) * least) / busy);
        long free = bytes - shards.stream().mapToLong(Use::taken).sum();
        Map<Integer, Long> changes = new TreeMap<>();
        for (Use use : shards) {
            long wanted = isBusy(use, least, largestLoad) ? share : least;
            long growth = Math.max(0, wanted - use.taken());
            if (wanted < use.limit || (wanted > use.limit && growth <= free)) {
                changes.put(use.shard, wanted);
                free -= growth;
            }
        }
        return changes;
    }

    private static boolean isBusy(Use use, long least, long largestLoad) {
        return use.load() >= largestLoad / QUIET_PART || use.recordBytes >= least / 2;
    }

    private long rounded(long size) {
        return Math.min(maxBytes, Math.max(1, size / FeedSettings.MIN_BYTES) * FeedSettings.MIN_BYTES);
    }
}

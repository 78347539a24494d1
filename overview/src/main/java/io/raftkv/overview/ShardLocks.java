package io.raftkv.overview;

import io.raftkv.resp.Fields;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The transactions across shards that have not ended in one replica.
 *
 * <p>Threads: immutable.
 *
 * @param transactions those that have locks here
 * @param keys a locked hash slot counts as one key
 * @param oldestMs the age of the oldest lock; 0 without any
 * @param requests those that wait for the locks
 * @param commits the transactions that this shard has committed, and that other shards may still have to execute
 */
public record ShardLocks(long transactions, long keys, long oldestMs, long requests, long commits) {
    /** The locks of a failed server end after 2 s, or after the election that follows. */
    private static final long OLD_MS = 5_000;

    /** Reads a row of {@code RKV.STATUS}. Earlier releases send none of these fields. */
    static ShardLocks of(Fields row) {
        return new ShardLocks(
                count(row, "locks"),
                count(row, "locked-keys"),
                count(row, "oldest-lock-ms"),
                count(row, "locked-requests"),
                count(row, "open-commits"));
    }

    private static long count(Fields row, String name) {
        return row.get(name).isNull() ? 0 : row.number(name);
    }

    /** Returns whether a lock has lasted longer than the failure of one server explains. */
    public boolean areOld() {
        return oldestMs >= OLD_MS;
    }

    /** Returns the fields for a JSON document. */
    public Map<String, Object> toFields() {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("transactions", transactions);
        fields.put("keys", keys);
        fields.put("oldest-ms", oldestMs);
        fields.put("requests", requests);
        fields.put("commits", commits);
        return fields;
    }
}

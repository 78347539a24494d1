package io.raftkv.transfer;

import io.raftkv.config.DatabaseLayout;
import io.raftkv.rdb.RdbRecord;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Counts how the keys of a backup differ from those of a cluster. It only reads.
 *
 * <p>Threads: one.
 *
 * @param missing the keys that only the backup has, and that have not expired
 * @param examples names some of the different keys
 */
public record Preview(long missing, long different, long equal, List<String> examples) {
    /** The number for the keys of cluster clients, unless a database shares them. */
    private static final int CLUSTER = DatabaseLayout.COUNT;

    private static final int SHOWN = 10;

    /**
     * Reads both sides once. A key that both sources have in a shared database counts once.
     *
     * @param databases null if no database has keys to compare
     * @param clusterKeys null if there are none to compare
     */
    public static Preview of(
            ClusterServers cluster, @Nullable Source databases, @Nullable Source clusterKeys, TransferListener listener)
            throws IOException {
        int shared = cluster.sharedDatabase();
        int place = shared == ClusterServers.NONE_SHARED ? CLUSTER : shared;
        Keyspace plain = new Keyspace(cluster, true, null);
        long nowMs = System.currentTimeMillis();
        Filter living = (database, value) -> value.deadlineMs() > nowMs;
        try (Comparison comparison = new Comparison();
                TransferProgress progress = new TransferProgress(listener, "comparing")) {
            Comparison.Side saved = comparison.source(plain);
            Comparison.Side present = comparison.cluster(RealDeadlines.SAME);
            if (databases != null) {
                databases.read(Source.PART_BYTES, living.before(saved), progress);
                plain.read(living.before(present), progress, number -> false);
            }
            if (clusterKeys != null) {
                clusterKeys.read(Source.PART_BYTES, living.before(into(place).before(saved)), progress);
            }
            if (saved.databases().contains(place)) {
                new Keyspace(cluster, false, null).read(into(place).before(present), progress);
            }
            // As if all keys belonged to caches: the missing ones are then counted apart from the different ones.
            Comparison.Result result = comparison.result(true, 0, kind -> true);
            return new Preview(
                    result.evicted(),
                    result.different(),
                    result.equal(),
                    result.first().stream().limit(SHOWN).map(Preview::describe).toList());
        }
    }

    private static Filter into(int place) {
        return new Filter() {
            @Override
            public boolean passes(int database, RdbRecord.Value value) {
                return true;
            }

            @Override
            public int databaseFor(int database) {
                return place;
            }
        };
    }

    private static String describe(Comparison.Difference key) {
        return key.database() == CLUSTER
                ? "key " + ServerLink.shown(key.key()) + " of cluster clients " + key.what()
                : key.toString();
    }
}

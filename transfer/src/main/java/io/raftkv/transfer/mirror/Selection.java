package io.raftkv.transfer.mirror;

import io.raftkv.config.DatabaseLayout;
import io.raftkv.config.DatabaseSet;
import io.raftkv.protocol.Change;
import io.raftkv.protocol.FeedSettings;
import io.raftkv.transfer.ClusterServers;
import io.raftkv.transfer.Keyspace;
import java.io.IOException;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The databases of the change feed that a mirror reads. They change when a database is shared.
 *
 * <p>Threads: immutable.
 *
 * @param shared the shared database if the mirror copies it; otherwise {@link ClusterServers#NONE_SHARED}
 * @param only see {@link Pairing#database}
 */
record Selection(
        DatabaseSet databases, int shared, @Nullable Integer only) {
    /** Throws if another cluster has taken the addresses of the source. Its copy would replace the last good data. */
    static Selection of(Pairing pairing) throws IOException {
        String id = pairing.cluster().id();
        if (id.isEmpty()) {
            throw new IOException("a server has not joined its cluster yet");
        } else if (!id.equals(pairing.clusterId())) {
            throw new IllegalStateException("the source is no longer the cluster " + pairing.clusterId() + " but " + id
                    + ", so the mirror ends; " + pairing.name() + " keeps its data");
        }
        Keyspace source = pairing.source();
        int shared = pairing.cluster().sharedDatabase();
        DatabaseSet databases = source.isPlain() ? DatabaseSet.NONE : DatabaseSet.NONE.with(Change.CLUSTER);
        for (int number = 0; number < DatabaseLayout.COUNT && source.isPlain(); number++) {
            if (source.databaseFor(number) == number) {
                databases = databases.with(number == shared ? Change.CLUSTER : number);
            }
        }
        boolean hasShared = source.isPlain() && databases.contains(Change.CLUSTER);
        return new Selection(databases, hasShared ? shared : ClusterServers.NONE_SHARED, pairing.database());
    }

    /** Returns the database of the target for a database of the feed. */
    int databaseFor(int ofFeed) {
        return only != null ? only : ofFeed == Change.CLUSTER ? shared : ofFeed;
    }

    /** Returns the database of the feed for a database of the target. */
    int inFeed(int ofTarget) {
        return IntStream.range(Change.CLUSTER, DatabaseLayout.COUNT)
                .filter(number -> databases.contains(number) && databaseFor(number) == ofTarget)
                .findFirst()
                .orElseThrow();
    }

    /** Throws unless a feed has all changes of these databases. */
    void requireIn(@Nullable FeedSettings feed) {
        if (feed == null) {
            throw new IllegalStateException("the change feed is off; start it with: raftkv ctl feed on");
        } else if (!feed.prefixes().isEmpty()
                || !feed.databases().intersection(databases).equals(databases)) {
            throw new IllegalStateException("the mirror needs all keys of the databases " + databases
                    + " in the change feed; record all keys with: raftkv ctl feed on --all --restart");
        }
    }
}

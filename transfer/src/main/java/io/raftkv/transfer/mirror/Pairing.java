package io.raftkv.transfer.mirror;

import io.raftkv.config.DatabaseLayout;
import io.raftkv.config.DatabaseSet;
import io.raftkv.protocol.Bookmark;
import io.raftkv.protocol.Change;
import io.raftkv.transfer.ClusterServers;
import io.raftkv.transfer.Keyspace;
import io.raftkv.transfer.ServerLink;
import io.raftkv.transfer.TransferListener;
import io.raftkv.transfer.redis.RedisSource;
import io.raftkv.transfer.text.FailureText;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Both sides of a mirror, as far as they stay the same while it runs.
 *
 * <p>Threads: one.
 *
 * @param seeds the given server, and the other primaries of its cluster
 * @param database the only database of the target that belongs to the mirror; null if all do
 */
public record Pairing(
        Keyspace source,
        String clusterId,
        List<RedisSource> seeds,
        @Nullable Integer database) {
    /**
     * @param named the database in the URL, or null
     * @throws IllegalArgumentException if the target cannot take these keys
     */
    public static Pairing of(Keyspace source, RedisSource server, @Nullable Integer named) throws IOException {
        if (source.hasDatabases() && named != null && named != 0) {
            throw new IllegalArgumentException(
                    "--plain copies all databases, and --to names one; use --database N, or leave out /" + named);
        }
        String clusterId = source.cluster().id();
        RedisSource.Nodes nodes = server.nodes(source.cluster().loops());
        if (nodes.belongTo(source.cluster())) {
            throw new IllegalArgumentException(nodes.name() + " belongs to this cluster; --to needs another one");
        } else if (nodes.isCluster() && source.hasDatabases()) {
            throw new IllegalArgumentException(nodes.name()
                    + " is a cluster, which has one database; use --database N, or the plain port of a RaftKV");
        }
        int only = named != null ? named : nodes.isCluster() ? 0 : source.databaseFor(0);
        List<RedisSource> seeds = Stream.concat(Stream.of(server), nodes.all().stream())
                .distinct()
                .toList();
        return new Pairing(source, clusterId, seeds, source.hasDatabases() ? null : only);
    }

    ClusterServers cluster() {
        return source.cluster();
    }

    /** Returns the name of the target for messages. */
    public String name() {
        return site().name();
    }

    Site site() {
        return new Site(seeds, database, clusterId, cluster().loops());
    }

    /** Returns the database of the target for a database that {@link Keyspace#read} names. */
    int databaseFor(int ofSource) {
        return database == null ? ofSource : database;
    }

    /** Returns the name under which the servers report the lag. */
    String bookmark() {
        return Bookmark.MIRROR + name();
    }

    /** Ends the reports of the lag. A failure is only printed, because the switch has happened. */
    void deleteBookmark(TransferListener listener) {
        try {
            cluster().ask(server -> server.call("RKV.BOOKMARK", "DEL", "0", bookmark()));
        } catch (IOException e) {
            listener.message("the cluster may still report the lag of this mirror (" + FailureText.of(e)
                    + "); end that with: raftkv ctl feed forget " + bookmark());
        }
    }

    /** Warns of databases with keys that the mirror leaves out. The user may have forgotten {@code --plain}. */
    void warnOfOmissions(Selection selection, TransferListener listener) throws IOException {
        try {
            DatabaseSet omitted = omissions(selection);
            if (!omitted.isEmpty()) {
                listener.message("warning: this mirror leaves out the keys of the databases " + omitted
                        + "; see --plain and --database");
            }
        } catch (ServerLink.ErrorReply e) {
            listener.message("warning: could not count the keys that this mirror leaves out: " + FailureText.of(e));
        }
    }

    /** Returns the databases with keys that the mirror leaves out. */
    DatabaseSet omissions(Selection selection) throws IOException {
        int shared = cluster().sharedDatabase();
        return cluster().ask(server -> {
            DatabaseSet found = DatabaseSet.NONE;
            for (int number = 0; number < DatabaseLayout.COUNT; number++) {
                if (number != shared
                        && !selection.databases().contains(number)
                        && hasKeys(server, "RKV.PLAIN", Integer.toString(number), "DBSIZE")) {
                    found = found.with(number);
                }
            }
            server.call("RKV.ACROSS");
            return !selection.databases().contains(Change.CLUSTER) && hasKeys(server, "DBSIZE")
                    ? found.with(Change.CLUSTER)
                    : found;
        });
    }

    private static boolean hasKeys(ServerLink server, String... count) throws IOException {
        return server.call(count).asLong() > 0;
    }
}

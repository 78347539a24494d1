package io.raftkv.transfer;

import io.raftkv.config.DatabaseLayout;
import io.raftkv.config.DatabasePolicies;
import io.raftkv.config.DatabaseSet;
import io.raftkv.config.EvictionPolicy;
import io.raftkv.config.EvictionSettings;
import io.raftkv.protocol.SlotSets;
import java.io.IOException;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The keys of a cluster that a command reads or writes: those of cluster clients, all databases of the plain port, or one of them. A shared database has
 * the keys of cluster clients.
 *
 * <p>Threads: one.
 *
 * @param database the only database of the plain port, or null
 */
public record Keyspace(
        ClusterServers cluster, boolean isPlain, @Nullable Integer database) {
    /** Returns whether the databases of a source keep their numbers. Otherwise the source may use only one. */
    public boolean hasDatabases() {
        return isPlain && database == null;
    }

    /** Returns the database for the keys of a database of the source. */
    public int databaseFor(int ofSource) {
        return database != null ? database : isPlain ? ofSource : 0;
    }

    /** Like {@link #databaseFor}, with the numbers of {@link DatabasePolicies}. */
    int inPolicies(int ofSource) {
        return isPlain ? databaseFor(ofSource) : DatabasePolicies.CLUSTER;
    }

    /** Throws if a source has more databases. */
    public void requireRoomFor(Source source, Set<Integer> databases) {
        if (!hasDatabases() && databases.size() > 1) {
            throw new IllegalArgumentException(source.name() + " has keys in the databases " + databases
                    + ", and the target is one database; use --plain");
        }
    }

    /** Returns whether some of these keys have an eviction policy. A user who may not read the settings gets false. */
    public boolean mayEvict() throws IOException {
        EvictionSettings settings = WriteOrder.policiesOf(cluster);
        return IntStream.range(0, DatabaseLayout.COUNT)
                .map(this::inPolicies)
                .anyMatch(number -> settings.policyOf(number) != EvictionPolicy.NOEVICTION);
    }

    /** Returns the way to write here. The caller closes it. */
    public Uploader uploader() throws IOException {
        return new Uploader(
                isPlain
                        ? new ServerDestination(cluster, cluster.plainEndpoints())
                        : new ClusterDestination(cluster.config()));
    }

    /** Reads all keys once, and the scripts. The keys of a hash slot or a database are from one moment. */
    public void read(Visitor visitor, TransferProgress progress) throws IOException {
        read(visitor, progress, number -> true);
    }

    /** @param isNeeded returns false for databases that may be left out */
    void read(Visitor visitor, TransferProgress progress, IntPredicate isNeeded) throws IOException {
        long[] bytes = {0};
        read(Source.PART_BYTES, visitor, isNeeded, (records, part) -> {
            bytes[0] += records.length;
            progress.show(part, bytes[0]);
        });
    }

    /** As {@link #read(Visitor, TransferProgress)}. The listener receives the progress of the whole. */
    public void read(Visitor visitor, ShardCopy.Listener listener) throws IOException {
        read(Source.PART_BYTES, visitor, listener);
    }

    /** As the method before, with another length of the parts of large values. */
    public void read(int partBytes, Visitor visitor, ShardCopy.Listener listener) throws IOException {
        read(partBytes, visitor, number -> true, listener);
    }

    private void read(int partBytes, Visitor visitor, IntPredicate isNeeded, ShardCopy.Listener listener)
            throws IOException {
        if (!isPlain && database == null) {
            readClusterKeys(partBytes, visitor, listener, step -> options(step.done() == 0));
            return;
        }
        // In this order, a database that is shared meanwhile is read once: before its switch, or after it.
        int shared = readDatabases(partBytes, visitor, listener);
        if (shared != ClusterServers.NONE_SHARED && databaseFor(shared) == shared && isNeeded.test(shared)) {
            readClusterKeys(partBytes, visitor, listener, step -> List.of("AS", Integer.toString(shared)));
        }
    }

    private void readClusterKeys(
            int partBytes, Visitor visitor, ShardCopy.Listener listener, Function<SlotWalk.Step, List<String>> options)
            throws IOException {
        SlotWalk.run(cluster, new BitSet(), step -> new ShardCopy(
                        cluster, step.shard(), ShardCopy.KEYS, step.slots(), options.apply(step))
                .read(partBytes, visitor, (records, part) -> listener.received(records, step.progress(part)))
                .slots());
    }

    /** Returns the database whose keys were not read because it is shared, or {@link ClusterServers#NONE_SHARED}. */
    private int readDatabases(int partBytes, Visitor visitor, ShardCopy.Listener listener) throws IOException {
        String databases = database != null ? database.toString() : ShardCopy.DATABASES;
        int founders = cluster.routing().map().founders();
        int shared = ClusterServers.NONE_SHARED;
        for (int shard = 0; shard < founders; shard++) {
            int done = shard;
            ShardCopy.Facts facts = new ShardCopy(cluster, shard, databases, null, options(shard == 0))
                    .read(partBytes, visitor, (records, part) -> listener.received(records, (done + part) / founders));
            shared = Math.max(shared, facts.shared());
        }
        return shared;
    }

    /** All shards have the same scripts, so only the first one is asked for them. */
    private static List<String> options(boolean isFirst) {
        return isFirst ? List.of("SCRIPTS") : List.of();
    }

    /** Reads only the functions and scripts. */
    public void readScripts(Visitor visitor) throws IOException {
        List<String> options = List.of("SCRIPTS", "WITHOUT", DatabaseSet.ALL.toString());
        if (isPlain) {
            new ShardCopy(cluster, 0, ShardCopy.DATABASES, null, options).read(visitor, (records, part) -> {});
        } else {
            BitSet others = SlotSets.all();
            others.clear(0);
            SlotWalk.run(
                    cluster, others, step -> new ShardCopy(cluster, step.shard(), ShardCopy.KEYS, step.slots(), options)
                            .read(visitor, (records, part) -> {})
                            .slots());
        }
    }

    /** Returns whether there is a key that has not expired. */
    public boolean hasKeys() throws IOException {
        try {
            read(
                    (number, value) -> {
                        throw new Found();
                    },
                    (records, part) -> {});
            return false;
        } catch (Found e) {
            return true;
        }
    }

    private static final class Found extends IOException {
        private static final long serialVersionUID = 1L;
    }

    /** Deletes all keys. */
    public void clear(Uploader uploader) throws IOException {
        if (isPlain) {
            uploader.call(databaseFor(0), database == null ? "FLUSHALL" : "FLUSHDB");
        } else {
            cluster.sendToAll("FLUSHALL"); // Each server clears the shards that it leads.
        }
        if (hasKeys()) {
            throw new IOException("some keys remain in " + name()
                    + " after they were deleted; stop the clients, and repeat the command");
        }
    }

    /** Returns the name for messages. */
    public String name() {
        return database != null
                ? "database " + database
                : isPlain ? "the databases of --plain" : "the keys of cluster clients";
    }
}

package io.raftkv.transfer;

import io.raftkv.config.DatabasePolicies;
import io.raftkv.config.EvictionPolicy;
import io.raftkv.config.EvictionSettings;
import io.raftkv.protocol.KeySlot;
import io.raftkv.protocol.SharedPolicy;
import java.io.IOException;
import java.util.List;

/**
 * A whole database of the plain port, as the source of a copy to the keys of the same cluster.
 *
 * <p>Threads: one.
 *
 * @param checkpoint passed before each part that is read
 */
public record PlainDatabase(ClusterServers cluster, int number, Checkpoint checkpoint) implements Source {
    @Override
    public String name() {
        return "database " + number;
    }

    @Override
    public void read(int partBytes, Visitor visitor, TransferProgress progress) throws IOException {
        ShardCopy.Listener listener = showing(progress);
        int founders = cluster.routing().map().founders();
        for (int shard = 0; shard < founders; shard++) { // One of them has the database.
            new ShardCopy(cluster, shard, Integer.toString(number), null, List.of("EXACT"))
                    .read(partBytes, visitor, listener);
        }
    }

    /** Returns the keys of cluster clients. */
    Keyspace target() {
        return new Keyspace(cluster, false, null);
    }

    /** Reads the keys of cluster clients. */
    void readTarget(Visitor visitor, TransferProgress progress) throws IOException {
        target().read(visitor, showing(progress));
    }

    private ShardCopy.Listener showing(TransferProgress progress) {
        long[] bytes = {0};
        return (records, part) -> {
            checkpoint.pass();
            bytes[0] += records.length;
            progress.show(part, bytes[0]);
        };
    }

    /**
     * Throws unless the cluster can store each key.
     *
     * @return the bytes of the keys and their values by hash slot, each key with {@code extraBytes} more
     */
    public long[] inspect(TransferListener listener, int extraBytes) throws IOException {
        long[] bytes = new long[KeySlot.SLOTS];
        Inspection inspection = new Inspection(
                Capacity.of(cluster),
                (database, value) -> bytes[KeySlot.of(value.key())] +=
                        value.payload().length + (value.isFirst() ? value.key().length + extraBytes : 0));
        inspection.read(this, Transfer.Change.NONE, listener);
        inspection.refuse(this);
        byte[] key = inspection.ownKey();
        if (key != null) {
            throw new IOException(name() + " has the key " + ServerLink.shown(key)
                    + ", which belongs to an import; complete the import, or delete the key");
        }
        return bytes;
    }

    /** Stores the functions and scripts in all shards. The plain port only ensures that the shards with databases have them. */
    public void spreadScripts(TransferListener listener) throws IOException {
        try (Transfer transfer = new Transfer(listener, new Scripts(cluster), target())) {
            transfer.check();
            transfer.writeScripts();
        }
    }

    /** Shard 0 has a database in each layout. */
    private record Scripts(ClusterServers cluster) implements Source {
        @Override
        public String name() {
            return "the scripts";
        }

        @Override
        public void read(int partBytes, Visitor visitor, TransferProgress progress) throws IOException {
            new ShardCopy(cluster, 0, "0", null, List.of("SCRIPTS", "WITHOUT", "0"))
                    .read(visitor, (records, part) -> {});
        }
    }

    /** Throws if a copy could be evicted after its comparison, although the database protects the key before and after it is shared. */
    public void requireProtectedCopies() throws IOException {
        SharedPolicy shared = new SharedPolicy(WriteOrder.policiesOf(cluster), number, false);
        if (shared.protectsByNumber()) {
            throw new IOException(name() + " has the policy " + shared.policy()
                    + ", but its copies could be evicted as keys of cluster clients. These get the same policy by sharing. Set it first: "
                    + shared.commandForBothNames());
        }
    }

    /** The eviction policies of the keys, and of their copies until the database is shared. */
    record Policies(EvictionPolicy before, EvictionPolicy after) {}

    Policies policies() throws IOException {
        EvictionSettings settings = WriteOrder.policiesOf(cluster);
        return new Policies(settings.policyOf(number), settings.policyOf(DatabasePolicies.CLUSTER));
    }
}

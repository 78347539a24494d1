package io.raftkv.kvserver.across;

import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.command.Queued;
import io.raftkv.protocol.KeySlot;
import io.raftkv.protocol.SlotOwners;
import io.raftkv.protocol.SlotRange;
import java.util.Collection;
import java.util.stream.IntStream;

/**
 * Where the hash slots are, or are going. A shard names the target of a batch before the batch has arrived there. Cluster clients must not be
 * sent there yet, so this is not the table of the server.
 *
 * <p>Threads: one event loop.
 */
final class Routes {
    private final ShardTable table;
    private SlotOwners ofTable;
    private SlotOwners owners;

    Routes(ShardTable table) {
        this.table = table;
        this.ofTable = table.owners();
        this.owners = ofTable;
    }

    @SuppressWarnings("ReferenceEquality") // Another object means other routes.
    SlotOwners owners() {
        SlotOwners now = table.owners();
        if (now != ofTable) {
            ofTable = now;
            owners = now.founders() == owners.founders() ? now.merge(owners) : now;
        }
        return owners;
    }

    /** Returns the number of shards, with those that only a refusal has named. */
    int shards() {
        int highest = owners().moved().stream().mapToInt(SlotRange::shard).max().orElse(0);
        return Math.max(table.shards(), highest + 1);
    }

    /** Returns the shards that execute the scripts of a database's port. An unused shard may have missed a SCRIPT FLUSH. */
    IntStream withScripts(int database) {
        int withDatabases = table.shardsWithDatabases();
        Collection<Integer> unused = table.state().map().layout().unused();
        return IntStream.range(0, database == 0 || table.sharedDatabase() != 0 ? shards() : withDatabases)
                .filter(shard -> shard < withDatabases
                        || !unused.contains(shard)
                        || !owners().slotsOf(shard).isEmpty());
    }

    /** Returns the shard that executes a command of one hash slot; -1 if any shard may. */
    int shardOf(Queued call) {
        if (table.storedIn(call.database()) != 0) {
            return table.shardOfDatabase(call.database());
        }
        int key = call.command().firstKey(call.args());
        return key < 0 ? -1 : owners().shardOf(KeySlot.of(call.args()[key]));
    }

    /** Notes the owner that a refusal has named, unless a newer one is known. */
    void learn(SlotRange owner) {
        if (owner.epoch() != 0 && !owners().hasReached(owner)) {
            owners = owners.with(owner);
        }
    }

    /** Drops all that refusals have named. After a manual recovery, a batch may never arrive. */
    void forget() {
        owners = ofTable;
    }
}

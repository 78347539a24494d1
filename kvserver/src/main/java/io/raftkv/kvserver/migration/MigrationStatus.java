package io.raftkv.kvserver.migration;

import io.raftkv.kvserver.apply.Ownership;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.protocol.Migration;

/**
 * Says how far a migration is, and what it waits for.
 *
 * <p>Threads: any; no state.
 */
public final class MigrationStatus {

    private MigrationStatus() {}

    /** Returns how many slots of a shard have yet to leave. */
    public static int slotsLeft(ShardTable table, ShardGroup source) {
        Migration migration = table.state().map().layout().migrationFrom(source.shard());
        Ownership own = source.ownership();
        return migration != null && own.closed() < migration.id()
                ? migration.slotsLeft(own.owners()).cardinality()
                : 0;
    }

    /** Returns what the migration from a shard waits for, as its leader sees it; empty if it goes on, or if there is none. */
    public static String waitsFor(ShardTable table, ShardGroup source) {
        Migration migration = table.state().map().layout().migrationFrom(source.shard());
        if (migration == null) {
            return "";
        } else if (source.ownership().closed() >= migration.id()) {
            return "the coordinator has yet to store the result";
        }
        return source.migrationNote();
    }
}

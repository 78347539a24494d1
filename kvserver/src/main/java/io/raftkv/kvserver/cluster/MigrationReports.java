package io.raftkv.kvserver.cluster;

import io.raftkv.callback.CoordinatorClient;
import io.raftkv.kvserver.apply.Ownership;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.protocol.Migration;
import org.jspecify.annotations.Nullable;

/**
 * Reports to the coordinator that a split or merge has ended, and which slots it has moved. The leader of the source does that, when its log
 * has closed the migration.
 *
 * <p>Threads: any; no state.
 */
final class MigrationReports {
    private MigrationReports() {}

    /** Returns the migration of the shard map that a replica has to report, or null. */
    static @Nullable Migration due(ShardTable table, ShardGroup source) {
        Migration migration = table.state().map().layout().migrationFrom(source.shard());
        boolean hasEnded = migration != null && source.ownership().closed() >= migration.id();
        return hasEnded && source.view().ready() ? migration : null;
    }

    /** Blocks. */
    static void send(ShardTable table, CoordinatorClient coordinator) {
        for (ShardGroup source : table.led()) {
            Migration migration = due(table, source);
            if (migration != null) {
                Ownership own = source.ownership();
                coordinator.migrated(
                        migration.id(),
                        own.served().isEmpty() && source.shard() >= table.shardsWithDatabases(),
                        own.owners().moved().stream()
                                .filter(range -> range.epoch() == migration.id())
                                .toList());
            }
        }
    }
}

package io.raftkv.kvserver.migration;

import io.raftkv.kvserver.apply.Ownership;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.resources.ServerMemory;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.protocol.Migration;
import io.raftkv.raft.pace.Pacer;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Wakes the leaders of this server that have a step of a migration to take. Source and target are in one group, so the leader of each has a
 * replica of the other, and reads the committed state there. Servers exchange nothing but the two logs, and any later leader continues.
 *
 * <p>Threads: any.
 */
public final class Migrator {
    /**
     * Limits for the slots that are unavailable together.
     *
     * @param batchBytes of a batch with several slots, and of a part
     * @param slotBytes of the largest slot that a split moves
     */
    public record Sizes(long batchBytes, int batchKeys, long slotBytes, int slotKeys) {
        public static final Sizes DEFAULT = new Sizes(2 << 20, 4_096, 64 << 20, 100_000);

        /** Returns the limits while there are clients, which wait for a whole batch. */
        Sizes besideClients() {
            return new Sizes(Math.max(1, batchBytes / 4), Math.max(1, batchKeys / 4), slotBytes, slotKeys);
        }
    }

    private record Steps(SlotSender sender, SlotReceiver receiver) {}

    private final ShardTable table;
    private final ServerMemory memory;
    private final Supplier<Pacer> pacer;
    private final Sizes sizes;
    private final Map<ShardGroup, Steps> steps = new ConcurrentHashMap<>();

    private Migrator(ShardTable table, ServerMemory memory, Supplier<Pacer> pacer, Sizes sizes) {
        this.table = table;
        this.memory = memory;
        this.pacer = pacer;
        this.sizes = sizes;
    }

    /** Follows the shard map and the replicas of a table from now on. */
    public static void start(ShardTable table, ServerMemory memory, Supplier<Pacer> pacer, Sizes sizes) {
        Migrator migrator = new Migrator(table, memory, pacer, sizes);
        table.onMapChange(() -> table.led().forEach(migrator::wake));
        table.onLeaderChange(migrator::changed);
        table.onSlotsChange(migrator::changed);
        table.onRemoval(migrator.steps::remove);
    }

    private void changed(ShardGroup group) {
        wake(group);
        Migration migration = table.state().map().layout().migrationOf(group.shard());
        if (migration != null) {
            wake(table.group(migration.source() == group.shard() ? migration.target() : migration.source()));
        }
        // A batch needs no map.
        Ownership.Batch batch = group.ownership().outgoing();
        if (batch != null) {
            wake(table.group(batch.slots().shard()));
        }
    }

    private void wake(@Nullable ShardGroup group) {
        if (group != null && group.view().ready() && table.group(group.shard()) == group) {
            Steps own = steps.computeIfAbsent(
                    group,
                    added -> new Steps(
                            new SlotSender(table, memory, pacer.get(), added, sizes),
                            new SlotReceiver(table, added, sizes)));
            own.sender.wake();
            own.receiver.wake();
        }
    }
}

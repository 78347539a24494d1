package io.raftkv.coordinator.plan;

import io.raftkv.coordinator.state.Inventory;
import io.raftkv.ledger.Ledger;
import io.raftkv.protocol.ServerLoad;
import io.raftkv.protocol.ShardSize;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Judges from the recent reports whether shards fit on servers. Only the end of all moves counts, and only data that may not be evicted. A
 * server without a report has room, and a shard without one is empty: its leader asks each target again before it sends the data.
 *
 * <p>Threads: immutable.
 *
 * @param servers by id
 * @param claimants by address, the server with an empty data folder that reports where another one is bound
 * @param shards by number
 */
public record Room(Map<Long, ServerLoad> servers, Map<String, ServerLoad> claimants, Map<Integer, ShardSize> shards) {
    /** Has no reports, so everything fits. */
    public static final Room UNKNOWN = new Room(Map.of(), Map.of(), Map.of());

    /** Returns what a server lacks that a change of the cluster sends further shards to; null if all fits. */
    public @Nullable String shortage(Inventory before, Inventory after) {
        for (Inventory.Server server : after.servers().values()) {
            Inventory.Server earlier = before.servers().get(server.address());
            Set<Integer> planned = earlier == null || earlier.id() != server.id()
                    ? Set.of()
                    : Set.copyOf(before.shardsOf(earlier.gid()));
            boolean getsMore = server.gid() != 0
                    && after.shardsOf(server.gid()).stream()
                            .anyMatch(shard -> !planned.contains(shard) && !holds(after, server, shard));
            String shortage = getsMore ? shortage(after, server, after.shardsOf(server.gid())) : null;
            if (shortage != null) {
                return shortage;
            }
        }
        return null;
    }

    /** Returns what a server lacks to hold these shards and no others, with the remedy; null if they fit. */
    @Nullable
    String shortage(Inventory cluster, Inventory.Server server, List<Integer> wanted) {
        ServerLoad load = server.id() == 0 ? claimants.get(server.address()) : servers.get(server.id());
        if (load == null) {
            return null;
        }
        long needed = 0;
        long free = load.capacityBytes();
        for (int shard : wanted) {
            ShardSize size = shards.get(shard);
            if (size == null) {
                continue;
            }
            if (holds(cluster, server, shard)) {
                free -= size.keptOf(
                        load.isOnDisk()
                                ? Math.round(size.bytes() * load.overhead())
                                : size.spaceOn(false, load.overhead()));
            } else {
                needed += size.keptOf(size.spaceOn(load.isOnDisk(), load.overhead()));
            }
        }
        return needed <= Math.max(0, free)
                ? null
                : server.address() + " would receive " + Ledger.text(needed) + " that may not be evicted, and has "
                        + Ledger.text(Math.max(0, free)) + " of " + (load.isOnDisk() ? "disk" : "memory")
                        + " for them; " + ServerLoad.remedy(load.isOnDisk());
    }

    private static boolean holds(Inventory cluster, Inventory.Server server, int shard) {
        return cluster.voters().getOrDefault(shard, Set.of()).contains(server.id());
    }
}

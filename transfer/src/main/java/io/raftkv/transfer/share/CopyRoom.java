package io.raftkv.transfer.share;

import io.raftkv.overview.MetricValues;
import io.raftkv.overview.ProcessStatus;
import io.raftkv.overview.ReplicaReader;
import io.raftkv.protocol.ShardMap;
import io.raftkv.transfer.text.Units;
import java.io.IOException;
import java.util.Map;
import java.util.TreeMap;

/**
 * Estimates whether the servers can hold the copies beside the database. If the estimate is too low, the run goes back at the first refused
 * key.
 *
 * <p>Threads: any; no state.
 */
final class CopyRoom {
    /** What a key takes beside its name and the value in the format of DUMP. */
    static final int KEY_BYTES = 16;
    /** Pages are not full. */
    private static final double OVERHEAD = 1.25;
    /** Caches evict from this part of {@code maxmemory} on, and requests need the rest. */
    private static final double USABLE = 0.9;

    private CopyRoom() {}

    /** Throws if a server lacks the room. Servers without a reply are left out. */
    static void require(long[] bytesBySlot, ShardMap map, ReplicaReader servers) throws IOException {
        Map<String, Long> needs = new TreeMap<>();
        for (int shard = 0; shard < map.shards(); shard++) {
            long bytes = map.owners().slotsOf(shard).stream()
                    .mapToLong(slot -> bytesBySlot[slot])
                    .sum();
            map.serversOf(shard).forEach(server -> needs.merge(server, (long) (bytes * OVERHEAD), Long::sum));
        }
        for (Map.Entry<String, Long> need : needs.entrySet()) {
            ProcessStatus server =
                    ProcessStatus.readServer(servers, need.getKey()).join();
            boolean isOnDisk = server.metrics().get("raftkv_disk_shards") > 0;
            double free = Math.max(0, freeBytes(server.metrics(), isOnDisk));
            if (server.hasMetrics() && need.getValue() > free) {
                throw new IOException("the keys exist twice until the copy is complete. Server " + need.getKey()
                        + " needs about " + Units.bytes(need.getValue()) + " for that, and has " + Units.bytes(free)
                        + "; " + (isOnDisk ? "free its disk" : "raise its -Xmx and maxmemory")
                        + ", or delete keys. An empty database needs no room");
            }
        }
    }

    private static double freeBytes(MetricValues metrics, boolean isOnDisk) {
        return isOnDisk
                ? metrics.get("raftkv_disk_free_bytes")
                : Math.min(
                        metrics.get("raftkv_memory_max_bytes") * USABLE - metrics.get("raftkv_memory_used_bytes"),
                        metrics.get("raftkv_memory_free_bytes"));
    }
}

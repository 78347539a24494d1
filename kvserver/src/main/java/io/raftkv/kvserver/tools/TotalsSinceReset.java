package io.raftkv.kvserver.tools;

import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.metrics.ServerActivity;
import io.raftkv.kvserver.shard.ShardGroup;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.function.ObjLongConsumer;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;

/**
 * The totals of INFO whose counters belong to other parts of the server. CONFIG RESETSTAT moves their zero, and the counters keep running for
 * rates and metrics.
 *
 * <p>Threads: any.
 */
final class TotalsSinceReset {
    private final Map<String, LongSupplier> counters = new LinkedHashMap<>();
    private volatile Map<String, Long> atReset = Map.of();

    TotalsSinceReset(ShardTable table, ServerActivity activity) {
        counters.put("total_connections_received", activity::receivedConnections);
        counters.put("total_net_input_bytes", () -> activity.connections().receivedBytes());
        counters.put("total_net_output_bytes", () -> activity.connections().sentBytes());
        counters.put("rejected_connections", () -> activity.connections().rejected());
        counters.put("expired_keys", sum(table, ShardGroup::expiredKeys));
        counters.put("expired_subkeys", sum(table, ShardGroup::expiredFields));
        counters.put("evicted_keys", sum(table, ShardGroup::evictedKeys));
    }

    private static LongSupplier sum(ShardTable table, ToLongFunction<ShardGroup> counter) {
        return () -> table.groups().stream().mapToLong(counter).sum();
    }

    void reset() {
        atReset = counters.entrySet().stream().collect(Collectors.toMap(Map.Entry::getKey, counter -> counter.getValue()
                .getAsLong()));
    }

    void forEach(ObjLongConsumer<String> visitor) {
        // A sum falls when a shard leaves this server.
        counters.forEach((name, counter) ->
                visitor.accept(name, Math.max(0, counter.getAsLong() - atReset.getOrDefault(name, 0L))));
    }
}

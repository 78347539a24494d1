package io.raftkv.overview;

import io.raftkv.resp.RespValue;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A key that takes many bytes, as RKV.BIGKEYS returns it.
 *
 * @param database of the plain port; null for a key of the cluster port
 * @param type such as {@code hash}
 * @param bytes of the key and its value, as MEMORY USAGE counts them
 * @param elements 1 for a string
 */
public record BigKey(RespValue key, @Nullable Integer database, String type, long bytes, long elements) {
    /** The hash slots of one request. So a server with many millions of keys replies in time. */
    public static final int SLOTS = 64;

    /** The largest key is the first. */
    public static final Comparator<BigKey> BY_SIZE =
            Comparator.comparingLong(BigKey::bytes).reversed();

    private static BigKey of(RespValue row, @Nullable Integer database) {
        List<RespValue> fields = row.asRow(4);
        return new BigKey(
                fields.get(0),
                database,
                fields.get(1).asText(),
                fields.get(2).asLong(),
                fields.get(3).asLong());
    }

    /**
     * Returns the largest keys of up to {@link #SLOTS} hash slots.
     *
     * @param database of the plain port, for which any server replies; null for the shards that the server leads
     */
    public static CompletableFuture<List<BigKey>> read(
            ReplicaReader servers, String server, @Nullable Integer database, int count, int firstSlot, int lastSlot) {
        List<String> command = List.of(
                "RKV.BIGKEYS", Integer.toString(count), Integer.toString(firstSlot), Integer.toString(lastSlot));
        return servers.ask(server, database == null ? command.toArray(String[]::new) : PlainKeys.on(database, command))
                .thenApply(reply -> reply.asList(row -> of(row, database)));
    }

    /** Returns the fields for a JSON document. */
    public Map<String, Object> toFields() {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("key", key.asText());
        if (database != null) {
            fields.put("database", database);
        }
        fields.put("type", type);
        fields.put("bytes", bytes);
        fields.put("elements", elements);
        return fields;
    }
}

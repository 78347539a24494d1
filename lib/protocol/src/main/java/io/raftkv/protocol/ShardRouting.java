package io.raftkv.protocol;

import io.raftkv.resp.Fields;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The servers and leaders of all shards, as one node replied to {@code ROUTING}.
 *
 * @param isStale whether the node had no coordinator leader to ask. Newer changes may then be missing.
 * @param map the shard map
 * @param slots by shard, the address that the shard's leader registered, or null. The list may be shorter than the
 *     number of shards. Slots are free text, so a slot need not contain an address.
 */
public record ShardRouting(boolean isStale, ShardMap map, List<@Nullable String> slots) {
    /** The service in whose slots the leaders of the shards register, unless the KV servers have another setting. */
    public static final String SERVICE = "kv";

    public ShardRouting {
        slots = Collections.unmodifiableList(new ArrayList<>(slots));
    }

    /** Reads the fields of a {@link ShardMap} with the fields {@code stale} (0 or 1) and {@code slots: [text or null, ...]}. */
    public static ShardRouting of(RespValue reply) {
        Fields fields = Fields.of(reply);
        return new ShardRouting(
                fields.number("stale") != 0, ShardMap.of(reply), fields.list("slots", RespValue::asNullableText));
    }

    /**
     * Returns the form that {@link #of} reads.
     *
     * @param slots a list of byte strings, which need not be UTF-8
     */
    public static RespValue reply(boolean isStale, ShardMap map, RespValue slots) {
        return map.addTo(new Fields().add("stale", isStale ? 1 : 0))
                .add("slots", slots)
                .toReply();
    }
}

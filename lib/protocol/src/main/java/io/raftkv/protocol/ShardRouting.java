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
 * @param level the {@link FeatureLevel} of the cluster from {@link Feature#SPLITS} on; 0 below
 */
public record ShardRouting(boolean isStale, ShardMap map, List<@Nullable String> slots, int level) {
    /** The service in whose slots the leaders of the shards register, unless the KV servers have another setting. */
    public static final String SERVICE = "kv";

    public ShardRouting {
        slots = Collections.unmodifiableList(new ArrayList<>(slots));
    }

    /** Creates a routing without a level. */
    public ShardRouting(boolean isStale, ShardMap map, List<@Nullable String> slots) {
        this(isStale, map, slots, 0);
    }

    /** Reads the fields of a {@link ShardMap} with the fields {@code stale} (0 or 1) and {@code slots: [text or null, ...]}. */
    public static ShardRouting of(RespValue reply) {
        Fields fields = Fields.of(reply);
        return new ShardRouting(
                fields.number("stale") != 0, ShardMap.of(reply), fields.list("slots", RespValue::asNullableText), (int)
                        fields.number("level"));
    }

    /**
     * Returns the form that {@link #of} reads. Its field {@code shards} has only the founding shards, because released clients compute the
     * shard of a key from their number.
     *
     * @param slots a list of byte strings, which need not be UTF-8
     */
    public static RespValue reply(boolean isStale, ShardMap map, RespValue slots, int level) {
        Fields fields = map.addTo(new Fields().add("stale", isStale ? 1 : 0), map.founders())
                .add("slots", slots);
        return (Feature.SPLITS.isIn(level) ? fields.add("level", level) : fields).toReply();
    }

    /** Returns the reply of a cluster whose slots cannot move. */
    public static RespValue reply(boolean isStale, ShardMap map, RespValue slots) {
        return reply(isStale, map, slots, FeatureLevel.FIRST);
    }
}

package io.raftkv.protocol;

import io.raftkv.resp.RespValue;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The servers that hold a shard, as the shard's leader last reported them to the coordinator. The group's own log decides; a placement
 * is for readers that cannot ask the group.
 *
 * @param shard {@code [0, shards)}
 * @param generation of the shard
 * @param index of the configuration in the group's log; a later configuration has a larger index
 * @param mapVersion of the shard map that requested this configuration
 * @param voters each voter's incarnation, by server id
 * @param retired by server id, the highest incarnation that ever left the group. Incarnations up to this one never return.
 */
public record Placement(
        int shard,
        long generation,
        long index,
        long mapVersion,
        SortedMap<Long, Long> voters,
        SortedMap<Long, Long> retired) {
    public Placement {
        voters = Collections.unmodifiableSortedMap(new TreeMap<>(voters));
        retired = Collections.unmodifiableSortedMap(new TreeMap<>(retired));
    }

    /** Returns whether this incarnation of a server's replica has left the group for good. */
    public boolean hasRetired(long server, long incarnation) {
        return incarnation <= retired.getOrDefault(server, 0L)
                && !Long.valueOf(incarnation).equals(voters.get(server));
    }

    /** Returns whether this placement is newer than {@code other}, a placement of the same shard. */
    public boolean isNewerThan(Placement other) {
        return generation != other.generation ? generation > other.generation : index > other.index;
    }

    /** Reads {@code [shard, generation, index, map version, [[server, incarnation], ...], [[server, incarnation], ...]]}. */
    public static Placement of(RespValue reply) {
        List<RespValue> row = reply.asRow(6);
        return new Placement(
                row.get(0).asInt(),
                row.get(1).asLong(),
                row.get(2).asLong(),
                row.get(3).asLong(),
                replicas(row.get(4)),
                replicas(row.get(5)));
    }

    private static SortedMap<Long, Long> replicas(RespValue reply) {
        SortedMap<Long, Long> replicas = new TreeMap<>();
        for (RespValue item : reply.asList()) {
            List<RespValue> replica = item.asRow(2);
            replicas.put(ServerId.of(replica.get(0)), replica.get(1).asLong());
        }
        return replicas;
    }

    /** Returns the form that {@link #of} reads. */
    public RespValue toReply() {
        return RespValue.array(
                RespValue.integer(shard),
                RespValue.integer(generation),
                RespValue.integer(index),
                RespValue.integer(mapVersion),
                replicas(voters),
                replicas(retired));
    }

    private static RespValue replicas(SortedMap<Long, Long> replicas) {
        return RespValue.array(replicas.entrySet().stream()
                .map(replica ->
                        RespValue.array(ServerId.toReply(replica.getKey()), RespValue.integer(replica.getValue())))
                .toList());
    }
}

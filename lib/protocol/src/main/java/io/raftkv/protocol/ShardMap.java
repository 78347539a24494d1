package io.raftkv.protocol;

import io.raftkv.config.HostPort;
import io.raftkv.resp.Fields;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The group that each shard belongs to, and the servers of each group.
 *
 * @param version grows by one with each change, from 0, and far more after a manual recovery of the coordinator
 * @param gids the group of each shard, by shard; 0 if the shard has none
 * @param groups each group's addresses, as the operator wrote them and in that order
 * @param layout the hash slots of the shards
 */
public record ShardMap(long version, List<Integer> gids, SortedMap<Integer, List<String>> groups, SlotLayout layout) {
    /**
     * Copies the lists.
     *
     * @throws IllegalArgumentException if a server is not an address
     */
    public ShardMap {
        gids = List.copyOf(gids);
        SortedMap<Integer, List<String>> copy = new TreeMap<>();
        groups.forEach((gid, servers) -> {
            servers.forEach(HostPort::parse);
            copy.put(gid, List.copyOf(servers));
        });
        groups = Collections.unmodifiableSortedMap(copy);
    }

    /** Creates the map of a cluster whose shards were never split or merged. */
    public ShardMap(long version, List<Integer> gids, SortedMap<Integer, List<String>> groups) {
        this(version, gids, groups, SlotLayout.founding(gids.size()));
    }

    /** Returns the shard of each hash slot. During a migration, the shards themselves know more. */
    public SlotOwners owners() {
        return layout.owners();
    }

    /** Returns the number of shards with which the cluster was created; 0 for a map without shards. */
    public int founders() {
        return Math.min(shards(), owners().founders());
    }

    /** Returns the number of shards, which never falls. */
    public int shards() {
        return gids.size();
    }

    /** Returns the shards of each group in their order, in a new map. */
    public SortedMap<Integer, List<Integer>> shardsByGroup() {
        SortedMap<Integer, List<Integer>> shards = new TreeMap<>();
        groups.keySet().forEach(gid -> shards.put(gid, new ArrayList<>()));
        for (int shard = 0; shard < shards(); shard++) {
            List<Integer> ofGroup = shards.get(gids.get(shard));
            if (ofGroup != null) {
                ofGroup.add(shard);
            }
        }
        return shards;
    }

    /**
     * Returns the addresses of the group that a shard belongs to; empty if the shard has no group.
     *
     * @throws IndexOutOfBoundsException if {@code shard} is not in {@code [0, shards)}
     */
    public List<String> serversOf(int shard) {
        return groups.getOrDefault(gids.get(shard), List.of());
    }

    /**
     * Returns the map as one line: version, group of each shard, groups; for example {@code {2 [1 1 1 1 1 2 2 2 2 2] map[1:[:8088 :8089
     * :8090] 2:[:9090 :9091 :9092]]}}.
     */
    public String format() {
        String shards = gids.stream().map(String::valueOf).collect(Collectors.joining(" ", "[", "]"));
        String map = groups.entrySet().stream()
                .map(group -> group.getKey() + ":[" + String.join(" ", group.getValue()) + "]")
                .collect(Collectors.joining(" ", "map[", "]"));
        return "{" + version + " " + shards + " " + map + "}";
    }

    /** Reads {@code {version, shards: [gid, ...], groups: {gid: [address, ...], ...}}}, and the fields {@code layout} and {@code added}. */
    public static ShardMap of(RespValue reply) {
        Fields fields = Fields.of(reply);
        SortedMap<Integer, List<String>> groups = new TreeMap<>();
        fields.get("groups")
                .asMap()
                .forEach((gid, servers) -> groups.put(Integer.valueOf(gid), servers.asList(RespValue::asText)));
        List<Integer> gids = new ArrayList<>(fields.list("shards", RespValue::asInt));
        if (!fields.get("added").isNull()) {
            gids.addAll(fields.list("added", RespValue::asInt));
        }
        RespValue layout = fields.get("layout");
        return new ShardMap(
                fields.number("version"),
                gids,
                groups,
                layout.isNull() ? SlotLayout.founding(gids.size()) : SlotLayout.of(layout));
    }

    /** Returns the form that {@link #of} reads. */
    public RespValue toReply() {
        return addTo(new Fields(), shards()).toReply();
    }

    /** @param shown the number of shards in the field {@code shards}. The others are in {@code added} */
    Fields addTo(Fields fields, int shown) {
        Fields byGid = new Fields();
        groups.forEach((gid, servers) -> byGid.add(Integer.toString(gid), servers, RespValue::bulk));
        fields.add("version", version)
                .add("shards", gids.subList(0, shown), gid -> RespValue.integer(gid))
                .add("groups", byGid.toReply());
        if (shown < shards()) {
            fields.add("added", gids.subList(shown, shards()), gid -> RespValue.integer(gid));
        }
        return layout.isFounding() ? fields : fields.add("layout", layout.toReply());
    }
}

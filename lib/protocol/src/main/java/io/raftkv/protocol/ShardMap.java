package io.raftkv.protocol;

import io.raftkv.config.HostPort;
import io.raftkv.resp.Fields;
import io.raftkv.resp.RespValue;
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
 */
public record ShardMap(long version, List<Integer> gids, SortedMap<Integer, List<String>> groups) {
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

    /** Returns the number of shards. */
    public int shards() {
        return gids.size();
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

    /** Reads {@code {version, shards: [gid, ...], groups: {gid: [address, ...], ...}}}. */
    public static ShardMap of(RespValue reply) {
        Fields fields = Fields.of(reply);
        SortedMap<Integer, List<String>> groups = new TreeMap<>();
        fields.get("groups")
                .asMap()
                .forEach((gid, servers) -> groups.put(Integer.valueOf(gid), servers.asList(RespValue::asText)));
        return new ShardMap(fields.number("version"), fields.list("shards", RespValue::asInt), groups);
    }

    /** Returns the form that {@link #of} reads. */
    public RespValue toReply() {
        return addTo(new Fields()).toReply();
    }

    Fields addTo(Fields fields) {
        Fields byGid = new Fields();
        groups.forEach((gid, servers) -> byGid.add(Integer.toString(gid), servers, RespValue::bulk));
        return fields.add("version", version)
                .add("shards", gids, gid -> RespValue.integer(gid))
                .add("groups", byGid.toReply());
    }
}

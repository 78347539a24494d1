package io.raftkv.protocol;

import io.raftkv.resp.Fields;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * The {@link FeatureLevel}s of a cluster and its processes. They differ during an upgrade.
 *
 * @param cluster the level of the cluster
 * @param coordinators the level of each coordinator node, by address
 * @param servers the level of each KV server, by address. Servers without shards and without a session are left out
 * @param changedMs cluster time at which a process last reported another level than before, in milliseconds; 0 if none has
 */
public record FeatureLevels(
        int cluster, SortedMap<String, Integer> coordinators, SortedMap<String, Integer> servers, long changedMs) {
    /** If no process has reported another level for this time, the upgrade is finished without an operator. */
    public static final long QUIET_MS = 24L * 3_600_000;

    public FeatureLevels {
        coordinators = Collections.unmodifiableSortedMap(new TreeMap<>(coordinators));
        servers = Collections.unmodifiableSortedMap(new TreeMap<>(servers));
    }

    /** Returns the highest level of a process. */
    public int newest() {
        return IntStream.concat(
                        coordinators.values().stream().mapToInt(Integer::intValue),
                        servers.values().stream().mapToInt(Integer::intValue))
                .reduce(cluster, Math::max);
    }

    /** Returns the addresses of the processes below the {@link #newest} level, coordinator nodes first. */
    public List<String> older() {
        int newest = newest();
        List<String> older = new ArrayList<>();
        for (Map<String, Integer> levels : List.of(coordinators, servers)) {
            levels.forEach((address, level) -> {
                if (level < newest) {
                    older.add(address);
                }
            });
        }
        return older;
    }

    /** Returns whether a process runs a newer release than the cluster allows for all. */
    public boolean isUnfinished() {
        return newest() > cluster;
    }

    /** Reads the reply to {@code UPGRADE}. */
    public static FeatureLevels of(RespValue reply) {
        Fields fields = Fields.of(reply);
        return new FeatureLevels(
                (int) fields.number("level"),
                byAddress(fields.get("coordinators")),
                byAddress(fields.get("servers")),
                fields.number("changed"));
    }

    private static SortedMap<String, Integer> byAddress(RespValue reply) {
        SortedMap<String, Integer> levels = new TreeMap<>();
        reply.asMap().forEach((address, level) -> levels.put(address, level.asInt()));
        return levels;
    }

    /** Returns the form that {@link #of} reads. */
    public RespValue toReply() {
        return new Fields()
                .add("level", cluster)
                .add("coordinators", toReply(coordinators))
                .add("servers", toReply(servers))
                .add("changed", changedMs)
                .toReply();
    }

    private static RespValue toReply(Map<String, Integer> levels) {
        Fields fields = new Fields();
        levels.forEach(fields::add);
        return fields.toReply();
    }
}

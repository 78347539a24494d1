package io.raftkv.coordinator.state;

import io.raftkv.protocol.ShardMap;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * The addresses that only earlier versions of the map name, and the shards that those gave to them.
 *
 * <p>Threads: immutable.
 */
final class FormerServers {
    private final Map<String, Map<Integer, Long>> versions = new TreeMap<>();

    /** @param history the maps by version */
    FormerServers(NavigableMap<Long, ShardMap> history) {
        Set<String> present = history.lastEntry().getValue().groups().values().stream()
                .flatMap(List::stream)
                .map(Names::normalAddress)
                .collect(Collectors.toCollection(TreeSet::new));
        Map<String, String> normal = new TreeMap<>(); // A thousand maps may repeat the same addresses.
        for (ShardMap map : history.values()) {
            map.shardsByGroup().forEach((gid, shards) -> map.groups().getOrDefault(gid, List.of()).stream()
                    .map(given -> normal.computeIfAbsent(given, Names::normalAddress))
                    .filter(address -> !present.contains(address))
                    .map(address -> versions.computeIfAbsent(address, first -> new TreeMap<>()))
                    .forEach(last -> shards.forEach(shard -> last.put(shard, map.version()))));
        }
    }

    Set<String> addresses() {
        return Collections.unmodifiableSet(versions.keySet());
    }

    /** Returns by shard the last version of the map that gave the shard to an address. */
    Map<Integer, Long> lastVersions(String address) {
        return Collections.unmodifiableMap(versions.getOrDefault(address, Map.of()));
    }
}

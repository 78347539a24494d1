package io.raftkv.kvserver.cluster;

import io.raftkv.config.HostPort;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.protocol.Migration;
import io.raftkv.protocol.ShardMap;
import io.raftkv.raft.Configuration;
import io.raftkv.raft.ReplicaId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Spreads the leaderships of shards evenly over the servers of their group. Each server computes the same result from the same
 * shard map.
 *
 * <p>The number of a shard selects its leader in the list of servers. Only where a server would lead more than its share, the shard
 * gets another leader. So few leaders change when shards come and go; each change interrupts a shard for a moment. With the
 * setting {@code leaders together}, the first server of a group that is up leads all its shards. Both shards of a split or merge prefer the same leader.
 *
 * <p>Threads: the control thread.
 */
public final class LeaderBalancer {
    private final ShardTable table;
    private final RoutingSettings routing;
    /** The preferred leader that each replica has received. */
    private final Map<ShardGroup, ReplicaId> sent = new HashMap<>();

    /** Preferred leaders by shard, as of the last round or the last new map. */
    private Map<Integer, HostPort> preferred = Map.of();

    private long preferredVersion = -1;

    LeaderBalancer(ShardTable table, RoutingSettings routing) {
        this.table = table;
        this.routing = routing;
    }

    /** Sets the preferred leader of each replica of this server. */
    void round() {
        ClusterState known = table.state();
        List<ShardGroup> groups = table.groups();
        sent.keySet().retainAll(groups);
        preferredVersion = -1; // With leaders together, the result also depends on which servers are up.
        groups.forEach(group -> prefer(known, group));
    }

    /** Sets the preferred leader of a replica that was just opened. So this leader wins the first election. */
    void opened(int shard) {
        ShardGroup group = table.group(shard);
        if (group != null) {
            prefer(table.state(), group);
        }
    }

    private void prefer(ClusterState known, ShardGroup group) {
        if (preferredVersion != known.map().version()) {
            preferredVersion = known.map().version();
            preferred = preferred(table, routing);
        }
        ReplicaId leader = replicaAt(known, group, preferred.get(group.shard()));
        if (leader != null && !leader.equals(sent.put(group, leader))) {
            group.group().preferLeader(leader);
        }
    }

    /** Returns the preferred leader of each shard. */
    public static Map<Integer, HostPort> preferred(ShardTable table, RoutingSettings routing) {
        ShardMap map = table.state().map();
        if (!routing.leadersTogether()) {
            return preferred(map);
        }
        Map<Integer, HostPort> byGroup = new TreeMap<>();
        map.groups().forEach((gid, servers) -> servers.stream()
                .map(HostPort::parse)
                .filter(table::isAlive)
                .findFirst()
                .ifPresent(first -> byGroup.put(gid, first)));
        return IntStream.range(0, map.shards())
                .boxed()
                .filter(shard -> byGroup.containsKey(map.gids().get(shard)))
                .collect(Collectors.toMap(
                        shard -> shard, shard -> byGroup.get(map.gids().get(shard))));
    }

    static Map<Integer, HostPort> preferred(ShardMap map) {
        Map<Integer, HostPort> preferred = new TreeMap<>();
        map.shardsByGroup().forEach((gid, shards) -> {
            List<HostPort> servers = map.groups().getOrDefault(gid, List.of()).stream()
                    .map(HostPort::parse)
                    .toList();
            places(shards, servers.size()).forEach((shard, place) -> preferred.put(shard, servers.get(place)));
        });
        for (Migration migration : map.layout().migrations()) {
            preferred.computeIfPresent(migration.target(), (target, own) -> preferred.get(migration.source()));
        }
        return preferred;
    }

    private static Map<Integer, Integer> places(List<Integer> shards, int servers) {
        int share = (shards.size() + servers - 1) / servers;
        int[] led = new int[servers];
        Map<Integer, Integer> places = new TreeMap<>();
        List<Integer> others = new ArrayList<>();
        for (int shard : shards) {
            int place = shard % servers;
            if (led[place] < share) {
                led[place]++;
                places.put(shard, place);
            } else {
                others.add(shard);
            }
        }
        for (int shard : others) {
            int place = IntStream.range(0, servers)
                    .boxed()
                    .min(Comparator.comparingInt(server -> led[server]))
                    .orElseThrow();
            led[place]++;
            places.put(shard, place);
        }
        return places;
    }

    /**
     * Returns the current or future replica at an address, or null. With future replicas, a shard that moves gets its final leader at
     * once.
     */
    private @Nullable ReplicaId replicaAt(ClusterState known, ShardGroup group, @Nullable HostPort address) {
        Configuration current = group.group().status().configuration();
        // The voters of a new shard may be known before the addresses in the goal.
        return Stream.concat(known.goal(group.shard()).voters(current).stream(), current.voters().stream())
                .filter(voter -> address != null && address.equals(table.addressOf(voter.server())))
                .findFirst()
                .orElse(null);
    }
}

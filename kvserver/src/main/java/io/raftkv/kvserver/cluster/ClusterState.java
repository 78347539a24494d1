package io.raftkv.kvserver.cluster;

import io.raftkv.config.DatabaseLayout;
import io.raftkv.config.HostPort;
import io.raftkv.protocol.ClusterKey;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.protocol.Genesis;
import io.raftkv.protocol.Placement;
import io.raftkv.protocol.SettingValues;
import io.raftkv.protocol.ShardMap;
import io.raftkv.protocol.UserLines;
import io.raftkv.raft.MembershipGoal;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The last known state of the coordinator.
 *
 * <p>Threads: immutable.
 *
 * @param clusterKey see {@link ClusterKey}; empty until a coordinator has replied
 * @param slots the registered leaders of the shards, or null; possibly shorter than the number of shards. Any client
 *     can write into slots, so texts that are not addresses are replaced by null
 * @param servers the ids of the servers by announced address
 * @param genesis the initial configurations, by shard
 * @param placements the placements of shards that have moved, by shard
 * @param users the users of the cluster
 * @param settings those that all servers share
 * @param level the {@link FeatureLevel} of the cluster, which never falls. Servers accept and write only what this level allows
 * @param databases where the databases of clients without cluster support lie, fixed when the cluster was founded
 */
public record ClusterState(
        String clusterKey,
        ShardMap map,
        List<@Nullable String> slots,
        SortedMap<String, Long> servers,
        SortedMap<Integer, Genesis> genesis,
        SortedMap<Integer, Placement> placements,
        UserLines users,
        SettingValues settings,
        int level,
        DatabaseLayout databases) {
    /** The state before a coordinator has replied. */
    public static final ClusterState UNKNOWN = new ClusterState(
            "",
            new ShardMap(0, List.of(), new TreeMap<>()),
            List.of(),
            new TreeMap<>(),
            new TreeMap<>(),
            new TreeMap<>(),
            UserLines.NONE,
            SettingValues.NONE,
            FeatureLevel.FIRST,
            DatabaseLayout.TOGETHER);

    public ClusterState {
        slots = addresses(slots, map.shards());
        servers = Collections.unmodifiableSortedMap(new TreeMap<>(servers));
        genesis = Collections.unmodifiableSortedMap(new TreeMap<>(genesis));
        placements = Collections.unmodifiableSortedMap(new TreeMap<>(placements));
    }

    private static List<@Nullable String> addresses(List<@Nullable String> slots, int shards) {
        List<@Nullable String> addresses = new ArrayList<>();
        Map<String, HostPort> parsed = new HashMap<>(); // Thousands of shards name the same few addresses.
        for (String text : slots.subList(0, Math.min(slots.size(), shards))) {
            HostPort address = text == null ? null : parsed.computeIfAbsent(text, HostPort::parseOrNull);
            addresses.add(address == null ? null : address.toString());
        }
        return Collections.unmodifiableList(addresses);
    }

    /** Returns the number of shards; 0 until it is known. */
    public int shards() {
        return map.shards();
    }

    /** Returns the registered leader of a shard, or null. */
    public @Nullable String slot(int shard) {
        return shard < slots.size() ? slots.get(shard) : null;
    }

    /** Returns the public id of the cluster; empty until a coordinator has replied. */
    public String clusterId() {
        return clusterKey.isEmpty() ? "" : ClusterKey.idOf(clusterKey);
    }

    ClusterState withClusterKey(String key) {
        return new ClusterState(key, map, slots, servers, genesis, placements, users, settings, level, databases);
    }

    ClusterState withMap(ShardMap other) {
        return new ClusterState(
                clusterKey, other, slots, servers, genesis, placements, users, settings, level, databases);
    }

    ClusterState withSlots(List<@Nullable String> other) {
        return new ClusterState(
                clusterKey, map, other, servers, genesis, placements, users, settings, level, databases);
    }

    ClusterState withSlot(int shard, @Nullable String info) {
        if (shard >= shards()) {
            return this;
        }
        List<@Nullable String> changed = new ArrayList<>(slots);
        while (changed.size() <= shard) {
            changed.add(null);
        }
        changed.set(shard, info);
        return withSlots(changed);
    }

    ClusterState withServers(Map<String, Long> other) {
        return new ClusterState(
                clusterKey, map, slots, new TreeMap<>(other), genesis, placements, users, settings, level, databases);
    }

    ClusterState withGenesis(Iterable<Genesis> more) {
        SortedMap<Integer, Genesis> changed = new TreeMap<>(genesis);
        more.forEach(record -> changed.put(record.shard(), record));
        return new ClusterState(
                clusterKey, map, slots, servers, changed, placements, users, settings, level, databases);
    }

    ClusterState withPlacements(Iterable<Placement> all) {
        SortedMap<Integer, Placement> changed = new TreeMap<>();
        all.forEach(placement -> changed.put(placement.shard(), placement));
        return new ClusterState(clusterKey, map, slots, servers, genesis, changed, users, settings, level, databases);
    }

    ClusterState withPlacement(Placement placement) {
        SortedMap<Integer, Placement> changed = new TreeMap<>(placements);
        changed.put(placement.shard(), placement);
        return new ClusterState(clusterKey, map, slots, servers, genesis, changed, users, settings, level, databases);
    }

    /** Changes nothing if the given users are older. */
    ClusterState withUsers(UserLines other) {
        return other.version() <= users.version()
                ? this
                : new ClusterState(
                        clusterKey, map, slots, servers, genesis, placements, other, settings, level, databases);
    }

    ClusterState withSettings(SettingValues other) {
        return new ClusterState(clusterKey, map, slots, servers, genesis, placements, users, other, level, databases);
    }

    ClusterState withLevel(int other) {
        return new ClusterState(
                clusterKey,
                map,
                slots,
                servers,
                genesis,
                placements,
                users,
                settings,
                Math.max(level, other),
                databases);
    }

    ClusterState withDatabases(DatabaseLayout other) {
        return new ClusterState(clusterKey, map, slots, servers, genesis, placements, users, settings, level, other);
    }

    /** Returns the servers that the map names for a shard. */
    Wanted wanted(int shard) {
        SortedSet<Long> ids = new TreeSet<>();
        List<String> missing = new ArrayList<>();
        for (String given : map.serversOf(shard)) {
            String address = HostPort.parse(given).toString();
            Long id = servers.get(address);
            if (id == null) {
                missing.add(address);
            } else {
                ids.add(id);
            }
        }
        return new Wanted(ids, missing);
    }

    /** Returns the goal for the members of a shard's Raft group, without the missing servers. */
    MembershipGoal goal(int shard) {
        return new MembershipGoal(wanted(shard).servers(), map.version());
    }

    /**
     * The servers that the map names for a shard.
     *
     * @param servers the ids of the servers that are known
     * @param missing the addresses at which no server has started yet
     */
    record Wanted(SortedSet<Long> servers, List<String> missing) {}
}

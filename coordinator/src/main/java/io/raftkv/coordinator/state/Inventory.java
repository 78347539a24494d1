package io.raftkv.coordinator.state;

import io.raftkv.config.NodeAddress;
import io.raftkv.protocol.ShardMap;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The KV servers and their shards at one moment, as the replicated state has them.
 *
 * <p>Threads: immutable.
 *
 * @param servers by address: those that a group names, and all others that are bound
 * @param shards those that the map gives to each group
 * @param voters the ids of the servers that hold each opened shard, as its leader has reported them
 * @param replaceAfterMs how long a server must be dead before it is replaced; 0 for never
 */
public record Inventory(
        ShardMap map,
        SortedMap<String, Server> servers,
        SortedMap<Integer, List<Integer>> shards,
        SortedMap<Integer, Set<Long>> voters,
        long replaceAfterMs,
        Balancing balancing) {
    /** The size to which the planner fills groups of nodes, and their coordinator. */
    public static final int GROUP_SIZE = 3;

    /**
     * A KV server.
     *
     * @param id 0 if the address is not bound
     * @param gid 0 without a group
     * @param zone empty without a zone
     * @param isSpare whether the server can take the place of another one now
     * @param isUp whether the server has a session with the coordinator
     * @param staysSpare whether the server is only meant to take the place of another one
     * @param goal null unless the server is a process of {@code raftkv node}
     */
    public record Server(
            String address,
            long id,
            int gid,
            String zone,
            boolean isSpare,
            boolean isUp,
            boolean staysSpare,
            @Nullable NodeGoal goal) {
        public boolean isNode() {
            return goal != null;
        }

        public boolean isRetiring() {
            return goal != null && goal != NodeGoal.SERVE;
        }

        /** Returns whether a coordinator node has its address in the process of this server. */
        public boolean runs(Node coordinator) {
            return isNode()
                    && NodeAddress.parse(address).coordinator().toString().equals(coordinator.address());
        }

        /** Returns whether this server of a group has no session, and is not among the servers that reply to leaders. */
        public boolean isMissing(Set<Long> replying) {
            return gid != 0 && !isUp && !replying.contains(id);
        }
    }

    /** Returns the servers that can take the place of a dead one. */
    public List<Server> spares() {
        return servers.values().stream().filter(Server::isSpare).toList();
    }

    /** Returns the servers of a group. */
    public List<Server> group(int gid) {
        return map.groups().getOrDefault(gid, List.of()).stream()
                .map(address -> Objects.requireNonNull(servers.get(Names.normalAddress(address))))
                .toList();
    }

    /** Returns the shards that the map gives to a group. */
    public List<Integer> shardsOf(int gid) {
        return shards.getOrDefault(gid, List.of());
    }

    /** Returns the present voters of each shard that moves to the servers of a group. */
    public List<Set<Long>> movingTo(int gid) {
        Set<Long> wanted = group(gid).stream().map(Server::id).collect(Collectors.toSet());
        return shardsOf(gid).stream()
                .map(shard -> voters.getOrDefault(shard, wanted))
                .filter(present -> !present.equals(wanted))
                .toList();
    }

    /** Returns whether a move is in progress that a new map without this server would abort, and no move waits for the server. */
    public boolean movesWithout(Server server) {
        List<Set<Long>> moving = movingTo(server.gid());
        return !moving.isEmpty()
                && moving.stream().allMatch(present -> present.contains(server.id()))
                && (server.isUp() || isMajorityUp(group(server.gid())));
    }

    /** Returns whether enough of these servers are up to end a move to them. */
    public static boolean isMajorityUp(List<Server> group) {
        return 2 * group.stream().filter(Server::isUp).count() > group.size();
    }

    /** Returns a zone without which servers with these zones have no majority. Servers without a zone count as being apart. */
    public static Optional<String> vitalZone(List<String> zones) {
        int majority = zones.size() / 2 + 1;
        return zones.stream()
                .filter(zone -> !zone.isEmpty() && zones.size() - Collections.frequency(zones, zone) < majority)
                .findFirst();
    }
}

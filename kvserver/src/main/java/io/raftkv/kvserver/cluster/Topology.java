package io.raftkv.kvserver.cluster;

import io.raftkv.config.HostPort;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.protocol.Genesis;
import io.raftkv.protocol.Placement;
import io.raftkv.protocol.ShardMap;
import io.raftkv.protocol.SlotOwners;
import io.raftkv.protocol.SlotRange;
import io.raftkv.raft.ReplicaId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The servers and the leaders of shards, as clients see them. The leader of a shard comes from the replica of this server, else
 * from the coordinator, else it is a guess. Jedis refuses a map without a leader for each shard, and the guessed server replies
 * with MOVED.
 *
 * <p>Threads: immutable.
 *
 * @param change the number of the last change of the table that is included
 * @param map as of that change
 * @param nodes all servers, by address
 * @param shards by shard
 * @param owners the shard of each hash slot
 * @param masters the server for which clients see another one as a replica, by that replica; empty except after {@link #withMasters}
 */
public record Topology(
        long change, ShardMap map, List<Node> nodes, List<Shard> shards, SlotOwners owners, Map<Node, Node> masters) {
    public Topology {
        nodes = List.copyOf(nodes);
        shards = List.copyOf(shards);
        masters = Map.copyOf(masters);
    }

    /**
     * A server.
     *
     * @param id 40 hex digits, derived from the server id, so that it does not change with the address
     */
    public record Node(String id, HostPort address, boolean self, boolean alive) {}

    /** Whether requests for a shard can be served now, as far as this server can see. */
    public enum Service {
        /** The shard has a leader. */
        SERVED,
        /** The shard has no leader, and a majority of its servers is up. */
        ELECTING,
        /** The shard has no leader, and no majority of its servers is up. */
        DOWN
    }

    /**
     * A shard.
     *
     * @param leader the server that clients should ask, perhaps a guess; null if no server is known. It is this server only if
     *     this server leads or no other is known
     * @param members the number of voters
     * @param alive the number of voters that are up
     * @param term the term in the replica of this server; 0 without a replica
     */
    public record Shard(int number, @Nullable Node leader, Service service, int members, int alive, long term) {}

    /** Returns the Redis node id of a server. */
    public static String nodeIdOf(long serverId) {
        return HexFormat.of().toHexDigits(serverId) + "0".repeat(24);
    }

    /** Returns the address of the server that clients should ask for a shard, or null. */
    public @Nullable HostPort ownerOf(int shard) {
        Node leader = shards.get(shard).leader();
        return leader == null ? null : leader.address();
    }

    /** Returns the shard of some slots; null if the map of this server does not have it yet. */
    public @Nullable Shard shardOf(SlotRange slots) {
        return slots.shard() < shards.size() ? shards.get(slots.shard()) : null;
    }

    /** Returns this server. */
    public Node self() {
        return nodes.stream().filter(Node::self).findFirst().orElseThrow();
    }

    /** Returns the server for which clients see this one as a replica, or null. */
    public @Nullable Node master() {
        return masters.isEmpty() ? null : masters.get(self());
    }

    /** Returns the servers that clients see as the replicas of a server. */
    public List<Node> replicasOf(Node master) {
        return nodes.stream().filter(node -> master.equals(masters.get(node))).toList();
    }

    static Topology of(ShardTable table, long change) {
        ClusterState state = table.state();
        Map<String, Node> nodes = new TreeMap<>();
        state.servers().forEach((text, id) -> {
            HostPort address = HostPort.parse(text);
            nodes.put(
                    address.toString(),
                    new Node(nodeIdOf(id), address, id == table.serverId(), table.isAlive(address)));
        });
        // Clients expect exactly one row for the server that they ask.
        nodes.put(table.self().toString(), new Node(nodeIdOf(table.serverId()), table.self(), true, true));
        // Servers that are down and have no shards are omitted: clients would try to connect to them forever.
        Set<HostPort> wanted = new HashSet<>();
        state.map().groups().values().forEach(group -> group.forEach(address -> wanted.add(HostPort.parse(address))));
        // Thousands of shards name the same few addresses.
        Map<String, HostPort> parsed = new HashMap<>();
        List<Shard> shards = new ArrayList<>();
        for (int number = 0; number < state.shards(); number++) {
            List<HostPort> members =
                    membersOf(table, state, number, text -> parsed.computeIfAbsent(text, HostPort::parse));
            wanted.addAll(members);
            Shard shard = shardOf(table, state, number, members, nodes);
            if (shard.leader() != null) {
                wanted.add(shard.leader().address());
            }
            shards.add(shard);
        }
        List<Node> shown = nodes.values().stream()
                .filter(node -> node.alive() || wanted.contains(node.address()))
                .toList();
        return new Topology(change, state.map(), shown, shards, table.owners(), Map.of());
    }

    /**
     * Returns this topology with replicas. Redis has one role for each node. So a server is a replica only if it leads nothing. Its master
     * leads the first shard of its group.
     */
    public Topology withMasters() {
        Map<HostPort, Node> byAddress = new HashMap<>();
        nodes.forEach(node -> byAddress.put(node.address(), node));
        Map<Integer, Node> byGroup = new HashMap<>();
        Set<Node> leaders = new HashSet<>();
        for (Shard shard : shards) {
            if (shard.leader() != null) {
                byGroup.putIfAbsent(map.gids().get(shard.number()), shard.leader());
                leaders.add(shard.leader());
            }
        }
        Map<Node, Node> found = new HashMap<>();
        byGroup.forEach((gid, master) -> {
            for (String address : map.groups().getOrDefault(gid, List.of())) {
                Node node = byAddress.get(HostPort.parse(address));
                if (node != null && !leaders.contains(node)) {
                    found.put(node, master);
                }
            }
        });
        return new Topology(change, map, nodes, shards, owners, found);
    }

    private static Shard shardOf(
            ShardTable table, ClusterState state, int shard, List<HostPort> memberAddresses, Map<String, Node> nodes) {
        ShardGroup group = table.group(shard);
        List<Node> members = memberAddresses.stream()
                .flatMap(address -> Stream.ofNullable(nodes.get(address.toString())))
                .toList();
        Node elected = group == null ? null : electedLeader(table, group, nodes);
        Node registered = registeredLeader(table, group, state, shard, nodes);
        int alive = (int) members.stream().filter(Node::alive).count();
        boolean hasMajority = 2 * alive > memberAddresses.size();
        // A replica notices a lost leader before the coordinator does.
        boolean isServed = table.reliesOnCoordinator(group)
                ? registered != null && registered.alive() && hasMajority
                : elected != null;
        Node leader = elected != null ? elected : registered;
        return new Shard(
                shard,
                leader != null ? leader : guess(group, state, shard, members, nodes),
                isServed ? Service.SERVED : hasMajority ? Service.ELECTING : Service.DOWN,
                memberAddresses.size(),
                alive,
                group == null ? 0 : group.view().term());
    }

    private static @Nullable Node electedLeader(ShardTable table, ShardGroup group, Map<String, Node> nodes) {
        ReplicaId leader = group.view().leader();
        HostPort address = leader == null ? null : table.addressOf(leader.server());
        return address == null ? null : nodes.get(address.toString());
    }

    /**
     * Returns the registered leader, or null. If this server is registered but does not lead, it has lost its majority and no new
     * leader has registered yet. Clients must then ask another server.
     */
    private static @Nullable Node registeredLeader(
            ShardTable table, @Nullable ShardGroup group, ClusterState state, int shard, Map<String, Node> nodes) {
        String registered = group == null ? table.leaderElsewhere(shard) : state.slot(shard);
        Node node = registered == null ? null : nodes.get(registered);
        return node == null || node.self() ? null : node;
    }

    /**
     * Returns some server of the shard, which redirects clients. This server is the last choice. Without a replica here, the servers
     * in the shard map come first.
     */
    private static @Nullable Node guess(
            @Nullable ShardGroup group, ClusterState state, int shard, List<Node> members, Map<String, Node> nodes) {
        Stream<Node> wanted = group != null
                ? Stream.empty()
                : state.map().serversOf(shard).stream()
                        .flatMap(address -> Stream.ofNullable(
                                nodes.get(HostPort.parse(address).toString())));
        List<Node> others = Stream.concat(wanted, members.stream())
                .filter(node -> !node.self())
                .toList();
        return others.stream()
                .filter(Node::alive)
                .findFirst()
                .orElse(!others.isEmpty() ? others.get(0) : members.isEmpty() ? null : members.get(0));
    }

    /** Returns the voters of a shard, from the best source: replica, placement, initial configuration or shard map. */
    private static List<HostPort> membersOf(
            ShardTable table, ClusterState state, int shard, Function<String, HostPort> parser) {
        ShardGroup group = table.group(shard);
        Placement placement = state.placements().get(shard);
        Genesis genesis = state.genesis().get(shard);
        Stream<@Nullable HostPort> addresses;
        if (group != null && !group.group().status().configuration().voters().isEmpty()) {
            addresses = group.group().status().configuration().voters().stream()
                    .map(voter -> table.addressOf(voter.server()));
        } else if (placement != null) {
            addresses = placement.voters().keySet().stream().map(table::addressOf);
        } else if (genesis != null) {
            addresses = genesis.voters().stream().map(voter -> table.addressOf(voter.server()));
        } else {
            addresses = state.map().serversOf(shard).stream().map(parser);
        }
        return addresses.flatMap(Stream::ofNullable).toList();
    }
}

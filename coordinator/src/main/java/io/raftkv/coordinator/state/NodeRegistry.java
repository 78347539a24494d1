package io.raftkv.coordinator.state;

import io.raftkv.config.NodeAddress;
import io.raftkv.coordinator.wire.WireReader;
import io.raftkv.coordinator.wire.WireWriter;
import io.raftkv.protocol.ClusterNode;
import io.raftkv.protocol.ClusterNode.Stage;
import io.raftkv.resp.RespValue;
import java.util.Collection;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Which KV servers are processes of {@code raftkv node}. Each of them has a coordinator node at a {@linkplain NodeAddress fixed distance}.
 *
 * <p>Threads: the group's event loop.
 */
final class NodeRegistry {
    /** By the id of the server. */
    private final TreeMap<Long, NodeGoal> goals = new TreeMap<>();

    boolean isEmpty() {
        return goals.isEmpty();
    }

    /** @param server null if an address is not bound */
    @Nullable
    NodeGoal goalOf(@Nullable Long server) {
        return server == null ? null : goals.get(server);
    }

    /** @param bound the ids of all servers; others are dropped */
    void add(long server, Collection<Long> bound) {
        goals.putIfAbsent(server, NodeGoal.SERVE);
        goals.keySet().retainAll(Set.copyOf(bound));
    }

    /** Sets the goal of a node, unless too few others would remain. */
    void set(Command.SetNodeGoal command, Inventory cluster) {
        Inventory.Server node = cluster.servers().get(command.address());
        if (node == null || !node.isNode()) {
            throw Refusal.error(command.address() + " is no node; "
                    + (node == null ? "see: ctl status" : "take this server out of its group by: ctl join"));
        }
        long others = cluster.servers().values().stream()
                .filter(other -> !other.equals(node) && !other.isRetiring() && (other.gid() != 0 || other.isSpare()))
                .count();
        if (command.goal() != NodeGoal.SERVE && others == 0) {
            throw Refusal.refused(node.address() + " is the last node, and has all data");
        } else if (command.goal() == NodeGoal.RETIRE
                && others < Inventory.GROUP_SIZE
                && cluster.group(node.gid()).size() >= Inventory.GROUP_SIZE) {
            throw Refusal.refused("without " + node.address() + ", too few nodes remain to survive the loss of one;"
                    + " let another node join first, or accept this by --force");
        }
        goals.put(node.id(), command.goal());
    }

    /**
     * Returns the reply to {@code NODE.LIST}.
     *
     * @param mayHoldShards whether the server at an address may be a voter that no placement names
     */
    static RespValue list(Inventory cluster, CoordinatorMembers coordinator, Predicate<String> mayHoldShards) {
        return RespValue.array(cluster.servers().values().stream()
                .filter(Inventory.Server::isNode)
                .map(node -> new ClusterNode(
                                node.address(),
                                node.gid(),
                                stageOf(node, cluster, coordinator, mayHoldShards),
                                node.isUp(),
                                coordinator.members().stream().anyMatch(node::runs))
                        .toReply())
                .toList());
    }

    private static Stage stageOf(
            Inventory.Server node, Inventory cluster, CoordinatorMembers coordinator, Predicate<String> mayHoldShards) {
        if (node.isRetiring()) {
            boolean isNeeded = node.gid() != 0
                    || cluster.voters().values().stream().anyMatch(voters -> voters.contains(node.id()))
                    || coordinator.all().stream().anyMatch(node::runs)
                    || mayHoldShards.test(node.address());
            return isNeeded ? Stage.RETIRING : Stage.RETIRED;
        } else if (node.gid() == 0) {
            return Stage.SPARE;
        }
        boolean areOpen = cluster.voters().keySet().containsAll(cluster.shardsOf(node.gid()));
        return areOpen && cluster.movingTo(node.gid()).isEmpty() ? Stage.SERVING : Stage.FILLING;
    }

    NodeRegistry copy() {
        NodeRegistry copy = new NodeRegistry();
        copy.goals.putAll(goals);
        return copy;
    }

    void write(WireWriter out) {
        out.list(goals.entrySet(), (o, node) -> o.i64(node.getKey())
                .u8(node.getValue().ordinal()));
    }

    static NodeRegistry read(WireReader in) {
        NodeRegistry nodes = new NodeRegistry();
        nodes.goals.putAll(RecordCodec.map(in, WireReader::i64, NodeGoal::read));
        return nodes;
    }
}

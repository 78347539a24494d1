package io.raftkv.cli.combined;

import io.raftkv.config.NodeAddress;
import io.raftkv.protocol.ClusterNode;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Says in one sentence how safe the data of a node are, or what it waits for.
 *
 * <p>Threads: any; no state.
 */
final class NodeStatus {
    static final String ALONE = "one node has no copy of its data; three nodes survive the loss of one";

    private static final int SAFE = 3;

    private NodeStatus() {}

    /** Returns null while there is nothing to say. */
    static @Nullable String of(NodeAddress self, List<ClusterNode> nodes) {
        ClusterNode own = nodes.stream()
                .filter(node -> node.address().equals(self.toString()))
                .findFirst()
                .orElse(null);
        if (own == null || nodes.stream().allMatch(node -> node.gid() == 0)) {
            return null;
        }
        return switch (own.stage()) {
            case RETIRED -> "this node has retired, and may stop";
            case RETIRING -> "this node retires; it must run until its shards have moved";
            case SPARE ->
                nodes.stream().filter(node -> node.gid() != 0).count() == 1
                        ? "this node waits as a spare for a third one, because two nodes are not safer than one"
                        : "this node waits as a spare: it takes the place of a dead node, or forms a group with two other spares";
            case FILLING, SERVING -> inGroup(own, nodes);
        };
    }

    private static String inGroup(ClusterNode own, List<ClusterNode> nodes) {
        List<ClusterNode> others = nodes.stream()
                .filter(node -> node.gid() == own.gid() && !node.equals(own))
                .toList();
        if (others.isEmpty()) {
            return ALONE;
        }
        String group = "this node is in group " + own.gid() + " with " + names(others.stream());
        String down = names(others.stream().filter(node -> !node.isUp()));
        if (!down.isEmpty()) {
            return group + "; it waits for " + down + " to return";
        } else if (own.stage() == ClusterNode.Stage.FILLING) {
            return group + "; the group receives its shards";
        } else if (others.size() + 1 < SAFE) {
            return group + "; two nodes survive the loss of neither, so add a third one";
        }
        return nodes.stream()
                                .filter(node -> node.isCoordinator() && node.isUp())
                                .count()
                        < SAFE
                ? group + "; fewer than three coordinator nodes are up"
                : group + "; the cluster survives the loss of one node";
    }

    private static String names(Stream<ClusterNode> nodes) {
        return nodes.map(ClusterNode::address).collect(Collectors.joining(" and "));
    }
}

package io.raftkv.coordinator.bootstrap;

import io.raftkv.coordinator.state.Node;
import io.raftkv.coordinator.wire.WireReader;
import io.raftkv.coordinator.wire.WireWriter;
import io.raftkv.protocol.ClusterKey;
import java.util.Comparator;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The decisions of a cluster's founding. They never change. Each node stores them, including nodes that joined later.
 *
 * @param id random; distinguishes clusters with the same name. It is the {@link ClusterKey}, so messages show {@link #publicId}
 * @param nodes the founders, sorted by id
 */
public record Cluster(UUID id, String name, ClusterPlan plan, List<Node> nodes) {
    public Cluster {
        nodes = nodes.stream().sorted(Comparator.comparingLong(Node::id)).toList();
    }

    /** Returns the id that clients, KV servers and logs show. */
    public String publicId() {
        return ClusterKey.idOf(id.toString());
    }

    public @Nullable Node node(long nodeId) {
        return nodes.stream().filter(node -> node.id() == nodeId).findFirst().orElse(null);
    }

    public boolean names(long nodeId) {
        return node(nodeId) != null;
    }

    static void write(WireWriter out, Cluster cluster) {
        out.i64(cluster.id.getMostSignificantBits()).i64(cluster.id.getLeastSignificantBits());
        ClusterPlan.write(out.text(cluster.name), cluster.plan);
        out.list(cluster.nodes, Node::write);
    }

    static Cluster read(WireReader in) {
        return new Cluster(new UUID(in.i64(), in.i64()), in.text(), ClusterPlan.read(in), in.list(Node::read));
    }
}

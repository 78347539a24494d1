package io.raftkv.coordinator.bootstrap;

import io.raftkv.coordinator.state.Node;
import io.raftkv.coordinator.wire.WireException;
import io.raftkv.coordinator.wire.WireReader;
import io.raftkv.coordinator.wire.WireWriter;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * What a node repeatedly announces to all others.
 *
 * @param clusterSize the configured number of nodes of a new cluster; 0 if the node only joins
 * @param plan the configured settings of a new cluster
 * @param cluster the cluster that the node has promised to found, or belongs to; null if it is new
 * @param members the members of the cluster that the node belongs to; else {@link MemberList#NONE}
 * @param searchedAddress the address of a node that all receivers shall search for, or empty. JGroups merges its views as soon as one
 *     node has found the other
 */
public record NodeAnnouncement(
        Node node,
        int clusterSize,
        ClusterPlan plan,
        Stage stage,
        @Nullable Cluster cluster,
        MemberList members,
        String searchedAddress) {
    private static final int VERSION = 1;

    /** The progress of a node. Frames contain the ordinal number. */
    public enum Stage {
        /** The node has made no promise. */
        NEW,
        /** The node has promised to found one cluster, and will found no other. */
        PROMISED,
        /** The node belongs to a cluster. */
        MEMBER;

        private static final Stage[] VALUES = values();
    }

    public NodeAnnouncement {
        if ((stage == Stage.NEW) != (cluster == null)) {
            throw new WireException("an announcement of stage " + stage + " with cluster " + cluster);
        }
        if (!searchedAddress.isEmpty()) {
            searchedAddress = Node.normalAddress(searchedAddress);
        }
    }

    public long id() {
        return node.id();
    }

    /** Returns this announcement with another {@link #searchedAddress}. */
    public NodeAnnouncement searchingFor(String address) {
        return new NodeAnnouncement(node, clusterSize, plan, stage, cluster, members, address);
    }

    public ByteBuffer encode() {
        WireWriter out = new WireWriter();
        Node.write(out.u8(VERSION), node);
        ClusterPlan.write(out.i32(clusterSize), plan);
        out.u8(stage.ordinal()).optional(cluster, Cluster::write);
        MemberList.write(out, members);
        out.text(searchedAddress);
        return ByteBuffer.wrap(out.toArray());
    }

    public static NodeAnnouncement decode(ByteBuffer frame) {
        WireReader in = new WireReader(frame);
        int version = in.u8();
        if (version != VERSION) {
            throw new WireException(
                    "an announcement of version " + version + "; this release reads version " + VERSION);
        }
        Node node = Node.read(in);
        int clusterSize = in.i32();
        ClusterPlan plan = ClusterPlan.read(in);
        int stage = in.u8();
        if (stage >= Stage.VALUES.length) {
            throw new WireException("an announcement of stage " + stage);
        }
        Cluster cluster = in.optional(Cluster::read);
        NodeAnnouncement announcement = new NodeAnnouncement(
                node, clusterSize, plan, Stage.VALUES[stage], cluster, MemberList.read(in), in.text());
        in.end();
        return announcement;
    }
}

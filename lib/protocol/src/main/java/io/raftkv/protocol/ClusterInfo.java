package io.raftkv.protocol;

import io.raftkv.resp.Fields;
import io.raftkv.resp.RespValue;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The state of the coordinator's cluster, as one of its nodes sees it.
 *
 * @param clusterId random, chosen when the cluster was formed; empty before that
 * @param clusterName from the configuration
 * @param shards the number of shards with which the cluster was formed; the {@link ShardMap} has the present number
 * @param reads {@code strict} or {@code lease}, fixed when the cluster was formed
 * @param databases {@code together} or {@code spread}, fixed when the cluster was formed, see {@link io.raftkv.config.DatabaseLayout}
 * @param leader the address of the Raft leader, or null if the node has none
 * @param term the Raft term
 * @param commit the index of the last committed entry
 * @param nodes all nodes
 * @param waitingFor the reason why the node serves no cluster; empty if it does
 */
public record ClusterInfo(
        String clusterId,
        String clusterName,
        int shards,
        String reads,
        String databases,
        @Nullable String leader,
        long term,
        long commit,
        List<CoordinatorNode> nodes,
        String waitingFor) {
    public ClusterInfo {
        nodes = List.copyOf(nodes);
    }

    /**
     * A node of the coordinator.
     *
     * @param id random, kept in the node's data folder
     * @param address at which the node serves clients
     * @param state {@code leader}, {@code follower}, {@code learner} or {@code unreachable}; {@code waiting} before there is a cluster
     */
    public record CoordinatorNode(long id, String address, String state) {
        private static CoordinatorNode of(RespValue reply) {
            List<RespValue> row = reply.asRow(3);
            return new CoordinatorNode(
                    ServerId.of(row.get(0)), row.get(1).asText(), row.get(2).asText());
        }

        private RespValue toReply() {
            return RespValue.array(ServerId.toReply(id), RespValue.bulk(address), RespValue.bulk(state));
        }
    }

    /** Reads the reply to {@code COORD.INFO}. */
    public static ClusterInfo of(RespValue reply) {
        Fields fields = Fields.of(reply);
        return new ClusterInfo(
                Objects.requireNonNullElse(fields.text("cluster-id"), ""),
                Objects.requireNonNullElse(fields.text("cluster-name"), ""),
                (int) fields.number("shards"),
                Objects.requireNonNullElse(fields.text("reads"), ""),
                Objects.requireNonNullElse(fields.text("databases"), ""),
                fields.text("leader"),
                fields.number("term"),
                fields.number("commit"),
                fields.list("nodes", CoordinatorNode::of),
                Objects.requireNonNullElse(fields.text("waiting-for"), ""));
    }

    /** Returns the form that {@link #of} reads. */
    public RespValue toReply() {
        return new Fields()
                .add("cluster-id", clusterId)
                .add("cluster-name", clusterName)
                .add("shards", shards)
                .add("reads", reads)
                .add("databases", databases)
                .add("leader", leader)
                .add("term", term)
                .add("commit", commit)
                .add("nodes", nodes, CoordinatorNode::toReply)
                .add("waiting-for", waitingFor)
                .toReply();
    }
}

package io.raftkv.coordinator.service;

import io.raftkv.admin.BuildInfo;
import io.raftkv.coordinator.bootstrap.Cluster;
import io.raftkv.coordinator.bootstrap.ClusterPlan;
import io.raftkv.coordinator.bootstrap.MemberList;
import io.raftkv.coordinator.state.Node;
import io.raftkv.ledger.Account;
import io.raftkv.ledger.Ledger;
import io.raftkv.protocol.ClusterInfo;
import io.raftkv.protocol.ClusterKey;
import io.raftkv.raft.Configuration;
import io.raftkv.raft.GroupStatus;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.function.LongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The state of the cluster from the data of one node, for {@code COORD.INFO} and {@code INFO}.
 *
 * @param address the address of this node for clients
 * @param configured the settings of this node for a new cluster
 * @param cluster null before there is one
 * @param members the latest members that this node has received
 * @param status null until this node belongs to a cluster
 * @param leader the id of the leader, or 0
 * @param reachable the ids of the reachable nodes, with this node
 * @param waitingFor what this node waits for, or why it serves no clients; else empty
 */
public record InfoReport(
        String address,
        String clusterName,
        ClusterPlan configured,
        @Nullable Cluster cluster,
        MemberList members,
        @Nullable GroupStatus status,
        long leader,
        Set<Long> reachable,
        LongFunction<String> addressOf,
        String waitingFor,
        Ledger ledger) {
    /** Returns the reply to {@code COORD.INFO}. */
    RespValue toReply() {
        List<ClusterInfo.CoordinatorNode> rows = new ArrayList<>();
        nodes().forEach(node -> rows.add(new ClusterInfo.CoordinatorNode(node, addressOf.apply(node), state(node))));
        return new ClusterInfo(
                        clusterId(),
                        clusterName,
                        plan().shards(),
                        plan().reads().toString(),
                        plan().databases().toString(),
                        leader == 0 ? null : addressOf.apply(leader),
                        status == null ? 0 : status.term(),
                        status == null ? 0 : status.commitIndex(),
                        rows,
                        waitingFor)
                .toReply();
    }

    /** Returns the {@link ClusterKey} of the cluster, which only the KV servers may have. */
    String clusterKey() {
        return Objects.requireNonNull(cluster, "a server was bound before the cluster was founded")
                .id()
                .toString();
    }

    private ClusterPlan plan() {
        return cluster == null ? configured : cluster.plan();
    }

    private String clusterId() {
        return cluster == null ? "" : cluster.publicId();
    }

    private Iterable<Long> nodes() {
        return cluster == null
                ? reachable
                : members.nodes().stream().map(Node::id).toList();
    }

    private String state(long node) {
        if (node == leader) {
            return "leader";
        }
        if (cluster == null) {
            return "waiting";
        }
        if (!reachable.contains(node)) {
            return "unreachable";
        }
        return status == null || isVoter(node, status) ? "follower" : "learner";
    }

    private static boolean isVoter(long node, GroupStatus status) {
        Configuration configuration = status.configuration();
        return configuration.voters().isEmpty() // This node has not received the log yet.
                || Stream.concat(configuration.voters().stream(), configuration.oldVoters().stream())
                        .anyMatch(voter -> voter.server() == node);
    }

    /** Returns the reply to {@code INFO}. */
    String toText() {
        StringBuilder text = new StringBuilder("# Server\r\n");
        line(text, "raftkv_version", BuildInfo.OWN.version());
        line(text, "raftkv_commit", BuildInfo.OWN.commit());
        line(text, "raftkv_mode", "coordinator");
        line(text, "address", address);
        text.append("\r\n# Coordinator\r\n");
        line(text, "cluster_name", clusterName);
        line(text, "cluster_id", clusterId());
        line(text, "shards", Integer.toString(plan().shards()));
        line(text, "reads", plan().reads().toString());
        line(text, "databases", plan().databases().toString());
        line(text, "leader", leader == 0 ? "" : addressOf.apply(leader));
        line(text, "waiting_for", waitingFor);
        if (status != null) {
            line(text, "role", status.role().name().toLowerCase(Locale.ROOT));
            line(text, "term", Long.toString(status.term()));
            line(text, "commit_index", Long.toString(status.commitIndex()));
            line(text, "applied_index", Long.toString(status.lastApplied()));
            line(text, "last_index", Long.toString(status.lastIndex()));
            line(text, "snapshot_index", Long.toString(status.snapshotIndex()));
        }
        for (long node : nodes()) {
            line(text, "node_" + Long.toHexString(node), addressOf.apply(node) + "," + state(node));
        }
        text.append("\r\n# Memory\r\n");
        line(text, "ledger_used", Long.toString(ledger.usedBytes()));
        line(text, "ledger_free", Long.toString(ledger.freeBytes()));
        line(text, "ledger_capacity", Long.toString(ledger.capacity()));
        for (Account account : ledger.accounts()) {
            line(text, "mem_account_" + account.name().replace('-', '_'), Long.toString(account.usedBytes()));
        }
        return text.toString();
    }

    private static void line(StringBuilder text, String name, String value) {
        text.append(name).append(':').append(value).append("\r\n");
    }
}

package io.raftkv.coordinator.service;

import io.raftkv.coordinator.bootstrap.NodeAnnouncement;
import io.raftkv.coordinator.state.CoordinatorMembers;
import io.raftkv.coordinator.state.Node;
import io.raftkv.protocol.CoordinatorNodes;
import io.raftkv.raft.Configuration;
import io.raftkv.raft.GroupStatus;
import io.raftkv.raft.ReplicaId;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Describes the coordinator's nodes from the data of the leader.
 *
 * <p>Threads: the group's loop.
 */
record NodeReport(GroupStatus status, CoordinatorMembers nodes, DiscoveredPeers peers) {
    /** Returns the reply to {@code COORD.NODES}. */
    RespValue toReply() {
        CoordinatorMembers.Change change = nodes.change();
        List<CoordinatorNodes.Row> rows = new ArrayList<>();
        nodes.members().forEach(node -> rows.add(row(node, memberState(node, change))));
        if (change != null && change.joins() != null) {
            rows.add(row(change.joins(), memberState(change.joins(), change)));
        }
        for (NodeAnnouncement announcement : peers.announcements()) {
            if (nodes.node(announcement.id()) == null) {
                rows.add(row(announcement.node(), nodes.hasLeft(announcement.id()) ? "removed" : "waiting"));
            }
        }
        return new CoordinatorNodes(
                        nodes.version(),
                        change == null ? null : nodes.describe(change),
                        status.term(),
                        status.commitIndex(),
                        status.lastIndex(),
                        rows)
                .toReply();
    }

    private String memberState(Node node, CoordinatorMembers.@Nullable Change change) {
        Configuration configuration = status.configuration();
        ReplicaId replica = replicaOn(node);
        if (status.self().equals(replica)) {
            return "leader";
        } else if (!peers.reachable().contains(node.id())) {
            return "unreachable";
        } else if (replica != null && configuration.isVoter(replica)) {
            return "follower";
        } else if (replica != null) {
            return "learner";
        }
        return change != null && change.leaves() == node.id() ? "leaving" : "joining";
    }

    private @Nullable ReplicaId replicaOn(Node node) {
        return status.configuration().members().stream()
                .filter(member -> member.server() == node.id())
                .findFirst()
                .orElse(null);
    }

    private CoordinatorNodes.Row row(Node node, String memberState) {
        ReplicaId replica = replicaOn(node);
        Long match = status.self().equals(replica)
                ? Long.valueOf(status.lastIndex())
                : replica == null ? null : status.matchIndex().get(replica);
        return new CoordinatorNodes.Row(node.id(), node.address(), memberState, match);
    }
}

package io.raftkv.coordinator.service;

import io.raftkv.coordinator.bootstrap.NodeAnnouncement;
import io.raftkv.coordinator.state.Command;
import io.raftkv.coordinator.state.CoordinatorMembers;
import io.raftkv.coordinator.state.Node;
import io.raftkv.coordinator.state.Refusal;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Turns an operator's request into a change of the coordinator's nodes. The operator names nodes by address or id; which nodes
 * these are, and which of them are reachable, follows from the {@link DiscoveredPeers}.
 *
 * <p>Threads: the group's loop.
 */
final class NodeChangePlanner {
    private final DiscoveredPeers peers;

    NodeChangePlanner(DiscoveredPeers peers) {
        this.peers = peers;
    }

    /**
     * Returns the command for a request.
     *
     * @param joins address or id of a new node, or empty
     * @param leaves address or id of a member, or empty
     * @throws Refusal if a node is not known, or if no majority of the remaining nodes would be reachable
     */
    Command.ChangeNodes plan(CoordinatorMembers nodes, String joins, String leaves) {
        Node leaving = leaves.isEmpty() ? null : leaving(nodes, leaves, !joins.isEmpty());
        if (!leaves.isEmpty() && leaving == null) {
            throw new Refusal("REFUSED " + leaves + " is not a coordinator node; the nodes are " + nodes);
        }
        Node joining = joins.isEmpty() ? null : joining(nodes, joins, leaving);
        if (nodes.change() == null) {
            checkMajority(nodes, joining, leaving);
        }
        return new Command.ChangeNodes(joining, leaving == null ? 0 : leaving.id());
    }

    /**
     * Returns the node that leaves. In a replacement, a member comes first: the node that is being added may have the address of the
     * member that it replaces.
     */
    private static @Nullable Node leaving(CoordinatorMembers nodes, String name, boolean isReplacement) {
        return nodes.members().stream()
                .filter(member -> isReplacement && member.isNamed(name))
                .findFirst()
                .orElseGet(() -> nodes.named(name));
    }

    private Node joining(CoordinatorMembers nodes, String name, @Nullable Node leaving) {
        List<NodeAnnouncement> candidates = peers.announcements().stream()
                .filter(announcement -> announcement.node().isNamed(name) && nodes.node(announcement.id()) == null)
                .toList();
        if (candidates.size() > 1) {
            throw new Refusal("NOTREADY " + candidates.size() + " new nodes have announced the address " + name
                    + "; one of them has been stopped; retry in 3 seconds");
        } else if (candidates.size() == 1) {
            return newNode(nodes, candidates.get(0));
        }
        Node known = nodes.named(name);
        if (known != null && nodes.node(known.id()) != null && !known.equals(leaving)) {
            return knownNode(nodes, name, known, leaving);
        }
        peers.searchFor(name);
        throw new Refusal("NOTREADY no new coordinator node was found at " + name
                + (known != null && answers(known)
                        ? "; the member " + known + " still runs"
                        : "; start it there with an empty data folder and the cluster name of the other nodes"));
    }

    /** Checks a request that has been made before, that adds a member, or that cancels the removal of one. */
    private Node knownNode(CoordinatorMembers nodes, String name, Node known, @Nullable Node leaving) {
        boolean isMember = nodes.members().contains(known);
        if (isMember && known.address().equals(name) && !answers(known)) {
            // A node with an empty folder may have the address now, although the leader has not heard of it.
            peers.searchFor(name);
            throw new Refusal("NOTREADY the member " + known + " does not answer; start it, or name it by its id;"
                    + " if it lost its data folder: raftkv ctl coordinator replace " + name + " " + name);
        } else if (isMember && nodes.change() == null && leaving != null && !nodes.hasLeft(leaving.id())) {
            throw new Refusal("REFUSED " + known + " is a member already, and cannot replace " + leaving);
        }
        return known;
    }

    private boolean answers(Node node) {
        return peers.announcements().stream()
                .map(NodeAnnouncement::node)
                .anyMatch(heard -> heard.id() == node.id() && heard.address().equals(node.address()));
    }

    private static Node newNode(CoordinatorMembers nodes, NodeAnnouncement announcement) {
        if (announcement.stage() != NodeAnnouncement.Stage.NEW && !nodes.hasLeft(announcement.id())) {
            throw new Refusal("REFUSED " + announcement.node() + " belongs to another cluster"
                    + (announcement.cluster() == null
                            ? ""
                            : ", " + announcement.cluster().id())
                    + "; start it with an empty data folder");
        }
        return announcement.node(); // The state refuses a node that has left.
    }

    /** Refuses a change that Raft could not complete, because no majority of the nodes would be reachable. */
    private void checkMajority(CoordinatorMembers nodes, @Nullable Node joining, @Nullable Node leaving) {
        List<Node> after = new ArrayList<>(nodes.members());
        if (leaving != null) {
            after.remove(nodes.node(leaving.id()));
        }
        if (joining != null && nodes.node(joining.id()) == null) {
            after.add(joining);
        }
        Set<Long> reachable = peers.reachable();
        List<String> unreachable = after.stream()
                .filter(node -> !reachable.contains(node.id()))
                .map(Node::toString)
                .toList();
        int present = after.size() - unreachable.size();
        if (!after.equals(nodes.members()) && !after.isEmpty() && present <= after.size() / 2) {
            throw new Refusal("REFUSED only " + present + " of " + after.size()
                    + " nodes would be reachable after this change, which is"
                    + " no majority, and no command could succeed; unreachable: " + String.join(", ", unreachable)
                    + "; bring them back, or remove or replace them first");
        }
    }
}

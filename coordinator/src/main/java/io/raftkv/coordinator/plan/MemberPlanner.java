package io.raftkv.coordinator.plan;

import io.raftkv.coordinator.state.Command;
import io.raftkv.coordinator.state.CoordinatorMembers;
import io.raftkv.coordinator.state.Inventory;
import io.raftkv.coordinator.state.Inventory.Server;
import io.raftkv.coordinator.state.Node;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Computes the next change of the coordinator's members in a cluster of nodes. They follow the groups: three nodes of the groups are members,
 * and a node that has left its group, or lost its data folder, is replaced. Coordinators that run in a process of their own stay.
 *
 * <p>Threads: any; immutable.
 *
 * @param reachable the ids of the coordinator nodes that the leader reaches, with its own
 * @param waiting the reachable coordinator nodes that belong to no cluster
 */
public record MemberPlanner(Inventory cluster, CoordinatorMembers members, Set<Long> reachable, List<Node> waiting) {
    /** Returns what to do now, or null. */
    public Command.@Nullable ChangeNodes plan() {
        CoordinatorMembers.Change pending = members.change();
        if (pending != null) {
            Node joins = pending.cancelled() ? null : pending.joins();
            return joins != null && isGone(joins) ? new Command.ChangeNodes(null, joins.id()) : null;
        }
        return Stream.concat(members.members().stream().map(this::replacementOf), Stream.of(addition()))
                .filter(change -> change != null && keepsMajority(change))
                .findFirst()
                .orElse(null);
    }

    /** Returns whether a new member will not come. Its change would never end, and no other one could begin. */
    private boolean isGone(Node joins) {
        return !reachable.contains(joins.id()) && (isOutside(joins) || successorOf(joins) != null);
    }

    private Command.@Nullable ChangeNodes replacementOf(Node member) {
        if (isOutside(member) && members.members().size() > wantedSize() && wantedSize() > 0) {
            return new Command.ChangeNodes(null, member.id());
        }
        Node successor = isOutside(member) ? candidate(member) : successorOf(member);
        return successor == null ? null : new Command.ChangeNodes(successor, member.id());
    }

    /** A single member stays alone until both others are there, because two members are less available than one. */
    private Command.@Nullable ChangeNodes addition() {
        int size = members.members().size();
        boolean areNodes = members.members().stream().allMatch(member -> nodeOf(member) != null);
        return areNodes && size < wantedSize() && size + candidates().count() >= Inventory.GROUP_SIZE
                ? new Command.ChangeNodes(candidate(null), 0)
                : null;
    }

    /** Returns the nodes on which members should run. */
    private Stream<Server> wanted() {
        return cluster.servers().values().stream().filter(node -> node.isNode() && node.gid() != 0);
    }

    private long wantedSize() {
        return Math.min(Inventory.GROUP_SIZE, wanted().count());
    }

    private @Nullable Server nodeOf(Node coordinator) {
        return cluster.servers().values().stream()
                .filter(node -> node.runs(coordinator))
                .findFirst()
                .orElse(null);
    }

    private boolean isOutside(Node member) {
        Server node = nodeOf(member);
        return node != null && node.gid() == 0 && !cluster.map().groups().isEmpty();
    }

    /** Returns the new coordinator node at the address of one that is gone: its node has lost its data folder. */
    private @Nullable Node successorOf(Node member) {
        return reachable.contains(member.id()) || nodeOf(member) == null
                ? null
                : newNodes()
                        .filter(node -> node.address().equals(member.address()))
                        .findFirst()
                        .orElse(null);
    }

    private Stream<Node> newNodes() {
        return waiting.stream().filter(node -> !members.hasLeft(node.id()) && members.node(node.id()) == null);
    }

    private Stream<Node> candidates() {
        return newNodes()
                .filter(candidate ->
                        wanted().anyMatch(node -> node.runs(candidate) && node.isUp() && !node.isRetiring()))
                .filter(candidate -> members.members().stream()
                        .noneMatch(member -> member.address().equals(candidate.address())));
    }

    /** Returns the candidate from the zone with the fewest members that stay. */
    private @Nullable Node candidate(@Nullable Node leaving) {
        List<String> zones = members.members().stream()
                .filter(member -> !member.equals(leaving))
                .map(this::zoneOf)
                .filter(zone -> !zone.isEmpty())
                .toList();
        return candidates()
                .min(Comparator.comparingInt((Node node) -> Collections.frequency(zones, zoneOf(node)))
                        .thenComparing(Node::address))
                .orElse(null);
    }

    private String zoneOf(Node coordinator) {
        Server node = nodeOf(coordinator);
        return node == null ? "" : node.zone();
    }

    private boolean keepsMajority(Command.ChangeNodes change) {
        List<Long> after = Stream.concat(members.members().stream(), Stream.ofNullable(change.joins()))
                .map(Node::id)
                .filter(id -> id != change.leaves())
                .toList();
        return 2 * after.stream().filter(reachable::contains).count() > after.size();
    }
}

package io.raftkv.coordinator.plan;

import io.raftkv.coordinator.state.Command;
import io.raftkv.coordinator.state.Inventory;
import io.raftkv.coordinator.state.Inventory.Server;
import io.raftkv.coordinator.state.Node;
import io.raftkv.coordinator.state.NodeGoal;
import io.raftkv.protocol.Plan;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Computes the next change of the groups of nodes: the first group, the departure of a node that retires, the filling of a small group, and a
 * further group, in this order. It changes no group that has separate KV servers, except to take a node out.
 *
 * <p>Threads: any; {@link #plan} shares no state.
 */
public final class GroupPlanner {
    /**
     * @param action what to do now; null for nothing
     * @param steps this action, and those that must wait
     */
    public record Decision(Command.@Nullable PlaceNodes action, List<Plan.Step> steps) {}

    private final Inventory cluster;
    private final Function<Command, @Nullable String> shortage;
    private final List<Server> spares;
    private final List<Plan.Step> steps = new ArrayList<>();
    private Command.@Nullable PlaceNodes action;

    private GroupPlanner(Inventory cluster, Function<Command, @Nullable String> shortage) {
        this.cluster = cluster;
        this.shortage = shortage;
        this.spares = cluster.spares().stream().filter(Server::isNode).toList();
    }

    /**
     * @param coordinators the members of the coordinator
     * @param shortage returns what a server would lack after a command; null if all shards fit
     */
    public static Decision plan(
            Inventory cluster, List<Node> coordinators, Function<Command, @Nullable String> shortage) {
        GroupPlanner planner = new GroupPlanner(cluster, shortage);
        if (cluster.map().groups().isEmpty()) {
            planner.formFirstGroup(coordinators);
        } else {
            planner.members().filter(Server::isRetiring).forEach(planner::retire);
            cluster.map().groups().keySet().forEach(planner::fill);
            planner.formFurtherGroup();
        }
        return new Decision(planner.action, List.copyOf(planner.steps));
    }

    private Stream<Server> members() {
        return cluster.servers().values().stream().filter(server -> server.gid() != 0);
    }

    /** All founders belong to it. So no write of a cluster of three ever has a single copy. */
    private void formFirstGroup(List<Node> coordinators) {
        List<Server> founders = spares.stream()
                .filter(node -> coordinators.stream().anyMatch(node::runs))
                .toList();
        if (!founders.isEmpty() && founders.size() == coordinators.size()) {
            place(1, founders, "form group 1 of " + names(founders), "they have founded the cluster");
        }
    }

    private void retire(Server node) {
        String what = Plan.Step.retirementOf(node.address());
        int gid = node.gid();
        List<Server> rest =
                cluster.group(gid).stream().filter(other -> !other.equals(node)).toList();
        boolean isAwaited = !cluster.movingTo(gid).isEmpty() && !cluster.movesWithout(node);
        if (isMoving() && !isAwaited) {
            leave(what, "a move must end first");
        } else if (!spares.isEmpty()) {
            List<Server> next = filled(rest, spares, rest.size() + 1);
            place(gid, next, what, next.get(rest.size()).address() + " takes its place");
        } else if (cluster.map().groups().size() > 1) {
            dissolve(gid, what);
        } else if (!rest.isEmpty()
                && (node.goal() == NodeGoal.RETIRE_BY_FORCE || rest.size() != Inventory.GROUP_SIZE - 1)) {
            shrink(gid, rest, what);
        } else {
            leave(what, "no node can take its place; start one with --join");
        }
    }

    private void shrink(int gid, List<Server> rest, String what) {
        if (Inventory.isMajorityUp(rest)) {
            place(gid, rest, what, "no node takes its place");
        } else {
            List<Server> down = rest.stream().filter(other -> !other.isUp()).toList();
            leave(what, "the others would have no majority while " + names(down) + " is down");
        }
    }

    private void dissolve(int gid, String what) {
        List<Server> down =
                members().filter(other -> other.gid() != gid && !other.isUp()).toList();
        if (down.isEmpty()) {
            place(gid, List.of(), what, "no node takes its place, so the other groups get the shards of group " + gid);
        } else {
            leave(what, "its shards would move to " + names(down) + ", which is down");
        }
    }

    /** A group never grows to two members: the loss of either would stop it. */
    private void fill(int gid) {
        List<Server> group = cluster.group(gid);
        int missing = Inventory.GROUP_SIZE - group.size();
        boolean staysAsItIs = group.stream().allMatch(member -> member.isNode() && !member.isRetiring());
        if (missing > 0 && missing <= spares.size() && staysAsItIs && !isMoving()) {
            List<Server> next = filled(group, spares, Inventory.GROUP_SIZE);
            String added = names(next.subList(group.size(), next.size()));
            place(gid, next, "add " + added + " to group " + gid, "three nodes survive the loss of one");
        }
    }

    /** Keeps a spare node for each server that is down. */
    private void formFurtherGroup() {
        List<Server> free = spares.stream().filter(node -> !node.staysSpare()).toList();
        long needed = members().filter(member -> !member.isUp()).count();
        if (free.size() < Inventory.GROUP_SIZE
                || spares.size() - needed < Inventory.GROUP_SIZE
                || !steps.isEmpty()
                || isMoving()) {
            return;
        }
        List<Server> group = filled(List.of(), free, Inventory.GROUP_SIZE);
        int gid = cluster.map().groups().lastKey() + 1;
        String what = "form group " + gid + " of " + names(group);
        Optional<String> zone =
                Inventory.vitalZone(group.stream().map(Server::zone).toList());
        if (zone.isPresent() && !members().allMatch(member -> member.zone().equals(zone.get()))) {
            leave(what, "it would not survive the loss of zone " + zone.get() + "; start a node in another zone");
        } else {
            place(gid, group, what, "three nodes are spare");
        }
    }

    /** A new map would abort the moves. */
    private boolean isMoving() {
        return cluster.map().groups().keySet().stream()
                .anyMatch(gid -> !cluster.movingTo(gid).isEmpty());
    }

    /** Adds nodes to a group, each from the zone of which it has the fewest members. There must be enough. */
    private static List<Server> filled(List<Server> group, List<Server> candidates, int size) {
        List<Server> next = new ArrayList<>(group);
        Comparator<Server> byZone = Comparator.comparingLong(node -> next.stream()
                .filter(member -> !member.zone().isEmpty() && member.zone().equals(node.zone()))
                .count());
        while (next.size() < size) {
            next.add(candidates.stream()
                    .filter(node -> !next.contains(node))
                    .min(byZone)
                    .orElseThrow());
        }
        return next;
    }

    private void place(int gid, List<Server> group, String what, String reason) {
        List<String> addresses = group.stream().map(Server::address).toList();
        Command.PlaceNodes command = new Command.PlaceNodes(cluster.map().version(), gid, addresses, what, reason);
        String missing = shortage.apply(command);
        if (missing != null) {
            leave(what, missing);
        } else if (action == null) {
            action = command;
            steps.add(new Plan.Step(0, what, reason));
        }
    }

    private void leave(String what, String reason) {
        steps.add(new Plan.Step(Plan.Step.NOT_PLANNED, what, reason));
    }

    private static String names(List<Server> nodes) {
        return nodes.stream().map(Server::address).collect(Collectors.joining(", "));
    }
}

package io.raftkv.coordinator.state;

import io.raftkv.coordinator.wire.WireReader;
import io.raftkv.coordinator.wire.WireWriter;
import io.raftkv.protocol.FeatureLevel;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The nodes of the coordinator itself, their addresses, and the change of the nodes that was requested, one at a time. Only the Raft
 * configuration determines the voters: the leader changes it until it matches {@link #target}, and then {@linkplain #complete
 * completes} the change. The request is replicated, so it survives the leader that accepted it.
 *
 * <p>Threads: the group's loop; a copy is used by one thread.
 */
public final class CoordinatorMembers {
    /** More nodes make each write slower, and the data no safer. */
    public static final int MAX_NODES = 9;

    private TreeMap<Long, Node> members = new TreeMap<>();
    /** Nodes whose ids cannot be used again, because their votes may have been deleted with their data. */
    private TreeMap<Long, Node> removed = new TreeMap<>();

    private @Nullable Change change;
    private long version;

    /**
     * A change that is not complete. If no node joins or leaves, all members become voters, see {@link #recover}.
     *
     * @param version of this change; also the map version of the Raft configuration
     * @param joins the node that is added, or null
     * @param leaves the id of the node that is removed, or 0
     * @param cancelled whether an operator has cancelled the change; it completes nevertheless if it is too late
     */
    public record Change(long version, @Nullable Node joins, long leaves, boolean cancelled) {
        static void write(WireWriter out, Change change) {
            out.i64(change.version)
                    .optional(change.joins, Node::write)
                    .i64(change.leaves)
                    .bool(change.cancelled);
        }

        static Change read(WireReader in) {
            return new Change(in.i64(), in.optional(Node::read), in.i64(), in.bool());
        }

        boolean joins(long id) {
            return joins != null && joins.id() == id;
        }
    }

    /** Returns the members of a new cluster. */
    static CoordinatorMembers of(Collection<Node> founders) {
        CoordinatorMembers first = new CoordinatorMembers();
        founders.forEach(node -> first.members.put(node.id(), node));
        return first;
    }

    /** Returns the number of changes that were requested. */
    public long version() {
        return version;
    }

    /** Returns the pending change, or null. */
    public @Nullable Change change() {
        return change;
    }

    /** Returns the members after the last complete change, by id. */
    public List<Node> members() {
        return List.copyOf(members.values());
    }

    /** Returns the lowest feature level of a member. */
    public int lowestLevel() {
        return members.values().stream().mapToInt(Node::level).min().orElse(FeatureLevel.FIRST);
    }

    /** Returns the members and the node that is being added, by id. */
    public List<Node> all() {
        TreeMap<Long, Node> all = new TreeMap<>(members);
        if (change != null && change.joins() != null) {
            all.put(change.joins().id(), change.joins());
        }
        return List.copyOf(all.values());
    }

    /** Returns the nodes that shall be voters after the pending change, by id. */
    public List<Node> target() {
        return change == null || change.cancelled()
                ? members()
                : all().stream().filter(node -> node.id() != leaving()).toList();
    }

    private long leaving() {
        return change == null ? 0 : change.leaves();
    }

    /** Returns a member or the node that is being added; null if there is none with this id. */
    public @Nullable Node node(long id) {
        return find(all(), id);
    }

    /**
     * Returns a node by its address or hexadecimal id. If several nodes match, the node that is being added comes
     * first, then members, then removed nodes.
     */
    public @Nullable Node named(String name) {
        List<Node> candidates = new ArrayList<>();
        if (change != null && change.joins() != null) {
            candidates.add(change.joins());
        }
        candidates.addAll(members.values());
        candidates.addAll(removed.values());
        return candidates.stream()
                .filter(node -> node.isNamed(name))
                .findFirst()
                .orElse(null);
    }

    /** Returns whether the node was removed, or its addition was cancelled. Its id cannot be used again. */
    public boolean hasLeft(long id) {
        return removed.containsKey(id);
    }

    private static @Nullable Node find(List<Node> nodes, long id) {
        return nodes.stream().filter(node -> node.id() == id).findFirst().orElse(null);
    }

    /**
     * Begins or cancels a change. A request that is pending or complete already has no further effect.
     *
     * @return the version of the change
     * @throws Refusal if the change is not possible
     */
    long change(Command.ChangeNodes request) {
        Change current = change;
        if (isIncluded(request)) {
            return version;
        }
        if (current != null && isOpposite(request, current)) {
            change = new Change(current.version(), current.joins(), current.leaves(), true);
            return version;
        }
        if (current != null) {
            throw Refusal.refused("another change of the nodes is pending: " + describe(current));
        }
        checkJoining(request);
        if (request.leaves() != 0 && !members.containsKey(request.leaves())) {
            throw Refusal.refused("node " + Long.toHexString(request.leaves()) + " is not a member");
        }
        int size = members.size() + (request.joins() == null ? 0 : 1) - (request.leaves() == 0 ? 0 : 1);
        if (size == 0) {
            throw Refusal.refused("the last node cannot be removed, because all data of the coordinator would be lost");
        } else if (size > MAX_NODES) {
            throw Refusal.refused("there are " + MAX_NODES + " nodes, which is the maximum; replace a node instead");
        }
        change = new Change(++version, request.joins(), request.leaves(), false);
        return version;
    }

    /** Returns whether the request removes the node that is being added, or adds the node that is being removed. */
    private static boolean isOpposite(Command.ChangeNodes request, Change current) {
        Node joins = request.joins();
        return joins == null
                ? current.joins(request.leaves())
                : request.leaves() == 0 && joins.id() == current.leaves();
    }

    private boolean isIncluded(Command.ChangeNodes request) {
        List<Node> target = target();
        return (request.joins() == null || find(target, request.joins().id()) != null)
                && (request.leaves() == 0
                        || (find(target, request.leaves()) == null
                                && (leaving() == request.leaves() || removed.containsKey(request.leaves()))));
    }

    private void checkJoining(Command.ChangeNodes request) {
        Node joins = request.joins();
        if (joins == null) {
            return;
        }
        if (removed.containsKey(joins.id())) {
            throw Refusal.refused(
                    joins + " was removed from the cluster, and its id cannot be used again; start it with an"
                            + " empty data folder, and add it again");
        }
        for (Node member : members.values()) {
            if (member.address().equals(joins.address()) && member.id() != request.leaves()) {
                throw Refusal.refused("node " + Long.toHexString(joins.id()) + " is new, but " + member
                        + " is a member with the same address; if that member lost its data folder, replace it:"
                        + " raftkv ctl coordinator replace " + joins.address() + " " + joins.address());
            }
        }
    }

    /** Describes a change and how to cancel it. */
    public String describe(Change pending) {
        Node joins = pending.joins();
        if (joins == null && pending.leaves() == 0) {
            return "the nodes that survived become voters again";
        }
        Node leaves = members.get(pending.leaves());
        String what = joins == null
                ? leaves + " is being removed"
                : leaves == null ? joins + " is being added" : joins + " is replacing " + leaves;
        if (pending.cancelled()) {
            return what + ", which is being cancelled";
        }
        String opposite =
                joins != null ? "remove " + joins.address() : leaves != null ? "add " + leaves.address() : "list";
        return what + "; to cancel it before the new node votes, run: raftkv ctl coordinator " + opposite;
    }

    /**
     * Completes a change. Every node that is not among the voters has left.
     *
     * @throws Refusal if a voter is not known
     */
    void complete(Command.CompleteNodeChange command) {
        if (change == null || change.version() != command.version()) {
            return; // Two leaders have completed the same change.
        }
        List<Node> all = all();
        if (!all.stream().map(Node::id).toList().containsAll(command.voters())) {
            throw Refusal.refused("the voters " + command.voters() + " include a node that is not known");
        }
        change = null;
        keepOnly(command.voters(), all);
    }

    private void keepOnly(List<Long> ids, List<Node> nodes) {
        members = new TreeMap<>();
        for (Node node : nodes) {
            (ids.contains(node.id()) ? members : removed).put(node.id(), node);
        }
    }

    /**
     * Removes the nodes that a forced recovery has given up, and begins a change without joining and leaving nodes, because the
     * recovery left some of the {@code survivors} without a vote.
     */
    void recover(List<Long> survivors) {
        keepOnly(survivors, all());
        change = new Change(++version, null, 0, false);
    }

    /** Replaces the address and the level of a member; refused if another node has the new address. */
    void update(Node moved) {
        if (!members.containsKey(moved.id())) {
            throw Refusal.refused(moved + " is not a member");
        }
        for (Node other : all()) {
            if (other.address().equals(moved.address()) && other.id() != moved.id()) {
                throw Refusal.refused(moved.address() + " is the address of " + other);
            }
        }
        members.put(moved.id(), moved);
    }

    CoordinatorMembers copy() {
        CoordinatorMembers copy = new CoordinatorMembers();
        copy.members.putAll(members);
        copy.removed.putAll(removed);
        copy.change = change;
        copy.version = version;
        return copy;
    }

    void write(WireWriter out) {
        out.i64(version).list(members.values(), Node::write).list(removed.values(), Node::write);
        out.optional(change, Change::write);
    }

    static CoordinatorMembers read(WireReader in) {
        CoordinatorMembers stored = new CoordinatorMembers();
        stored.version = in.i64();
        in.list(Node::read).forEach(node -> stored.members.put(node.id(), node));
        in.list(Node::read).forEach(node -> stored.removed.put(node.id(), node));
        stored.change = in.optional(Change::read);
        return stored;
    }

    @Override
    public String toString() {
        return members.values().stream().map(Node::address).collect(Collectors.joining(", "));
    }
}

package io.raftkv.protocol;

import io.raftkv.config.HostPort;
import io.raftkv.resp.Fields;
import io.raftkv.resp.RespValue;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The coordinator's nodes, as its leader sees them.
 *
 * @param version counts the requested changes of the nodes
 * @param change the pending change in words, or null if no change is pending
 * @param term the Raft term
 * @param commit the index of the last committed entry
 * @param last the index of the last entry
 * @param nodes the members, then the node that is being added, then those that wait to be added
 */
public record CoordinatorNodes(
        long version, @Nullable String change, long term, long commit, long last, List<Row> nodes) {
    public CoordinatorNodes {
        nodes = List.copyOf(nodes);
    }

    /** Returns the node with this address or hexadecimal id, or null. */
    public @Nullable Row node(String name) {
        return nodes.stream().filter(row -> row.isNamed(name)).findFirst().orElse(null);
    }

    /**
     * A node.
     *
     * @param id random, kept in the node's data folder
     * @param address at which the node serves clients
     * @param state one of
     *     <ul>
     *       <li>{@code leader}, {@code follower}, {@code unreachable}
     *       <li>{@code learner}: receives the log, and does not vote
     *       <li>{@code joining}, {@code leaving}: the change has not begun, or is nearly complete
     *       <li>{@code waiting}: new, and not added
     *       <li>{@code removed}
     *     </ul>
     * @param match the last index of the leader's log that is known to be on this node's disk; null if none is known
     */
    public record Row(
            long id, String address, String state, @Nullable Long match) {
        /** Returns whether {@code name} is the node's address, in any spelling, or its hexadecimal id. */
        public boolean isNamed(String name) {
            HostPort parsed = HostPort.parseOrNull(name);
            return parsed == null
                    ? Long.toHexString(id).equals(name)
                    : parsed.toString().equals(address);
        }

        /** Returns whether the node votes and is reachable. */
        public boolean isVoter() {
            return state.equals("leader") || state.equals("follower");
        }

        private static Row of(RespValue reply) {
            List<RespValue> row = reply.asRow(4);
            RespValue match = row.get(3);
            return new Row(
                    ServerId.of(row.get(0)),
                    row.get(1).asText(),
                    row.get(2).asText(),
                    match.isNull() ? null : match.asLong());
        }

        private RespValue toReply() {
            return RespValue.array(
                    ServerId.toReply(id),
                    RespValue.bulk(address),
                    RespValue.bulk(state),
                    match == null ? RespValue.nil() : RespValue.integer(match));
        }
    }

    /** Reads the reply to {@code COORD.NODES}. */
    public static CoordinatorNodes of(RespValue reply) {
        Fields fields = Fields.of(reply);
        String change = fields.text("change");
        return new CoordinatorNodes(
                fields.number("version"),
                change,
                fields.number("term"),
                fields.number("commit"),
                fields.number("last"),
                membersFirst(fields.list("nodes", Row::of), change));
    }

    /**
     * A leader of 0.4 or earlier lists a new node among the members, by id. During a replacement at one address, only the text of the change
     * says which of the two nodes is new.
     */
    private static List<Row> membersFirst(List<Row> rows, @Nullable String change) {
        Predicate<Row> replaces = row -> change != null
                && change.startsWith(row.address + " (node " + Long.toHexString(row.id) + ") is replacing ");
        Predicate<Row> isOutside = row -> row.state.equals("waiting") || row.state.equals("removed");
        return rows.stream()
                .sorted(Comparator.<Row, Boolean>comparing(isOutside::test).thenComparing(replaces::test))
                .toList();
    }

    /** Returns the form that {@link #of} reads. */
    public RespValue toReply() {
        return new Fields()
                .add("version", version)
                .add("change", change)
                .add("term", term)
                .add("commit", commit)
                .add("last", last)
                .add("nodes", nodes, Row::toReply)
                .toReply();
    }
}

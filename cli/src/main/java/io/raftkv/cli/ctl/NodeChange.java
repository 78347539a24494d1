package io.raftkv.cli.ctl;

import io.raftkv.callback.CoordinatorException;
import io.raftkv.protocol.CoordinatorNodes;
import io.raftkv.transfer.Poll;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Requests a change of the coordinator's nodes and waits until it is done. The coordinator stores the request, so the change
 * continues if this process ends, and requesting it again is harmless.
 *
 * <p>Threads: one.
 */
final class NodeChange {
    private static final Duration PAUSE = Duration.ofMillis(100);
    /** Errors after which the same request may be repeated. */
    private static final Set<String> RETRYABLE = Set.of(
            CoordinatorException.NOT_READY,
            CoordinatorException.NO_LEADER,
            CoordinatorException.BUSY,
            CoordinatorException.TIMEOUT);

    private final CtlSession session;
    private final @Nullable String joins;
    private final @Nullable String leaves;
    private final Duration longest;
    private final Poll poll;
    private String printed = "";
    /** The id of the node that shall leave, or of a known one that shall be added. Its address may soon name another node. */
    private @Nullable Long subject;

    NodeChange(CtlSession session, @Nullable String joins, @Nullable String leaves, Duration longest) {
        this.session = session;
        this.joins = joins;
        this.leaves = leaves;
        this.longest = longest;
        this.poll = new Poll(PAUSE, longest);
    }

    /** Carries out the change. Returns the message for the user. */
    String carryOut() {
        Long version = null; // Null until the coordinator has stored the request.
        while (true) {
            String trouble;
            try {
                version = version == null ? Long.valueOf(request()) : version;
                CoordinatorNodes nodes = session.coordinator().nodes();
                if (nodes.change() == null || nodes.version() > version) {
                    return result(nodes);
                }
                trouble = nodes.change();
                progress(nodes);
            } catch (CoordinatorException e) {
                if (!RETRYABLE.contains(e.code())) {
                    throw e;
                }
                trouble = String.valueOf(e.getMessage());
                if (version == null) {
                    print("waiting: " + trouble);
                }
            }
            pause((version == null
                            ? "the change has not started: "
                            : "the change continues; to watch it: coordinator list; ")
                    + trouble);
        }
    }

    private long request() {
        CoordinatorNodes before = session.coordinator().nodes();
        if (leaves != null && subject != null && !isMember(before, subject)) {
            return before.version(); // The reply to an earlier try was lost.
        }
        subject = subject(before);
        if (joins == null) {
            return session.coordinator().removeNode(String.valueOf(leaves));
        }
        return leaves == null
                ? session.coordinator().addNode(joins)
                : session.coordinator().replaceNode(leaves, joins);
    }

    private static List<CoordinatorNodes.Row> members(CoordinatorNodes nodes) {
        return nodes.nodes().stream()
                .filter(row -> !row.state().equals("waiting") && !row.state().equals("removed"))
                .toList();
    }

    private static boolean isMember(CoordinatorNodes nodes, long id) {
        return members(nodes).stream().anyMatch(row -> row.id() == id);
    }

    /** Of two nodes with one address, a replacement means the member, and other requests mean the node that is being added. */
    private @Nullable Long subject(CoordinatorNodes nodes) {
        return members(nodes).stream()
                .filter(row -> row.isNamed(String.valueOf(leaves != null ? leaves : joins)))
                .map(CoordinatorNodes.Row::id)
                .reduce((member, added) -> joins != null && leaves != null ? member : added)
                .orElse(null);
    }

    private String result(CoordinatorNodes nodes) {
        List<CoordinatorNodes.Row> members = members(nodes);
        if (leaves != null && subject != null && isMember(nodes, subject)) {
            throw new IllegalStateException(leaves + " has not left: the request was cancelled, or came too late");
        } else if (joins != null && members.stream().noneMatch(row -> row.isNamed(joins))
                || leaves == null && subject != null && !isMember(nodes, subject)) {
            throw new IllegalStateException(joins + " was not added: the request was cancelled, or came too late");
        }
        String names = members.stream().map(CoordinatorNodes.Row::address).collect(Collectors.joining(", "));
        return "ok, " + members.size() + (members.size() == 1 ? " node: " : " nodes: ") + names + advice(members);
    }

    private static String advice(List<CoordinatorNodes.Row> members) {
        String dead = members.stream()
                .filter(row -> row.state().equals("unreachable"))
                .map(row -> "\n" + row.address() + " is unreachable; if it does not come back: coordinator remove "
                        + row.address())
                .collect(Collectors.joining());
        int size = members.size();
        return size % 2 != 0 && size > 1
                ? dead
                : dead + "\n" + size
                        + (size == 1
                                ? " node survives no failure"
                                : " nodes survive no more failures than "
                                        + (size == 2 ? "1 node" : size - 1 + " nodes"))
                        + "; use 3 or 5 nodes: coordinator add another node, or coordinator remove one";
    }

    private void progress(CoordinatorNodes nodes) {
        String name = String.valueOf(joins != null ? joins : leaves);
        nodes.nodes().stream()
                .filter(row -> row.isNamed(name))
                .findFirst()
                .ifPresent(row -> print(row.address() + ": " + row.state()));
    }

    private void print(String line) {
        if (!line.equals(printed)) {
            printed = line;
            session.print(line);
        }
    }

    private void pause(String trouble) {
        try {
            if (!poll.next()) {
                throw new IllegalStateException("not done after " + longest.toMillis() + " ms; " + trouble);
            }

        } catch (InterruptedIOException e) {
            throw new IllegalStateException("interrupted while waiting; " + trouble, e);
        }
    }
}

package io.raftkv.raft.sim.checks;

import io.raftkv.raft.sim.Model;
import io.raftkv.raft.sim.Operation;
import io.raftkv.raft.sim.SimFailure;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * Decides whether a history is linearizable: whether the operations have an order that explains all results, and in
 * which no operation precedes another one that had returned before it was called. Each key is checked separately, by
 * the algorithm of Wing and Gong with the cache of Lowe ("Testing for linearizability", 2017): a set of operations that
 * has led to a state is not tried again.
 *
 * <p>An operation with an unknown outcome may take effect at any time after its call, or never.
 */
public final class LinearizabilityChecker<I> {
    /** The search fails above this number of states. Histories of the simulator need far fewer. */
    private static final int MAX_STATES = 2_000_000;

    private final Model<I> model;
    private final List<Operation<I>> operations;
    private final Node head;
    private final BitSet linearized = new BitSet();
    private final Set<Visited> visited = new HashSet<>();
    /** The number of the operation for each input with a known result. */
    private final Map<I, Integer> numbers = new IdentityHashMap<>();

    private int knownLeft;
    /** The latest return for which the search has found no place. */
    private Node obstacle;

    private LinearizabilityChecker(Model<I> model, List<Operation<I>> operations) {
        this.model = model;
        this.operations = operations;
        this.knownLeft = (int) operations.stream().filter(Operation::isKnown).count();
        this.head = link(operations);
        for (int i = 0; i < operations.size(); i++) {
            if (operations.get(i).isKnown()) {
                numbers.put(operations.get(i).input(), i);
            }
        }
    }

    /** Returns a description of the violation, or empty if the history is linearizable. */
    public static <I> Optional<String> check(Collection<Operation<I>> history, Model<I> model) {
        Map<String, List<Operation<I>>> byKey = new TreeMap<>();
        for (Operation<I> operation : history) {
            byKey.computeIfAbsent(model.key(operation.input()), key -> new ArrayList<>())
                    .add(operation);
        }
        for (Map.Entry<String, List<Operation<I>>> key : byKey.entrySet()) {
            List<Operation<I>> relevant = model.relevant(key.getValue());
            LinearizabilityChecker<I> checker = new LinearizabilityChecker<>(model, relevant);
            if (!checker.search()) {
                return Optional.of("no order of these operations on " + key.getKey() + " explains their results:"
                        + lines(key.getValue()) + "\nthe search ends at " + relevant.get(checker.obstacle.operation));
            }
        }
        return Optional.empty();
    }

    private boolean search() {
        Deque<Choice> path = new ArrayDeque<>();
        Object state = null;
        Node node = first();
        while (knownLeft > 0) {
            if (node != null) {
                Model.Step next = next(node, state);
                if (next != null && remember(node, next.state())) {
                    path.push(new Choice(node, state, !Objects.equals(next.state(), state)));
                    state = next.state();
                    lift(node);
                    node = first();
                } else {
                    node = after(node);
                }
                continue;
            }
            // An operation has returned and has no place in the order yet. It must precede all later operations,
            // so the search backtracks.
            noteObstacle();
            Choice last = back(path);
            if (last == null) {
                return false;
            }
            state = last.stateBefore;
            node = after(last.node);
        }
        return true;
    }

    /**
     * Returns the first operation to try. An operation can be the next one in the order if it was called before all others have returned. Those
     * with an unknown outcome are tried last: most of them had no effect, or one that no result shows.
     */
    private Node first() {
        Node known = candidate(head.next, true);
        return known == null ? candidate(head.next, false) : known;
    }

    /** Returns the operation to try after {@code call}, or null. */
    private Node after(Node call) {
        boolean isKnown = call.match != null;
        Node next = candidate(call.next, isKnown);
        return next == null && isKnown ? candidate(head.next, false) : next;
    }

    private static Node candidate(Node from, boolean isKnown) {
        Node node = from;
        while (node != null && node.isCall() && (node.match != null) != isKnown) {
            node = node.next;
        }
        return node != null && node.isCall() ? node : null;
    }

    private void noteObstacle() {
        Node node = head.next;
        while (node.isCall()) {
            node = node.next;
        }
        if (obstacle == null || node.time > obstacle.time) {
            obstacle = node;
        }
    }

    /** Reverts the last choice. A step without an effect on the state was no choice, because it fits anywhere. */
    private Choice back(Deque<Choice> path) {
        while (!path.isEmpty()) {
            Choice last = path.pop();
            unlift(last.node);
            if (last.changed) {
                return last;
            }
        }
        return null;
    }

    /** Returns the effect of the operation, or null if its result does not match, or if it has no effect. */
    private Model.Step next(Node node, Object state) {
        Operation<I> operation = operations.get(node.operation);
        if (node.earlierTwin != null && !linearized.get(node.earlierTwin.operation)) {
            return null;
        }
        Model.Step step = model.step(state, operation.input());
        boolean fits = operation.isKnown()
                ? Objects.equals(operation.result(), step.result())
                : !Objects.equals(step.state(), state);
        return fits && !isTooEarly(node, state, step.state()) ? step : null;
    }

    private boolean isTooEarly(Node node, Object before, Object after) {
        for (I earlier : model.mustPrecede(operations.get(node.operation).input(), before, after)) {
            Integer number = numbers.get(earlier);
            if (number != null && number != node.operation && !linearized.get(number)) {
                return true;
            }
        }
        return false;
    }

    private boolean remember(Node node, Object state) {
        BitSet set = (BitSet) linearized.clone();
        set.set(node.operation);
        if (visited.size() > MAX_STATES) {
            throw new SimFailure(
                    "a history of " + operations.size() + " operations is too hard to check:" + lines(operations));
        }
        return visited.add(new Visited(set, state));
    }

    private void lift(Node call) {
        linearized.set(call.operation);
        call.unlink();
        if (call.match != null) {
            call.match.unlink();
            knownLeft--;
        }
    }

    private void unlift(Node call) {
        linearized.clear(call.operation);
        if (call.match != null) {
            call.match.relink();
            knownLeft++;
        }
        call.relink();
    }

    private static <I> Node link(List<Operation<I>> operations) {
        List<Node> nodes = new ArrayList<>();
        for (int i = 0; i < operations.size(); i++) {
            Operation<I> operation = operations.get(i);
            Node call = new Node(i, operation.called(), true);
            nodes.add(call);
            if (operation.isKnown()) {
                call.match = new Node(i, operation.returned(), false);
                nodes.add(call.match);
            }
        }
        // At equal times, calls precede returns, because such operations may overlap.
        nodes.sort(Comparator.<Node>comparingLong(node -> node.time).thenComparing(node -> !node.call));
        Node head = new Node(-1, 0, false);
        Node last = head;
        Map<I, Node> unknown = new HashMap<>();
        for (Node node : nodes) {
            if (node.call && node.match == null) {
                node.earlierTwin = unknown.put(operations.get(node.operation).input(), node);
            }
            last.next = node;
            node.previous = last;
            last = node;
        }
        return head;
    }

    private static <I> String lines(List<Operation<I>> operations) {
        StringBuilder text = new StringBuilder();
        operations.stream()
                .sorted(Comparator.comparingLong(operation -> operation.called()))
                .forEach(operation -> text.append("\n  ").append(operation));
        return text.toString();
    }

    private record Visited(BitSet linearized, Object state) {}

    private record Choice(Node node, Object stateBefore, boolean changed) {}

    /** A call or a return in the list of operations without a place, sorted by time. */
    private static final class Node {
        private final int operation;
        private final long time;
        private final boolean call;
        private Node match;
        /** The previous call with the same input, if both have an unknown outcome. It fits wherever this one does, so it is used first. */
        private Node earlierTwin;

        private Node previous;
        private Node next;

        Node(int operation, long time, boolean call) {
            this.operation = operation;
            this.time = time;
            this.call = call;
        }

        boolean isCall() {
            return call;
        }

        void unlink() {
            previous.next = next;
            if (next != null) {
                next.previous = previous;
            }
        }

        void relink() {
            previous.next = this;
            if (next != null) {
                next.previous = this;
            }
        }
    }
}

package io.raftkv.transfer.mirror;

import io.raftkv.protocol.Change;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Finds the two records of a RENAME or a MOVE: a departure, which deletes the old name, and an arrival.
 *
 * <p>Threads: any; no state.
 */
final class Moves {
    private static final Set<String> EVENTS = Set.of("rename", "renamenx", "move");

    private Moves() {}

    static boolean isDeparture(Change change) {
        return change.isDeletion() && EVENTS.contains(change.event());
    }

    static boolean isArrival(Change change) {
        return !change.isDeletion() && EVENTS.contains(change.event());
    }

    /** Returns whether the next page may have the other half of a move. */
    static boolean isOpen(List<Change> changes) {
        return changes.stream().filter(Moves::isDeparture).count()
                != changes.stream().filter(Moves::isArrival).count();
    }

    /** Returns the arrivals that may belong to the departure at an index: its neighbours, or else those of other shards. */
    static List<Change> arrivalsOf(List<Change> changes, int index) {
        Change departure = changes.get(index);
        List<Change> found = new ArrayList<>();
        for (Change other : changes.subList(Math.max(0, index - 1), Math.min(changes.size(), index + 2))) {
            if (isArrival(other) && other.shard() == departure.shard() && other.index() == departure.index()) {
                found.add(other);
            }
        }
        return found.isEmpty() ? changes.stream().filter(Moves::isArrival).toList() : found;
    }
}

package io.raftkv.raft.sim.careless;

import io.raftkv.raft.RaftException;
import io.raftkv.raft.sim.world.SimWorld;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Checks the calls and the commands of a run. Each call ends once. All replicas apply the same commands in the same order, each
 * once. An acknowledged command is among them, and a refused one is not.
 */
final class Ledger {
    private final SimWorld world;
    /** The names of the open calls, by their numbers. A command is the number of its call. */
    private final Map<Long, String> open = new TreeMap<>();

    private final List<Long> applied = new ArrayList<>();
    private final Set<Long> everApplied = new HashSet<>();
    private final Set<Long> refused = new HashSet<>();
    private final Map<String, Integer> counts = new TreeMap<>();
    private long lastCall;
    /** The number of commands up to the last one that was acknowledged. */
    private long acknowledged;

    Ledger(SimWorld world) {
        this.world = world;
    }

    /** Returns the number of a new call. */
    long begin(String name) {
        open.put(++lastCall, name);
        return lastCall;
    }

    void end(long call, RaftException failure) {
        String name = open.remove(call);
        check(name != null, "call " + call + " has ended twice");
        world.trace(() -> name + " " + call + " ends: " + failure);
        count(name + (failure == null ? " succeeded" : " failed"));
        if (failure != null && !(failure instanceof RaftException.OutcomeUnknown)) {
            refused.add(call);
            check(!everApplied.contains(call), "command " + call + " was applied, and is refused: " + failure);
        }
    }

    /** @param position the number of commands that the replica has applied before */
    void applied(long position, long command) {
        if (position == applied.size()) {
            applied.add(command);
            check(everApplied.add(command), "command " + command + " is applied twice");
            check(!refused.contains(command), "command " + command + " was refused, and is applied");
        }
        checkPlace(position, command);
    }

    void acknowledged(long position, long command) {
        checkPlace(position, command);
        acknowledged = Math.max(acknowledged, position + 1);
    }

    private void checkPlace(long position, long command) {
        check(
                position < applied.size() && applied.get((int) position) == command,
                "replicas differ: only one has command " + command + " at position " + position);
    }

    long acknowledged() {
        return acknowledged;
    }

    long applied() {
        return applied.size();
    }

    Map<Long, String> openCalls() {
        return open;
    }

    void count(String event) {
        counts.merge(event, 1, Integer::sum);
    }

    Map<String, Integer> counts() {
        return counts;
    }

    /** Fails the run, also if the library catches the exception. */
    void check(boolean holds, String otherwise) {
        if (!holds) {
            throw world.failure(otherwise);
        }
    }
}

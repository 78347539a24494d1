package io.raftkv.raft.sim.careless;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.sim.world.SimWorld;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The commands of the groups of a {@link ChangingRun}, by their origins. The replicas of one group execute the same ones. */
final class Histories {
    private record Executed(long number, boolean withSecondCodec) {}

    private final SimWorld world;
    private final Map<Long, List<Executed>> applied = new HashMap<>();
    private final Map<Long, Long> acknowledged = new HashMap<>();
    private long lastNumber;

    Histories(SimWorld world) {
        this.world = world;
    }

    long nextNumber() {
        return ++lastNumber;
    }

    private List<Executed> of(long origin) {
        return applied.computeIfAbsent(origin, none -> new ArrayList<>());
    }

    void applied(long origin, long position, long number, boolean withSecondCodec) {
        Executed command = new Executed(number, withSecondCodec);
        if (position == applied(origin)) {
            of(origin).add(command);
        }
        check(
                position < applied(origin) && of(origin).get((int) position).equals(command),
                "replicas differ: only one has " + command + " at position " + position);
    }

    long applied(long origin) {
        return of(origin).size();
    }

    /** @param result the position of the command */
    void acknowledged(long origin, Object result, long number) {
        check(result != null, "command " + number + " has succeeded, but was not executed");
        int position = Integer.parseInt(((Bytes) result).toUtf8());
        check(of(origin).get(position).number() == number, "command " + number + " has the result of another one");
        acknowledged.merge(origin, position + 1L, Math::max);
    }

    long acknowledged(long origin) {
        return acknowledged.getOrDefault(origin, 0L);
    }

    /** Fails the run, also if the library catches the exception. */
    void check(boolean holds, String otherwise) {
        if (!holds) {
            throw world.failure(otherwise);
        }
    }
}

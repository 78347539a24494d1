package io.raftkv.raft.sim.checks;

import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.core.Entry;
import io.raftkv.raft.sim.cluster.SimNode;
import io.raftkv.raft.sim.world.SimWorld;
import java.util.HashMap;
import java.util.Map;

/**
 * Checks that log time never decreases, and does not run faster than real time under one leader, whatever the wall
 * clocks do.
 */
final class LogTimeChecks {
    /** The maximum speed of the simulated monotonic clocks. */
    static final double FASTEST_CLOCK = 1.051;

    private static final long ALLOWANCE_MS = SimNode.LONGEST_ELECTION_MS + 1;

    /** The time at which a leader began to lead, and its log time at that moment. */
    private record Leadership(long term, long nanos, long timeMs) {}

    private final SimWorld world;
    private final Map<ReplicaId, Leadership> leaderships = new HashMap<>();

    LogTimeChecks(SimWorld world) {
        this.world = world;
    }

    /** Called when the leader of the entry's term has appended it. */
    void stamped(ReplicaId leader, Entry entry) {
        Leadership leadership = leaderships.get(leader);
        // Not every NO_OP is the first of its term: the barrier entry of a recovering replica is one too.
        boolean begins = entry.type() == Entry.Type.NO_OP && (leadership == null || leadership.term() != entry.term());
        if (begins || (leadership != null && leadership.timeMs() == 0)) {
            leaderships.put(leader, new Leadership(entry.term(), world.presentNanos(), entry.timeMs()));
        } else if (leadership != null) {
            double ledMs = (world.presentNanos() - leadership.nanos()) / 1e6;
            if (entry.timeMs() < leadership.timeMs()
                    || entry.timeMs() > leadership.timeMs() + ledMs * FASTEST_CLOCK + ALLOWANCE_MS) {
                throw world.failure("log time: " + leader + ", leader for " + ledMs + " ms since log time "
                        + leadership.timeMs() + ", stamps " + entry + " with " + entry.timeMs());
            }
        }
    }
}

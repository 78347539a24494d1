package io.raftkv.raft.sim.checks;

import io.raftkv.raft.Configuration;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.core.ConfigurationCodec;
import io.raftkv.raft.core.Entry;
import io.raftkv.raft.sim.SimFailure;
import io.raftkv.raft.sim.world.SimWorld;

/**
 * Checks that cluster time is right, although one server has a clock that is wrong by up to an hour and jumps. The clocks
 * of the others are wrong by up to a second. {@link CheckedStateMachine} checks that cluster time never goes back.
 */
public final class ClusterTimeChecks {
    /** The server whose clock may show any time. */
    public static final int WRONG_CLOCK = 1;
    /** The largest error of the other clocks. */
    public static final long MAX_ERROR_MS = 1000;
    /** The largest delay of the last messages in an idle group. */
    private static final long MAX_DELAY_MS = 500;

    private final SimWorld world;
    /** Whether the wrong clock could decide, because the group had too few other voters. */
    private boolean isSpoiled;

    ClusterTimeChecks(SimWorld world) {
        this.world = world;
    }

    /** Called when the leader of the entry's term has appended it. */
    void stamped(ReplicaId leader, Entry entry) {
        if (entry.type() == Entry.Type.CONFIGURATION) {
            Configuration configuration =
                    ConfigurationCodec.decode(entry.payload().asByteBuffer());
            isSpoiled |= !configuration.hasQuorum(voter -> voter.server() != WRONG_CLOCK);
        }
        checkNotAhead(leader, entry.clusterTimeMs());
    }

    void estimated(ReplicaId leader, long ms) {
        checkNotAhead(leader, ms);
        if (!isSpoiled && ms < world.rightTimeMs() - MAX_ERROR_MS - MAX_DELAY_MS) {
            throw failure(leader, ms);
        }
    }

    /**
     * The clock of a silent server continues at the speed of the leader's monotonic clock, which also advances during the present task.
     */
    void checkNotAhead(ReplicaId leader, long ms) {
        double driftMs = world.elapsedNanos() / 1e6 * (LogTimeChecks.FASTEST_CLOCK - 1);
        if (!isSpoiled && ms > world.presentTimeMs() + MAX_ERROR_MS + driftMs) {
            throw failure(leader, ms);
        }
    }

    private SimFailure failure(ReplicaId leader, long ms) {
        return world.failure("cluster time: it is " + world.presentTimeMs() + ", but leader " + leader + " has " + ms);
    }
}

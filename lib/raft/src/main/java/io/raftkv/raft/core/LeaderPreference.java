package io.raftkv.raft.core;

import io.raftkv.raft.GroupStatus.Role;
import io.raftkv.raft.ReplicaId;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Stores which replica should lead the group, and whether this replica may lead it. Any other leader transfers its
 * leadership to the preferred one, see {@link LeadershipTransfer}.
 *
 * <p>The preference is a hint for this replica alone; it is neither replicated nor stored on disk. A replica does not
 * campaign while it stands aside because its server is about to stop, nor while its disk has stalled, because its own
 * vote would not be written.
 *
 * <p>A preferred leader on a host with a bad network may be lost again and again, with an outage of the group each
 * time. So each loss doubles the time for which another leader leads before it transfers leadership back.
 *
 * <p>Threads: the group's loop.
 */
final class LeaderPreference {
    /** Unit: longest election time-outs. */
    static final int MIN_LEAD_TIME = 2;

    /** Limits the time to 2^8 election time-outs, about 5 minutes. */
    private static final int MAX_DOUBLINGS = 7;

    /** After this many election time-outs without a loss, one earlier loss no longer counts. */
    private static final int FORGIVES_AFTER = 500;

    private final ReplicaState state;
    private @Nullable ReplicaId preferred;
    private boolean standsAside;
    private @Nullable ReplicaId lastLeader;
    /** How often another leader took over from the preferred one without a transfer. */
    private int losses;

    private long forgivenNanos;

    LeaderPreference(ReplicaState state) {
        this.state = state;
    }

    /** Returns the replica that should lead; null if none is preferred. */
    @Nullable
    ReplicaId preferred() {
        return preferred;
    }

    /** Sets the preferred leader. Returns whether it has changed. */
    boolean prefer(@Nullable ReplicaId replica) {
        if (Objects.equals(replica, preferred)) {
            return false;
        }
        preferred = replica;
        losses = 0;
        return true;
    }

    boolean prefersSelf() {
        return state.self.equals(preferred);
    }

    /** Returns whether another voter should lead. */
    boolean prefersAnother() {
        return preferred != null
                && !prefersSelf()
                && state.configuration().voters().contains(preferred);
    }

    void standAside(boolean aside) {
        standsAside = aside;
    }

    boolean standsAside() {
        return standsAside;
    }

    /**
     * Returns whether this replica may become leader: its server is not about to stop, and its disk has not stalled.
     */
    boolean mayLead() {
        return !standsAside && !isDiskStalled();
    }

    boolean isDiskStalled() {
        return isDiskStalledFor(state.options.diskStallMs);
    }

    /** Returns whether the disk has not finished a write for {@code ms}; never if {@code ms} is 0. */
    boolean isDiskStalledFor(long ms) {
        return ms > 0 && state.durability.writingNanos(state.now()) >= TimeUnit.MILLISECONDS.toNanos(ms);
    }

    /** Returns whether {@code input} makes a hibernating leader transfer its leadership. */
    boolean wakes(Input input) {
        if (state.role() != Role.LEADER) {
            return false;
        }
        if (input instanceof Input.Shortage shortage) {
            return shortage.exists();
        }
        return input instanceof Input.PreferLeader preference
                ? preference.replica() != null
                        && !preference.replica().equals(preferred)
                        && !preference.replica().equals(state.self)
                : input instanceof Input.StandAside order && order.aside();
    }

    /**
     * Records the leader of the present term.
     *
     * @param byTransfer whether the previous leader transferred its leadership
     */
    void leads(ReplicaId leader, boolean byTransfer) {
        if (lastLeader != null && lastLeader.equals(preferred) && !leader.equals(preferred) && !byTransfer) {
            losses = Math.min(MAX_DOUBLINGS, recentLosses() + 1);
            forgivenNanos = state.now();
        }
        lastLeader = leader;
    }

    /** Returns whether this replica has had a leader since its start. */
    boolean hadLeader() {
        return lastLeader != null;
    }

    private int recentLosses() {
        long forgiven = (state.now() - forgivenNanos) / (FORGIVES_AFTER * state.options.electionMaxNanos());
        return (int) Math.max(0, losses - forgiven);
    }

    /**
     * Returns for how many election time-outs an elected leader leads before it transfers leadership to the preferred
     * one.
     */
    int minLeadTime() {
        return MIN_LEAD_TIME << recentLosses();
    }
}

package io.raftkv.raft.core;

import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;

/**
 * Decides when a replica without a leader campaigns (Raft §3.4), and for how long it refuses votes after a message from
 * its leader (§4.2.3).
 *
 * <p>In a group with leases, the leader relies on this time, see {@link Lease}. So neither a broken link nor a restart
 * shortens it, and the replica does not vote for itself either.
 *
 * <p>Threads: the group's loop.
 */
final class ElectionTimer {
    private final ReplicaState state;
    private final RandomGenerator random;
    private final LeaderPreference preference;
    /** Until this time after its start, the preferred leader does not reply to pre-votes of other replicas. */
    private final long firstChanceUntil;

    private long deadline;
    private long leaderMessageNanos;
    private boolean hadLeaderMessage;
    /** Until this time, a promise to a leader from before the restart may bind this replica. */
    private long boundUntil;

    /** How often the timer was started. */
    private int waits;

    private boolean isPostponed;

    ElectionTimer(ReplicaState state, RandomGenerator random, LeaderPreference preference) {
        this.state = state;
        this.random = random;
        this.preference = preference;
        this.boundUntil = state.now();
        this.firstChanceUntil = state.now() + 2 * state.options.electionMaxNanos();
    }

    /** Refuses votes for a while, because this replica may have made a promise to a leader before its restart. */
    void mayBeBound() {
        boundUntil = state.now() + Math.max(state.options.electionMaxNanos(), promisedNanos());
    }

    /**
     * Returns how long this replica refuses votes after a message from its leader. This is at least the lease of the
     * group, on which the leader relies.
     */
    private long promisedNanos() {
        int leaseMs = state.configuration().leaseMs();
        return TimeUnit.MILLISECONDS.toNanos(Math.max(state.options.electionMinMs, leaseMs));
    }

    long deadline() {
        return deadline;
    }

    boolean isDue() {
        return state.now() >= deadline;
    }

    void restart() {
        long spread = state.options.electionMaxNanos() - state.options.electionMinNanos();
        waits++;
        deadline = state.now() + promisedNanos() + random.nextLong(spread + 1);
        keepPromise();
    }

    /**
     * Postpones the campaign of this replica until it may vote again, because a campaign includes a vote for itself.
     */
    private void keepPromise() {
        deadline = Math.max(deadline, earliestElection());
    }

    private long earliestElection() {
        long earliest = state.now();
        if (keepsLeases()) {
            earliest = Math.max(earliest, boundUntil);
            if (hadLeaderMessage) {
                earliest = Math.max(earliest, leaderMessageNanos + promisedNanos());
            }
        }
        return earliest;
    }

    /** Returns whether the group may have leases. Without a configuration, the replica assumes that it has. */
    private boolean keepsLeases() {
        return state.configuration().hasLeases()
                || state.configuration().voters().isEmpty();
    }

    /**
     * Lets the preferred leader campaign first after the start of a group. That replica waits for two heartbeats at
     * most. If there is already a leader, the followers refuse their votes. All other replicas wait for one more
     * election time-out, because the server of the preferred leader may start slightly later. So clients need not
     * follow a leadership transfer right after they have connected.
     */
    void preferenceChanged() {
        if (waits != 1) {
            return;
        }
        if (preference.prefersSelf()) {
            long heartbeat = state.options.heartbeatNanos();
            deadline = Math.min(deadline, state.now() + heartbeat + random.nextLong(heartbeat + 1));
            keepPromise();
        } else if (preference.prefersAnother() && !isPostponed) {
            isPostponed = true;
            deadline += state.options.electionMaxNanos();
        }
    }

    boolean isFirstChance() {
        return state.now() < firstChanceUntil;
    }

    /** Restarts the time-out, because a message from the leader has arrived. */
    void leaderMessage() {
        hadLeaderMessage = true;
        leaderMessageNanos = state.now();
        restart();
    }

    /** Returns whether this replica refuses to elect another leader. */
    boolean supportsLeader() {
        return (hadLeaderMessage && state.now() - leaderMessageNanos < promisedNanos())
                || (keepsLeases() && state.now() < boundUntil);
    }

    /** Waits for two heartbeats of the leader after a hibernation, and then for a full election time-out. */
    void woke() {
        long grace = promisedNanos() - 2 * state.options.heartbeatNanos();
        leaderMessageNanos = Math.max(leaderMessageNanos, state.now() - grace);
        restart();
    }

    /**
     * Shortens the election time-out, because the link to the leader broke. Promises to the leader remain valid. The
     * promises of all voters end at the same time, and the random part of the time-out comes after them. Otherwise the
     * voters would split their votes.
     *
     * @param all whether many groups lose their leader at once, so that their elections must be spread over time
     */
    void leaderLost(boolean all) {
        hadLeaderMessage &= keepsLeases();
        long spread = state.options.electionMinNanos() / (all ? 1 : 4);
        deadline = Math.min(deadline, earliestElection() + random.nextLong(spread + 1));
        keepPromise();
    }

    /**
     * Waits for the next heartbeat, because heartbeats that arrived while this process was paused have not been read
     * yet.
     */
    void paused() {
        long spread = state.options.electionMinNanos() / 4;
        long earliest = state.now() + state.options.heartbeatNanos() + random.nextLong(spread + 1);
        deadline = Math.max(deadline, earliest);
    }
}

package io.raftkv.raft.core;

import io.raftkv.raft.Configuration;
import java.util.ArrayDeque;
import java.util.concurrent.TimeUnit;
import java.util.function.LongPredicate;

/**
 * Decides for how long a leader may confirm reads without asking whether it still leads (Raft §6.4.1). Only groups
 * whose configuration has a lease use it.
 *
 * <p>After a message from the leader, a voter refuses votes for {@link Configuration#leaseMs}, even a vote for itself,
 * see {@link ElectionTimer}. The time is the same for all replicas, whatever election time-outs their servers have. So
 * when a quorum has echoed a round, no other leader can be elected for that time after the round was <em>sent</em>. The
 * time of the echo proves nothing, as an echo may take any time. The lease is a tenth shorter, because the clock of a
 * voter may be faster than this one.
 *
 * <p>Only rounds that began after an entry of the leader's own term was committed count, and only under the
 * configuration in force. These events end the lease:
 * <ul>
 *   <li>A leadership transfer, for the rest of the term and even if it fails: its requests for votes are granted
 *       although the voters have a leader, and may arrive at any time.
 *   <li>A pause, until the next heartbeat is echoed: the clock of a machine that stood still may not have counted all
 *       of it.
 *   <li>Hibernation.
 * </ul>
 *
 * <p>The lease is checked once, after the read has arrived. At that moment this replica has all acknowledged writes,
 * and it keeps them, however long the read takes.
 *
 * <p>Threads: the group's loop.
 */
final class Lease {
    /** The number of heartbeats without an echo that are remembered. The lease of an older heartbeat has ended. */
    private static final int MAX_BEATS = 64;

    private record Beat(long round, long sentNanos) {}

    private final ReplicaState state;
    private final ArrayDeque<Beat> beats = new ArrayDeque<>();
    private boolean confirmed;
    private long endNanos;
    private boolean givenUp;

    Lease(ReplicaState state) {
        this.state = state;
    }

    /** Ends the lease. Only heartbeats that are sent from now on can begin another one. */
    void drop() {
        confirmed = false;
        beats.clear();
    }

    /** Ends the lease for the rest of the term. */
    void giveUp() {
        givenUp = true;
        drop();
    }

    /** Begins a round for the heartbeats that are about to be sent. */
    void heartbeat(ReadRounds rounds) {
        if (!givenUp && state.configuration().hasLeases() && state.isReady()) {
            if (beats.size() == MAX_BEATS) {
                beats.removeFirst();
            }
            beats.add(new Beat(rounds.begin(), state.now()));
        }
    }

    /** Extends the lease by the rounds that a quorum has echoed. */
    void echoed(LongPredicate byQuorum) {
        while (!beats.isEmpty() && byQuorum.test(beats.getFirst().round())) {
            confirmed = true;
            long leaseNanos =
                    TimeUnit.MILLISECONDS.toNanos(state.configuration().leaseMs());
            endNanos = beats.removeFirst().sentNanos() + leaseNanos * 9 / 10;
        }
    }

    boolean holds(long nowNanos) {
        return confirmed && nowNanos - endNanos < 0;
    }
}

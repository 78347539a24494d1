package io.raftkv.raft.driver;

import io.raftkv.raft.EventLoop;
import io.raftkv.raft.core.RaftCore;
import io.raftkv.raft.replica.Replica;
import java.util.concurrent.TimeUnit;

/**
 * Computes cluster time, which the leader writes into its entries: the latest time that the clocks of a majority of the
 * voters have reached. This is the median; with an even number of voters, the lower of the two middle values. So wrong
 * clocks of a minority expire nothing early.
 *
 * <p>The clock of a voter whose messages have not arrived since this server started counts as late. A leader has received
 * the votes of a majority, so cluster time is then the earliest of the known clocks, at worst.
 *
 * <p>The cluster time of a leader never goes back. If the clocks do, it goes on at half speed until they have caught up. If it
 * stood still, no key would expire meanwhile.
 *
 * <p>Threads: the group's event loop, except {@link #publishedMs}.
 */
final class ClusterClock {
    /** A cluster time for other threads, and when it was reached. From then on, it goes on at half speed. */
    private record Published(long ms, long nanos) {}

    /** Reads ask for the time, and there may be millions a second. */
    private static final long MEASURE_EVERY_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private final Replica replica;
    private final RaftCore core;
    private final EventLoop loop;
    private final PeerClocks peers;
    private long measuredNanos;
    /** 0 if no clock is known. */
    private long measuredMs;
    /** The last time that was not computed at half speed, and when this replica returned it as the leader. */
    private long followedMs;

    private long followedNanos;

    private volatile Published published;
    private volatile boolean isRequested;

    ClusterClock(Replica replica, PeerClocks peers) {
        this.replica = replica;
        this.core = replica.core();
        this.loop = replica.loop();
        this.peers = peers;
        this.followedNanos = loop.nowNanos();
        this.published = new Published(core.lastClusterTimeMs(), followedNanos);
    }

    /** Returns the present cluster time, see {@link io.raftkv.raft.RaftGroup#clusterTimeMs}. */
    long nowMs() {
        long now = loop.nowNanos();
        if (measuredMs == 0 || now - measuredNanos >= MEASURE_EVERY_NANOS) {
            measuredNanos = now;
            measuredMs = core.configuration()
                    .reachedByQuorum(
                            voter -> voter.equals(core.self()) ? loop.wallClockMs() : peers.clockMs(voter.server()));
        }
        long time = measuredMs + TimeUnit.NANOSECONDS.toMillis(now - measuredNanos);
        time = Math.max(time, core.lastClusterTimeMs());
        if (!replica.isLeader()) {
            return time;
        }
        long earliest = followedMs + TimeUnit.NANOSECONDS.toMillis(now - followedNanos) / 2;
        if (time > earliest) {
            followedMs = time;
            followedNanos = now;
        }
        return Math.max(time, earliest);
    }

    /** Publishes the present time for the executor of the state machine. */
    void publish() {
        long time = nowMs();
        published =
                replica.isLeader() ? new Published(followedMs, followedNanos) : new Published(time, loop.nowNanos());
        isRequested = false;
    }

    /**
     * Returns the published time, which goes on at half speed. So while this replica leads, the result is never less than an
     * earlier one, and never more than a later result of {@link #nowMs}. Threads: the executor of the state machine.
     */
    long publishedMs() {
        Published last = published;
        long ageNanos = loop.nowNanos() - last.nanos();
        if (ageNanos >= MEASURE_EVERY_NANOS && !isRequested) {
            isRequested = true;
            loop.execute(this::publish);
        }
        return last.ms() + TimeUnit.NANOSECONDS.toMillis(ageNanos) / 2;
    }
}

package io.raftkv.coordinator.service;

import io.raftkv.raft.Completion;
import io.raftkv.raft.EventLoop;
import io.raftkv.raft.RaftException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Counts the time in which heartbeats can reach the leader. The clock runs only for a moment after each proof of that, and never faster than real
 * time. So a pause, an overload or the loss of the majority adds its length to all time-outs, and restarts none.
 *
 * <p>While all heartbeats arrive, a tick of the loop is proof enough. Otherwise it takes a probe, which waits wherever a heartbeat would.
 *
 * <p>Threads: the group's loop.
 */
final class ListeningClock {
    /** The shortest time between two calls of {@link #tick}, and the time by which one may be late. */
    static final long TICK_NANOS = 50_000_000L;

    /** A probe that takes longer has been delayed, however far apart the nodes are. */
    private static final long MAX_ROUND_TRIP_NANOS = 400_000_000L;

    private final EventLoop loop;
    private final Consumer<Completion> probe;
    /** The time of the last proof, by the loop's clock and by this one. */
    private long provedAtNanos;

    private long listenedNanos;
    /** The usual time of a probe. It rises slowly, so that a pause does not count as distance. */
    private long roundTripNanos;

    /** The longest time until the next tick. */
    private long pauseNanos = TICK_NANOS;
    /** For how long the last proof holds, without the round trip. */
    private long validNanos = 2 * TICK_NANOS;

    private boolean isProbing;

    /** @param probe completes on the loop */
    ListeningClock(EventLoop loop, Consumer<Completion> probe) {
        this.loop = loop;
        this.probe = probe;
        provedAtNanos = loop.nowNanos();
    }

    long nowNanos() {
        return at(loop.nowNanos());
    }

    private long at(long realNanos) {
        return listenedNanos + Math.min(realNanos - provedAtNanos, validNanos + roundTripNanos);
    }

    /** Returns the time within which the next tick must come. */
    long pauseNanos() {
        return pauseNanos;
    }

    /**
     * @param isInDoubt whether a heartbeat is overdue
     * @param restNanos the pause until the next tick if there is no doubt. A pause of the process counts for that long
     */
    void tick(boolean isInDoubt, long restNanos) {
        pauseNanos = isInDoubt ? TICK_NANOS : Math.max(TICK_NANOS, restNanos);
        if (!isInDoubt) {
            proved();
        } else if (!isProbing) {
            isProbing = true;
            probe.accept(new Probe());
        }
    }

    private final class Probe implements Completion {
        private final long sentNanos = loop.nowNanos();

        @Override
        public void succeeded(@Nullable Object result) {
            isProbing = false;
            proved();
            long limit = Math.min(roundTripNanos + TICK_NANOS / 2, MAX_ROUND_TRIP_NANOS);
            roundTripNanos = Math.min(provedAtNanos - sentNanos, limit);
        }

        @Override
        public void failed(RaftException failure) {
            isProbing = false; // The clock stands still until a later probe succeeds.
        }
    }

    private void proved() {
        long now = loop.nowNanos();
        listenedNanos = at(now);
        provedAtNanos = now;
        validNanos = pauseNanos + TICK_NANOS;
    }
}

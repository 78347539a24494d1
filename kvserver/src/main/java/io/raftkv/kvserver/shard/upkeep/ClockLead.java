package io.raftkv.kvserver.shard.upkeep;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports that the cluster time of a shard is ahead of its leader's clock. Cluster time never goes back, so that outlasts a wrong clock.
 *
 * <p>Threads: the loop of the shard; {@link #ms} any.
 */
final class ClockLead {
    private static final Logger LOG = LoggerFactory.getLogger(ClockLead.class);

    /** A report begins at this lead, and ends at half of it. */
    private static final long REPORTED_MS = 10_000;

    private final int shard;
    private volatile long ms;

    ClockLead(int shard) {
        this.shard = shard;
    }

    void measure(long clusterTimeMs, long wallClockMs) {
        long leadMs = clusterTimeMs - wallClockMs;
        if (ms == 0 && leadMs >= REPORTED_MS) {
            LOG.warn(
                    "shard {}: its time is {} s ahead of this server's clock, so keys expire at wrong times; a clock was ahead, or this one is"
                            + " late. For the remedy: raftkv ctl explain {}",
                    shard,
                    leadMs / 1_000,
                    shard);
            ms = leadMs;
        } else if (ms != 0) {
            ms = leadMs < REPORTED_MS / 2 ? 0 : leadMs;
        }
    }

    /** Returns the last lead, or 0 if it was too small for a report. */
    long ms() {
        return ms;
    }
}

package io.raftkv.config;

import java.util.Locale;

/**
 * How the leader of a shard makes sure, before it serves a read, that no other server leads the shard.
 *
 * <p>Threads: immutable.
 */
public enum ReadPolicy {
    /** The leader asks a majority. */
    STRICT(0),
    /** The leader relies on a lease: after each heartbeat, the voters elect no other leader for {@link #leaseMs}. */
    LEASE(600);

    private final int leaseMs;

    ReadPolicy(int leaseMs) {
        this.leaseMs = leaseMs;
    }

    /** Returns the duration of the leader's lease in new clusters, in milliseconds; 0 for no lease. */
    public int leaseMs() {
        return leaseMs;
    }

    /** Returns the policy of a cluster with leases of {@code leaseMs}. */
    public static ReadPolicy of(int leaseMs) {
        return leaseMs == 0 ? STRICT : LEASE;
    }

    /** Returns the name in files and replies. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}

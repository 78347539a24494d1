package io.raftkv.raft;

/** Selects which replica serves a read, and how. In every mode the read sees all writes acknowledged before it was requested. */
public enum ReadMode {
    /** The leader serves the read, after a majority has confirmed that it still leads (Raft §6.4). Costs one round trip. */
    LEADER,
    /**
     * The leader serves the read without a round trip while it holds a lease: a period in which a majority will not elect another
     * leader (Raft §6.4.1). Works only in groups that {@linkplain Configuration#hasLeases have leases}. Without a valid lease, for
     * example after a leadership transfer, the read is served as in {@link #LEADER} mode.
     *
     * <p>This mode trusts the monotonic clocks of the servers to be accurate within 5 %. Do not use leases on virtual machines that
     * are suspended or migrated while they run, because their clocks may stop meanwhile.
     */
    LEASE,
    /**
     * This replica serves the read, whatever its role. It asks the leader for the commit index and waits until it has applied the log
     * up to there. Takes load off the leader, but needs one more round trip.
     */
    ANY
}

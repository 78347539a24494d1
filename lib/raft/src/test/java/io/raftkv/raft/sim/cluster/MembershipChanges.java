package io.raftkv.raft.sim.cluster;

/** Changes the members of the groups of a run. */
public interface MembershipChanges {
    /** Requests other members for a random group. */
    void changeSome();

    /** Requests other members for this group. {@code leader} leads the group, or has led it. */
    void changeSome(long group, SimServer leader);

    /** Requests that a change in progress is aborted. */
    void abort();

    /** Ends random changes. Only changes that are needed to compare all states follow. */
    void settle();

    /** Returns whether these last changes have ended. */
    boolean isSettled();

    /**
     * Returns whether the group should be on {@code server}, as far as it is known. All replicas that should exist must
     * be equal in the end.
     */
    default boolean isWanted(long group, SimServer server) {
        return true;
    }
}

package io.raftkv.service;

/**
 * One member of a service, as it describes itself.
 *
 * @param address {@code host:port}
 * @param id the random number in its data folder, in hexadecimal; empty if it is unknown
 * @param appliedIndex the last entry of the log that it has applied
 * @param codecVersion the version of its newest codecs; 0 if it is unreachable
 * @param problem why it is unreachable, has stopped, or has no leader or no snapshot, or what a change of the members waits for; empty
 *     otherwise
 */
public record MemberStatus(
        String address, String id, State state, long appliedIndex, int codecVersion, String problem) {

    /** What a member does. */
    public enum State {
        /** Executes the commands. */
        LEADER,
        /** Votes, and has a copy of the state. */
        FOLLOWER,
        /** Has a copy of the state, but never votes or leads. */
        READ_ONLY,
        /** Receives the state. */
        JOINING,
        /** Has an empty folder, and waits until it is added or founds a service. Or has a copy of the folder of a running member. */
        WAITING,
        /** Has left the service, or is leaving. */
        REMOVED,
        /** Has failed. */
        STOPPED,
        /** Does not reply, or another program replies at its address. */
        UNREACHABLE
    }
}

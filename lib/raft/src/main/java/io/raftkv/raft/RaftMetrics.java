package io.raftkv.raft;

/**
 * Receives counters and timings of a node, for the metrics of the embedding program. All methods do nothing by default.
 *
 * <p>Gauges are not reported here. Read them from {@link RaftGroup#status} and {@code RaftNode.log().queuedBytes()}.
 *
 * <p>The first exception from an implementation is logged; exceptions have no other effect.
 *
 * <p>Threads: the event loops and the threads that write the log and snapshots, concurrently. An implementation must be
 * thread-safe and quick: add to a counter, no more.
 */
public interface RaftMetrics {
    RaftMetrics NONE = new RaftMetrics() {};

    /** This server became leader of the group. */
    default void leadershipWon(long groupId, long term) {}

    /** This server lost the leadership of the group, in {@code term}. */
    default void leadershipLost(long groupId, long term) {}

    /**
     * Measures an entry on the leader, from append to apply: the latency of disks and network, without the wait for a
     * loop iteration. Only one entry of a group is measured at a time, so under load this is a sample.
     */
    default void entryApplied(long groupId, long nanos) {}

    /**
     * The state machine is slower than the group commits: {@code bytes} of committed entries wait to be applied, more
     * than {@code RaftOptions.maxUnappliedBytes} (16 MiB by default). Reported again only after the replica has caught
     * up.
     */
    default void applyFellBehind(long groupId, long bytes) {}

    /** A proposal or read failed with {@link RaftException.Busy}, because disk or majority cannot keep up. */
    default void refused(long groupId) {}

    /**
     * The log was synced to disk.
     *
     * @param bytes written since the previous sync, by all groups together
     * @param nanos duration of the sync
     */
    default void logSynced(long bytes, long nanos) {}

    /**
     * A snapshot of this replica's state is durable.
     *
     * @param nanos duration of writing it
     */
    default void snapshotTaken(long groupId, long bytes, long nanos) {}

    /** Taking a snapshot failed. The log is kept, and another attempt follows. */
    default void snapshotFailed(long groupId) {}

    /** A snapshot from the leader replaced the state, because this replica was far behind. */
    default void snapshotInstalled(long groupId) {}

    /** A message from a peer was dropped, because it was malformed or addressed to another server. */
    default void dropped(String why) {}
}

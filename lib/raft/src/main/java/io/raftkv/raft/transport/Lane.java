package io.raftkv.raft.transport;

/**
 * Separates the traffic between two servers into two classes, so that a large snapshot never delays a heartbeat. There
 * is no order between the lanes.
 */
public enum Lane {
    /** Everything except snapshots: heartbeats, votes, entries. */
    CONTROL,
    /** Chunks of snapshots. */
    BULK
}

package io.raftkv.raft.core;

import io.raftkv.raft.RaftOptions;

/**
 * How much of {@link RaftOptions#reserveBytes} a server has used. The states are ordered from best to worst.
 *
 * <p>A follower without a backlog reports its state in {@link Message.AppendResponse#unappliedBytes}, as 1 or 2. No entry is that
 * small. A leader of an older release reads a backlog, and so does not transfer its leadership to this follower either.
 */
public enum DiskState {
    /** The reserve is not in use. */
    FREE,
    /** Less than half of the reserve is in use. Commands that free space can still be stored. */
    LOW,
    /** The rest of the reserve is for elections, and for the snapshots that replace the log. */
    FULL;

    /** Returns the number that a follower reports in place of a backlog. */
    long asBacklog() {
        return switch (this) {
            case FREE -> 0;
            case LOW -> 1;
            case FULL -> 2;
        };
    }

    /** Returns the state of a follower that had this state and now reports {@code backlog}. */
    DiskState after(long backlog) {
        return backlog == 0 ? FREE : backlog == 1 ? LOW : backlog == 2 ? FULL : this;
    }
}

package io.raftkv.raft.log;

import io.raftkv.raft.Configuration;
import io.raftkv.raft.core.HardState;
import io.raftkv.raft.core.StoredLog;
import org.jspecify.annotations.Nullable;

/**
 * The durable state of one group when the log was opened.
 *
 * @param incarnation of this server's replica, 0 if the log does not contain it
 * @param genesis the initial configuration; null if the log does not contain it, or does not begin at index 0
 */
public record RecoveredGroup(
        long groupId, long incarnation, @Nullable Configuration genesis, HardState hardState, StoredLog log) {
    /** Returns the state of a group that the log does not contain. */
    public static RecoveredGroup none(long groupId) {
        return new RecoveredGroup(groupId, 0, null, HardState.INITIAL, StoredLog.EMPTY);
    }

    public RecoveredGroup withIncarnation(long written) {
        return new RecoveredGroup(groupId, written, genesis, hardState, log);
    }

    public RecoveredGroup withGenesis(@Nullable Configuration written) {
        return new RecoveredGroup(groupId, incarnation, written, hardState, log);
    }
}

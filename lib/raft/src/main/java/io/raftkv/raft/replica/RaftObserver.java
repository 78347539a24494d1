package io.raftkv.raft.replica;

import io.raftkv.raft.Configuration;
import io.raftkv.raft.GroupFailure;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.core.Effect.TransferStarted.Trigger;
import io.raftkv.raft.core.Entry;
import io.raftkv.raft.core.GroupWrite.LogPosition;
import io.raftkv.raft.core.HardState;
import io.raftkv.raft.core.SnapshotMeta;
import java.io.IOException;
import java.util.List;

/**
 * Receives all events of the replicas of a node, for logs and for the checks of the simulator. An observer must not
 * change what happens. For metrics, use {@link io.raftkv.raft.RaftMetrics}.
 *
 * <p>Threads: the event loop of the group, except {@link #recovering} and {@link #recovered} (the thread that opens the
 * group) and {@link #dropped} (any).
 */
public interface RaftObserver {
    /** An observer that does nothing. */
    RaftObserver NONE = new RaftObserver() {};

    /** The replica became leader. Its log ended at {@code lastIndex} then. */
    default void becameLeader(long groupId, ReplicaId self, long term, long lastIndex) {}

    /** The replica stepped down. {@code term} is its present term. */
    default void steppedDown(long groupId, ReplicaId self, long term) {}

    /** The replica leads and starts to transfer its leadership. */
    default void transferStarted(long groupId, ReplicaId self, ReplicaId to, Trigger trigger) {}

    /** The replica voted in {@code term}, possibly for itself. The vote may not be durable yet. */
    default void voted(long groupId, ReplicaId self, long term, ReplicaId candidate) {}

    /** The replica appended an entry, which may not be durable yet. */
    default void appended(long groupId, ReplicaId self, Entry entry) {}

    /** The replica truncated its log: all entries from {@code fromIndex} on are gone. */
    default void truncated(long groupId, ReplicaId self, long fromIndex) {}

    /** The commit index of the replica rose to {@code commitIndex}. */
    default void committed(long groupId, ReplicaId self, long commitIndex) {}

    /** The state machine has applied {@code entry}. Called once per entry, in order. */
    default void applied(long groupId, ReplicaId self, Entry entry) {}

    /** A snapshot of this replica is durable. */
    default void snapshotTaken(long groupId, ReplicaId self, SnapshotMeta meta) {}

    /** Taking a snapshot failed. The log is kept, and another attempt follows. */
    default void snapshotFailed(long groupId, ReplicaId self, SnapshotMeta meta, Exception why) {}

    /** The replica receives a snapshot, from byte {@code offset} on; not 0 if an earlier transfer continues. */
    default void snapshotReceiving(long groupId, ReplicaId self, SnapshotMeta meta, long offset) {}

    /** A snapshot from the leader was loaded into the state machine, which now has all entries up to {@code index}. */
    default void loaded(long groupId, ReplicaId self, long index) {}

    /** A snapshot from the leader has replaced the log up to {@code meta.index()}. */
    default void snapshotInstalled(long groupId, ReplicaId self, SnapshotMeta meta) {}

    /** The replica uses the configuration of the entry at {@code index}, which may not be committed. */
    default void configurationChanged(long groupId, ReplicaId self, long index, Configuration configuration) {}

    /**
     * The group has removed this replica by the committed configuration at {@code index}. Its data may be deleted.
     * Called again after a restart.
     */
    default void removed(long groupId, ReplicaId self, long index) {}

    /**
     * The replica has lost votes or entries, see {@link io.raftkv.raft.core.RaftCore.Recovered#isIncomplete}. It
     * recovers from its peers. Called before {@link #recovered}.
     */
    default void recovering(long groupId, ReplicaId self) {}

    /** The replica has recovered from its peers. It votes and counts again. */
    default void recoveryEnded(long groupId, ReplicaId self) {}

    /** The replica was opened with this state from its disk. {@code entries} follow {@code start}. */
    default void recovered(long groupId, ReplicaId self, HardState state, LogPosition start, StoredEntries entries) {}

    /** Entries on disk, which may not fit into memory. */
    interface StoredEntries {
        /** Reads all entries. Waits for the disk. */
        List<Entry> read() throws IOException;
    }

    /** The event loop stalled: the timer of the replica fired {@code lateNanos} too late. */
    default void paused(long groupId, ReplicaId self, long lateNanos) {}

    /** The replica hibernates, because its group is idle. */
    default void hibernated(long groupId, ReplicaId self) {}

    /** The replica has woken from hibernation. */
    default void woke(long groupId, ReplicaId self) {}

    /** The replica has failed. The other groups of its server continue. */
    default void failed(long groupId, ReplicaId self, GroupFailure why) {}

    /** A malformed or foreign message was dropped. */
    default void dropped(String why) {}
}

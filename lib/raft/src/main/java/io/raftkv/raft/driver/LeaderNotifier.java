package io.raftkv.raft.driver;

import io.raftkv.raft.GroupFailure;
import io.raftkv.raft.RaftGroup.GroupListener;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.core.RaftCore;
import io.raftkv.raft.replica.UserCode;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Publishes the leader of one group to other threads, and notifies the listener of changes. Threads: the group's event
 * loop, except {@link #leader} and {@link #isReady}.
 */
final class LeaderNotifier {
    private final RaftCore core;
    private volatile @Nullable ReplicaId leader;
    private volatile boolean isReady;

    private @Nullable GroupListener listener;
    /** What the listener received last. */
    private @Nullable ReplicaId notifiedLeader;

    private long notifiedTerm = -1;
    private boolean notifiedReady;
    /** The last configuration that is known to exclude this replica; -1 if there is none. */
    private long removedIndex = -1;

    LeaderNotifier(RaftCore core) {
        this.core = core;
    }

    /** Threads: any. */
    @Nullable
    ReplicaId leader() {
        return leader;
    }

    /** Returns whether this replica leads and has applied an entry of its term. Threads: any. */
    boolean isReady() {
        return isReady;
    }

    /** Sets the listener. The next {@link #update} notifies it in any case. */
    void setListener(GroupListener newListener) {
        listener = newListener;
        notifiedTerm = -1;
    }

    /** Publishes the present leader. Called at the end of each loop iteration. */
    void update(long lastApplied) {
        boolean ready = core.isReady() && core.termAt(lastApplied) == core.term();
        isReady = ready;
        leader = core.leader();
        if (listener != null
                && (notifiedTerm != core.term()
                        || notifiedReady != ready
                        || !Objects.equals(notifiedLeader, core.leader()))) {
            notifiedTerm = core.term();
            notifiedReady = ready;
            notifiedLeader = core.leader();
            GroupListener current = listener;
            UserCode.call(current, () -> current.leaderChanged(notifiedLeader, notifiedTerm, ready));
        }
    }

    /** The group has removed this replica. A repeated notice has no effect. */
    void removed(long index) {
        if (index > removedIndex) {
            removedIndex = index;
            reportRemoval();
        }
    }

    /** Notifies the listener if this replica was removed. The members stop their notices once one is acknowledged. */
    void reportRemoval() {
        GroupListener current = listener;
        if (current != null && removedIndex >= 0) {
            UserCode.call(current, () -> current.removed(removedIndex));
        }
    }

    /** The replica has failed. Called after {@link #close}. */
    void failed(GroupFailure why) {
        GroupListener current = listener;
        if (current != null) {
            UserCode.call(current, () -> current.failed(why));
        }
    }

    /** The replica was closed. */
    void close() {
        leader = null;
        isReady = false;
    }
}

package io.raftkv.raft.core;

import io.raftkv.raft.ReplicaId;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Stores whether this replica hibernates: it has no timer and sends nothing until an input wakes it, so that an idle
 * group costs nothing.
 *
 * <p>A leader hibernates after a while without requests if all members have its whole log and have replied recently.
 * Its last message lets them hibernate too. Instead of heartbeats for each group, each pair of servers exchanges one,
 * and the driver reports a silent server by {@link Input.LinkDown}. That input, any request, and any message but a late
 * acknowledgement wake a replica.
 *
 * <p>Hibernation does not affect safety: a hibernating replica keeps every promise, and its votes follow the same
 * rules. Only the time of elections changes. A follower that misses the last message campaigns. That wakes all other
 * members, and the leader replies with heartbeats. A leader that wakes restarts the time-outs of its followers, because
 * their silence proves nothing. A follower that wakes restarts its election time-out.
 *
 * <p>Threads: the group's loop.
 */
final class Hibernation {
    private final ReplicaState state;
    private final LeaderPreference preference;
    private boolean isOn;
    private boolean woke;
    private long activeNanos;

    Hibernation(ReplicaState state, LeaderPreference preference) {
        this.state = state;
        this.preference = preference;
    }

    boolean isHibernating() {
        return isOn;
    }

    /** Returns whether the present input woke the replica. */
    boolean wokeNow() {
        return woke;
    }

    /** Records a request, which keeps the group awake for a while. */
    void active() {
        activeNanos = state.now();
    }

    /** Returns whether the group has been without requests long enough to hibernate. */
    boolean isDue() {
        long after = TimeUnit.MILLISECONDS.toNanos(state.options.hibernateAfterMs);
        return after > 0 && state.now() - activeNanos >= after;
    }

    void begin() {
        isOn = true;
    }

    /**
     * Wakes the replica if {@code input} requires it. Called before the input is processed.
     *
     * @param followers null if this replica does not lead
     */
    boolean wakesFor(Input input, @Nullable Replication followers) {
        woke = isOn && isReason(input, followers);
        if (woke) {
            isOn = false;
            active();
        }
        return woke;
    }

    private boolean isReason(Input input, @Nullable Replication followers) {
        if (input instanceof Input.Receive receive) {
            return followers == null || !isLateAcknowledgement(receive.from(), receive.message(), followers);
        }
        return input instanceof Input.Propose
                || input instanceof Input.Read
                || input instanceof Input.LinkDown
                || input instanceof Input.DataLossFound
                || input instanceof Input.TransferLeadership
                || input instanceof Input.ChangeMembers
                || input instanceof Input.AbortChange
                || input instanceof Input.SnapshotReceived
                || preference.wakes(input);
    }

    /** Returns whether a message is a reply to the last heartbeats, which contains nothing new. */
    private boolean isLateAcknowledgement(ReplicaId from, Message message, Replication followers) {
        return message instanceof Message.AppendResponse response
                && response.success()
                && response.term() == state.term()
                && response.index() <= followers.matchIndex(from);
    }
}

package io.raftkv.raft.core;

import io.raftkv.raft.ReplicaId;
import org.jspecify.annotations.Nullable;

/**
 * Distinguishes two groups that were created with the same id and different first members. That happens when a server
 * was used alone and is then started with two new ones and a longer list of peers: without this check the new servers
 * would elect a leader of their own and overwrite the log of the first one.
 *
 * <p>These messages carry {@link io.raftkv.raft.Configuration#origin}: requests for votes, appends to a follower that
 * has not replied to this leader, snapshots, and notices of a removal. A replica of a group with another origin ignores
 * such a message and replies {@link Message.OtherGroup}. Both sides report it. A group without any entry elects no
 * leader while one of its founders sends this reply. A founder that is down cannot reply; then two groups exist. When they meet, each replica that
 * counts on the vote of a member of the other group stops ({@link #splitShownBy}).
 *
 * <p>A replica without a configuration accepts any origin, because it is about to join. So does a replica in {@link
 * DiskLossRecovery} whose configuration comes neither from its log nor from a snapshot, because that configuration may
 * be wrong.
 *
 * <p>Threads: the group's loop.
 */
final class GroupOrigin {
    private static final long REPORT_AGAIN_NANOS = 10_000_000_000L;

    private final ReplicaState state;
    private final Outbox outbox;
    private final DiskLossRecovery recovery;
    private boolean isReported;
    private long reportedNanos;

    GroupOrigin(ReplicaState state, Outbox outbox, DiskLossRecovery recovery) {
        this.state = state;
        this.outbox = outbox;
        this.recovery = recovery;
    }

    /**
     * Returns whether a message belongs to another group; if so, replies to {@code from}.
     *
     * @param origin 0 if both replicas are known to belong to the same group
     */
    boolean refuses(ReplicaId from, long origin) {
        return !mayBeWrong() && refusesRemoval(from, origin);
    }

    private boolean mayBeWrong() {
        return recovery.isOn()
                && state.configurationIndex() == 0
                && state.snapshot().index() == 0;
    }

    /**
     * Returns why this replica must stop, or null. It must if one of its voters is a member of another group that has begun, because
     * both groups could acknowledge writes. A group in term 0 has not begun, so a new server with wrong peers stops no other one.
     */
    @Nullable
    String splitShownBy(ReplicaId from, Message.OtherGroup refusal) {
        if (refusal.term() == 0
                || !isOther(refusal.origin())
                || mayBeWrong()
                || !state.configuration().isVoter(from)) {
            return null;
        }
        return "voter " + from + " belongs to another group with the same id " + state.groupId
                + ", which was founded with other peers, another lease or another snapshot; the members here are "
                + state.configuration().members()
                + ". Keep the folders of the group that has the right data, and add the other servers to it with empty folders and"
                + " joinGroup";
    }

    /**
     * Like {@link #refuses}, but also during a recovery, because a replica that accepts its removal deletes its data.
     */
    boolean refusesRemoval(ReplicaId from, long origin) {
        if (!isOther(origin)) {
            return false;
        }
        outbox.send(
                from, new Message.OtherGroup(state.term(), state.configuration().origin()));
        report(from);
        return true;
    }

    /** Returns whether {@code origin} certainly belongs to another group. */
    boolean isOther(long origin) {
        long own = state.configuration().origin();
        return origin != 0 && own != 0 && origin != own;
    }

    /** Reports that {@code other} has replied {@link Message.OtherGroup}, or has sent a message of another group. */
    void report(ReplicaId other) {
        if (isReported && state.now() - reportedNanos < REPORT_AGAIN_NANOS) {
            return;
        }
        isReported = true;
        reportedNanos = state.now();
        outbox.alarm("replica " + other + " belongs to another group with the same id " + state.groupId
                + ", which began with other members or another lease than this one; the members here are "
                + state.configuration().members()
                + ". The two refuse each other. Give all servers that found a group the same peers and settings; to add a server to"
                + " a group that exists, open it there with joinGroup and ask the leader for changeMembers");
    }
}

package io.raftkv.raft.driver;

import io.raftkv.raft.GroupStatus;
import io.raftkv.raft.MembershipGoal;
import io.raftkv.raft.ReplicaId;
import org.jspecify.annotations.Nullable;

/**
 * Says how to react to {@link RaftNodeOptions.OnInvited}, for programs whose groups follow a {@link MembershipGoal}.
 */
public enum Invitation {
    /** Open the replica without a first configuration. Its leader will send it the log. */
    OPEN,
    /**
     * Drop the open replica. The group has removed it before it received a configuration, so it cannot ask any member.
     * The leader will invite the next replica again.
     */
    REPLACE,
    /**
     * Do nothing. The replica or a later one is open, or the replica was dropped since, or the open replica will
     * receive a notice from its group if it was removed.
     */
    IGNORE;

    /**
     * Decides about an invitation. Call this method just before the reaction, because the state may have changed since
     * the invitation. Do not call it while a replica of the group is being dropped; the leader repeats the invitation.
     *
     * @param open status of this server's replica of the group, or null
     * @param dropped see {@link RaftNode#droppedIncarnation}
     */
    public static Invitation judge(ReplicaId invited, @Nullable GroupStatus open, long dropped) {
        if (invited.incarnation() <= Math.max(dropped, MembershipGoal.FIRST_INCARNATION)) {
            // The first replicas of a group are opened with their first configuration.
            return IGNORE;
        }
        if (open == null) {
            return OPEN;
        }
        boolean isLater = open.self().incarnation() < invited.incarnation();
        return isLater && open.configuration().members().isEmpty() ? REPLACE : IGNORE;
    }
}

package io.raftkv.raft;

import java.util.Collections;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The servers that should hold a group. For programs that move groups between servers.
 *
 * <p>{@link #next} compares the goal with the group's own configuration and returns the next step for the leader:
 *
 * <pre>{@code
 * Configuration configuration = group.status().configuration();
 * switch (goal.next(configuration, asked)) {
 *     case CHANGE -> group.changeMembers(goal.voters(configuration), goal.version(), completion);
 *     case ABORT -> group.abortChange(completion);
 *     case WAIT, NOTHING -> {}
 * }
 * }</pre>
 *
 * <p>All progress is in the group's log. So a new leader continues a move that the previous one began, and the goal may
 * change at any time.
 *
 * <p>Call {@code next} periodically, and also when a replica becomes leader, when the goal changes, and when a request
 * has ended. Pause after a refused request: the group refuses requests while it commits an abort. Leaders may have
 * goals of different versions. The group follows the newest one for which any of its leaders has begun a change.
 *
 * @param servers the servers that should hold the voters; empty if the group may stay where it is
 * @param version of the plan, larger than 0. A later plan has a larger version, and each version has only one meaning
 */
public record MembershipGoal(SortedSet<Long> servers, long version) {
    /**
     * Incarnation of a group's initial replicas. Replicas that a goal adds have later ones. So the id alone tells
     * whether a replica may be opened with the initial configuration, or must receive its data from the leader.
     */
    public static final long FIRST_INCARNATION = 1;

    /** The next step of a leader. */
    public enum Step {
        /** Do nothing until an event occurs: the goal is reached, or the requested change is in progress. */
        NOTHING,
        /** Call {@link MembershipGoal#next} again soon. No event will report that the group is ready. */
        WAIT,
        /**
         * Call {@link RaftGroup#changeMembers} with {@link MembershipGoal#voters} and {@link MembershipGoal#version}.
         */
        CHANGE,
        /**
         * Call {@link RaftGroup#abortChange}. If that is refused, the present change is completed first, and the next
         * one follows it.
         */
        ABORT
    }

    public MembershipGoal {
        servers = Collections.unmodifiableSortedSet(new TreeSet<>(List.copyOf(servers)));
    }

    /**
     * Returns the next step towards this goal. Outdated or repeated steps are harmless while they reach the group in their order, as those of
     * one thread do. An abort that comes after the next change would stop that one, until a goal has a larger version.
     *
     * @param current the configuration in force on the leader, committed or not
     * @param asked the voters of this leader's pending request; null if no request is pending
     */
    public Step next(Configuration current, @Nullable SortedSet<ReplicaId> asked) {
        if (current.isJoint() && (asked == null || current.learners().isEmpty())) {
            // A joint configuration can only be completed, and the leader does that. Learners mean that further steps
            // follow.
            return Step.WAIT;
        }
        if (servers.isEmpty()) {
            return Step.NOTHING;
        }
        SortedSet<ReplicaId> voters = voters(current);
        if (asked != null) {
            if (asked.equals(voters)) {
                return Step.NOTHING;
            }
            // Otherwise another leader has overtaken the request, and its failure is on the way.
            return version > current.mapVersion() ? Step.ABORT : Step.WAIT;
        }
        if (isReached(current)) {
            return Step.NOTHING;
        }
        // The learners may belong to a change whose leader has failed. Then the change is requested again.
        boolean isNewer = version > current.mapVersion();
        boolean resumes = version == current.mapVersion() && !current.learners().isEmpty();
        // Otherwise the group follows a newer goal, which has not arrived here yet.
        return isNewer || resumes ? Step.CHANGE : Step.WAIT;
    }

    /** Returns whether the voters are those of the goal, and no change is in progress. */
    public boolean isReached(Configuration current) {
        return !current.isJoint()
                && current.learners().isEmpty()
                && current.voters().equals(voters(current));
    }

    /**
     * Returns the wanted voters: the present members on the wanted servers, and new replicas for the servers without a
     * member.
     */
    public SortedSet<ReplicaId> voters(Configuration current) {
        SortedSet<ReplicaId> members = current.members();
        SortedSet<ReplicaId> voters = new TreeSet<>();
        for (long server : servers) {
            long highest = Math.max(FIRST_INCARNATION, current.retired().getOrDefault(server, 0L));
            voters.add(members.stream()
                    .filter(member -> member.server() == server)
                    .findFirst()
                    .orElse(new ReplicaId(server, highest + 1)));
        }
        return voters;
    }
}

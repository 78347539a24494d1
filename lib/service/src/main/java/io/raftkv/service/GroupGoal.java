package io.raftkv.service;

import io.raftkv.raft.Configuration;
import io.raftkv.raft.ReplicaId;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The Raft configuration that a roster asks for now. New voters join one at a time, so one that is down would block all later changes.
 * It stays a learner until it returns.
 *
 * @param version that of the roster, and never a higher one: a leader of release 0.4 could not follow that
 */
record GroupGoal(SortedSet<ReplicaId> voters, SortedSet<ReplicaId> learners, long version) {
    static GroupGoal of(Roster roster, Configuration present, Predicate<Roster.Member> isDown) {
        List<Roster.Member> able = roster.voters().stream()
                .filter(member -> member.votesIn(present) || !isDown.test(member))
                .toList();
        // A founding needs all founders.
        List<Roster.Member> voting = able.isEmpty() || roster.version() == 1 ? roster.voters() : able;
        SortedSet<ReplicaId> voters = new TreeSet<>();
        SortedSet<ReplicaId> learners = new TreeSet<>();
        roster.active().forEach(member -> (voting.contains(member) ? voters : learners).add(member.replicaIn(present)));
        return new GroupGoal(voters, learners, roster.version());
    }

    boolean isReachedBy(Configuration configuration) {
        return voters.equals(configuration.voters()) && learners.equals(configuration.learners());
    }

    boolean hasMembersOf(@Nullable GroupGoal other) {
        return other != null && voters.equals(other.voters) && learners.equals(other.learners);
    }

    /** Returns whether the group would refuse this goal for its version. */
    boolean isStale(Configuration present, @Nullable GroupGoal pending) {
        boolean resumes = version == present.mapVersion() && !present.learners().isEmpty();
        return (pending != null && version <= pending.version) || (version <= present.mapVersion() && !resumes);
    }
}

package io.raftkv.raft.core;

import io.raftkv.raft.Configuration;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.core.Effect.ChangeEnded.Outcome;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Changes the members of a group, on its leader (Raft §4.2.1, §4.3). Every change uses a joint configuration, even a
 * change of a single replica. So all changes take the same steps, and the majorities of two changes by two leaders
 * always overlap.
 *
 * <pre>
 * V --> V + learners --> joint (V, V') --> V'
 *    ^  abort: back  ^                 ^
 *    |               |                 by a leader in V'; another leader transfers its leadership first
 *    |               the learners keep up, and a majority of V' has replied recently
 *    if V' has replicas that are not in V
 * </pre>
 *
 * <p>A change that adds more than {@link RaftOptions#maxJoining} replicas takes several steps. Each step
 * adds and removes the same number of replicas, and the last step removes the leader. So when a group moves from three
 * servers to three others, one replica at a time receives the data, and the leadership moves once. The joint and the final
 * configuration of a step contain the replicas that the next step adds as learners.
 *
 * <p>Every arrow is an entry. It is appended when the entry before it is committed <em>and</em> an entry of the
 * leader's own term is. Otherwise two leaders could append different changes of the same configuration. Only the log
 * contains the progress of a change. A new leader that finds a joint configuration finishes the change. If it finds
 * learners, it leaves them until the change is requested again. Read-only members are learners in each
 * configuration of a change, and in the last one.
 *
 * <p>The id of a removed replica, even of a learner, is never used again, because the replica may have lost its votes
 * and entries. So a replica that receives the notice of its removal may delete its data.
 *
 * <p>Threads: the group's loop.
 */
final class MembershipChange {
    private static final long READER_PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(30);

    /** The members that were requested, and the tokens of the requests. */
    private record Plan(
            SortedSet<ReplicaId> voters, SortedSet<ReplicaId> readOnly, long mapVersion, List<Long> tokens) {}

    /**
     * The next voters on the way to a plan.
     *
     * @param joining the new voters, which must first receive the data
     * @param following the replicas that receive the data after that
     */
    private record Step(SortedSet<ReplicaId> voters, SortedSet<ReplicaId> joining, SortedSet<ReplicaId> following) {}

    private final ReplicaState state;
    private final Outbox outbox;
    private final Replication replication;
    private final LeadershipTransfer transfer;
    private final LeaderLog log;
    private final LeaderReads reads;
    private @Nullable Plan plan;
    /** The last index of the log when the newest request arrived. */
    private long requestedAt;
    /** The index of the newest configuration that is known to be committed. */
    private long settledIndex = -1;
    /** Removed replicas that have not acknowledged their removal. */
    private SortedSet<ReplicaId> removed = new TreeSet<>();

    private long notifyAgainAt;

    /** The index of the last configuration whose next step has waited for the reader of the log, and the end of that wait. */
    private long delayedIndex = -1;

    private long delayedUntil;

    MembershipChange(
            ReplicaState state,
            Outbox outbox,
            Replication replication,
            LeadershipTransfer transfer,
            LeaderLog log,
            LeaderReads reads) {
        this.state = state;
        this.outbox = outbox;
        this.replication = replication;
        this.transfer = transfer;
        this.log = log;
        this.reads = reads;
    }

    /** Fails the requests, because the leader steps down. */
    void stop() {
        end(Outcome.LEADERSHIP_LOST);
    }

    /**
     * Returns whether the group may hibernate: no request is open, and all removed replicas have acknowledged their
     * removal.
     */
    boolean isAtRest() {
        return plan == null && removed.isEmpty() && !state.configuration().isJoint();
    }

    /** Returns whether no request is open, and no change of an earlier leader is unfinished. */
    boolean isSettled() {
        return plan == null
                && state.isConfigurationCommitted()
                && !state.configuration().isJoint();
    }

    /** Returns whether a request is open, so that the progress of learners matters. */
    boolean isUnderWay() {
        return plan != null;
    }

    void begin(Input.ChangeMembers request) {
        boolean replaces = plan != null && request.replaces() && request.mapVersion() > plan.mapVersion();
        Outcome refusal = refusal(request, replaces);
        if (refusal != null) {
            complete(request.token(), refusal);
            return;
        } else if (replaces) {
            end(Outcome.ABORTED);
        }
        if (plan == null) {
            plan = new Plan(request.voters(), request.readOnly(), request.mapVersion(), new ArrayList<>());
        } else if (request.mapVersion() > plan.mapVersion()) {
            plan = new Plan(plan.voters(), plan.readOnly(), request.mapVersion(), plan.tokens());
        }
        plan.tokens().add(request.token());
        requestedAt = state.log.lastIndex();
        advance();
    }

    /** Returns why the request must be refused. Null if the group can carry it out, or already does. */
    private @Nullable Outcome refusal(Input.ChangeMembers request, boolean replaces) {
        Configuration current = state.configuration();
        boolean sameVoters = current.voters().equals(request.voters());
        boolean hasLearners = !current.learners().isEmpty();
        if (plan != null && !replaces) {
            boolean isSame =
                    plan.voters().equals(request.voters()) && plan.readOnly().equals(request.readOnly());
            return isSame ? null : Outcome.UNDER_WAY;
        } else if (current.isJoint() && !(sameVoters && current.learners().containsAll(request.readOnly()))) {
            return Outcome.UNDER_WAY;
        } else if (sameVoters && current.learners().equals(request.readOnly())) {
            return null;
        }
        // Learners may belong to a plan whose leader was lost. The same plan may be requested again.
        boolean newer = request.mapVersion() > current.mapVersion();
        boolean resumes = hasLearners && request.mapVersion() == current.mapVersion();
        if (!newer && !resumes) {
            return Outcome.STALE_VERSION;
        }
        if (request.readOnly().stream().anyMatch(current::isVoter)) {
            return Outcome.VOTER_AS_READ_ONLY;
        } else if (!request.readOnly().stream().allMatch(current::permits)) {
            return Outcome.RETIRED_REPLICA;
        }
        return request.voters().stream().allMatch(current::permits) ? null : Outcome.RETIRED_REPLICA;
    }

    void abort(long token) {
        Configuration current = state.configuration();
        if (current.isJoint() && current.learners().isEmpty()) {
            complete(token, Outcome.TOO_LATE);
        } else {
            end(Outcome.ABORTED);
            plan = new Plan(current.voters(), none(), current.mapVersion(), new ArrayList<>(List.of(token)));
            requestedAt = state.log.lastIndex();
            advance();
        }
    }

    private void end(Outcome outcome) {
        if (plan != null) {
            List<Long> tokens = plan.tokens();
            plan = null;
            tokens.forEach(token -> complete(token, outcome));
        }
    }

    /** Only the commit of an entry that is younger than a request proves that this replica still led at that time. */
    private void succeed(Plan reached) {
        if (state.configurationIndex() > requestedAt) {
            end(Outcome.DONE);
        } else {
            plan = null;
            reached.tokens().forEach(reads::confirmMembers);
        }
    }

    private void complete(long token, Outcome outcome) {
        outbox.emit(new Effect.ChangeEnded(token, outcome, state.leader()));
    }

    /** Appends the next configuration when its conditions are met. */
    void advance() {
        if (!state.isReady() || !state.isConfigurationCommitted()) {
            return;
        }
        Configuration current = state.configuration();
        settled();
        if (current.isJoint()) {
            leaveJoint(current);
        } else if (plan != null) {
            approach(current, plan);
        }
    }

    /** Notifies the replicas that have been removed. Does so once for each committed configuration. */
    private void settled() {
        long index = state.configurationIndex();
        if (index != settledIndex) {
            settledIndex = index;
            removed = state.configurations.removedMembers();
            if (state.configuration().isJoint()) {
                // Replicas that were removed earlier get their notice with the final configuration.
                Configuration previous = state.configurations.at(index - 1).configuration();
                removed.retainAll(previous.members());
            }
            notifyAgainAt = state.now();
            notifyRemoved();
        }
    }

    private void leaveJoint(Configuration joint) {
        if (transfer.isUnderWay()) {
            return;
        }
        if (joint.voters().contains(state.self)) {
            log.append(joint.next(joint.voters(), none(), joint.learners(), joint.mapVersion()));
        } else {
            transfer.leave(joint.voters());
        }
    }

    private void approach(Configuration current, Plan wanted) {
        boolean isReached =
                current.voters().equals(wanted.voters()) && current.learners().equals(wanted.readOnly());
        long fence = fence(current, wanted.mapVersion());
        if (isReached && current.mapVersion() >= fence) {
            succeed(wanted);
            return;
        } else if (transfer.isUnderWay()) {
            return;
        } else if (isReached) {
            log.append(current.next(current.voters(), none(), current.learners(), fence));
            return;
        }
        Step step = nextStep(current, wanted.voters());
        SortedSet<ReplicaId> learners = union(step.joining(), wanted.readOnly());
        // Learners show the next leader that this plan is in progress. Without them the request needs a newer version.
        // So a plan with the present version keeps them until its joint configuration.
        boolean keepsLearners = learners.isEmpty()
                && wanted.mapVersion() == current.mapVersion()
                && !current.voters().equals(step.voters());
        if (!current.learners().equals(learners) && !keepsLearners) {
            long version = learners.isEmpty() ? current.mapVersion() : wanted.mapVersion();
            log.append(current.next(current.voters(), none(), learners, Math.max(current.mapVersion(), version)));
        } else if (keepUp(step.joining()) && isMajorityAlive(step.voters()) && !waitsForReader(current, step)) {
            log.append(current.next(
                    step.voters(), current.voters(), union(step.following(), wanted.readOnly()), wanted.mapVersion()));
        }
    }

    /**
     * Returns the version with which {@code current} refuses all requests below {@code version}, and no other one. A program may
     * use a version again if its request has changed nothing. A configuration with learners accepts its own version.
     */
    private static long fence(Configuration current, long version) {
        return version > 0 && current.learners().isEmpty() ? version - 1 : version;
    }

    /**
     * Returns the next step. The last step leads to {@code wanted}. Each earlier step replaces as many replicas as are
     * allowed to join at a time.
     */
    private Step nextStep(Configuration current, SortedSet<ReplicaId> wanted) {
        List<ReplicaId> missing = new ArrayList<>(wanted);
        missing.removeAll(current.voters());
        SortedSet<ReplicaId> filling = new TreeSet<>(current.learners());
        filling.retainAll(missing);
        // Present learners come first: an id that is left out now could never be used again.
        missing.sort(Comparator.comparing(id -> !filling.contains(id)));
        int size = Math.max(filling.size(), state.options.maxJoining);
        if (missing.size() <= size) {
            return new Step(wanted, new TreeSet<>(missing), none());
        }
        List<ReplicaId> joining = missing.subList(0, size);
        List<ReplicaId> later = missing.subList(size, missing.size());
        List<ReplicaId> following = later.subList(0, Math.min(state.options.maxJoining, later.size()));
        // Silent replicas leave first. The leader leaves last, so that the leadership moves once.
        List<ReplicaId> leaving = new ArrayList<>(current.voters());
        leaving.removeAll(wanted);
        leaving.remove(state.self);
        leaving.sort(Comparator.comparing(replication::isAlive));
        SortedSet<ReplicaId> voters = new TreeSet<>(current.voters());
        voters.addAll(joining);
        voters.removeAll(leaving.subList(0, Math.min(size, leaving.size())));
        return new Step(voters, new TreeSet<>(joining), new TreeSet<>(following));
    }

    /**
     * Returns whether the last step would remove a working replica while the new ones lack entries of {@link RaftCore#keepLog}. A reader
     * that has stopped delays a change by {@link #READER_PATIENCE_NANOS}.
     */
    private boolean waitsForReader(Configuration current, Step step) {
        boolean losesEntries = step.following().isEmpty()
                && step.joining().stream().anyMatch(id -> replication.sentSnapshotIndex(id) >= state.keptFrom)
                && current.voters().stream().anyMatch(id -> !step.voters().contains(id) && replication.isAlive(id));
        if (losesEntries && delayedIndex != state.configurationIndex()) {
            delayedIndex = state.configurationIndex();
            delayedUntil = state.now() + READER_PATIENCE_NANOS;
        }
        return losesEntries && state.now() < delayedUntil;
    }

    private boolean keepUp(SortedSet<ReplicaId> joining) {
        for (ReplicaId id : joining) {
            if (!replication.keepsUp(id) || !replication.isAlive(id)) {
                return false;
            }
        }
        return true;
    }

    /**
     * Returns whether a majority of {@code voters} is alive. Otherwise the group could not leave the joint
     * configuration.
     */
    private boolean isMajorityAlive(SortedSet<ReplicaId> voters) {
        return Configuration.of(voters).hasQuorum(replication::isAlive);
    }

    private static SortedSet<ReplicaId> union(SortedSet<ReplicaId> some, SortedSet<ReplicaId> others) {
        SortedSet<ReplicaId> all = new TreeSet<>(some);
        all.addAll(others);
        return all;
    }

    private static SortedSet<ReplicaId> none() {
        return new TreeSet<>();
    }

    /** Called with every heartbeat. */
    void tick() {
        advance();
        if (!removed.isEmpty() && state.now() >= notifyAgainAt) {
            notifyRemoved();
        }
    }

    private void notifyRemoved() {
        notifyAgainAt = state.now() + state.options.electionMinNanos();
        removed.forEach(id -> outbox.send(
                id,
                new Message.Removed(
                        state.term(), settledIndex, state.configuration().origin())));
    }

    /** Stops the notices to {@code id}, which belongs to another group. */
    void isOfOtherGroup(ReplicaId id) {
        removed.remove(id);
    }

    void acknowledged(ReplicaId id, long configurationIndex) {
        if (configurationIndex >= settledIndex) {
            removed.remove(id);
        }
    }
}

package io.raftkv.raft.core;

import io.raftkv.raft.GroupStatus.Role;
import io.raftkv.raft.ReplicaId;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Votes and campaigns (Raft §3.4), always with pre-votes (§9.6). Changes the role of a replica that does not lead. A
 * method returns true when the replica has won an election; {@link Roles} then makes it the leader.
 *
 * <p>Threads: the group's loop.
 */
final class Elections {
    private final ReplicaState state;
    private final Outbox outbox;
    private final ElectionTimer timer;
    private final LeaderPreference preference;
    private final DiskLossRecovery recovery;
    private final RemovalNotice removal;
    private final FollowerReads reads;

    private final Set<ReplicaId> granted = new TreeSet<>();
    private final Set<ReplicaId> refused = new TreeSet<>();
    private boolean wasRefused;
    private long repeatAt;
    /** Whether this candidate campaigns because of a leadership transfer. */
    private boolean byTransfer;
    /** The last term in which this replica campaigned because of a leadership transfer. */
    private long transferTerm;

    private long reportedTerm = -1;
    /** Whether this replica has let the others campaign first since it last had a leader. */
    private boolean hasYielded;

    Elections(
            ReplicaState state,
            Outbox outbox,
            ElectionTimer timer,
            LeaderPreference preference,
            DiskLossRecovery recovery,
            RemovalNotice removal,
            FollowerReads reads) {
        this.state = state;
        this.outbox = outbox;
        this.timer = timer;
        this.preference = preference;
        this.recovery = recovery;
        this.removal = removal;
        this.reads = reads;
        state.setRole(followerRole(), null);
    }

    // Roles.

    void become(Role role, @Nullable ReplicaId leader, String why) {
        if (state.role() == role && Objects.equals(state.leader(), leader) && reportedTerm == state.term()) {
            return;
        }
        state.setRole(role, leader);
        reportedTerm = state.term();
        if (leader != null) {
            hasYielded = false;
            preference.leads(leader, transferTerm == state.term());
        }
        reads.leaderChanged();
        outbox.emit(new Effect.RoleChanged(role, state.term(), leader, why));
    }

    /** Becomes a follower of {@code leader}, or of no leader yet. */
    void follow(@Nullable ReplicaId leader, String why) {
        become(followerRole(), leader, why);
    }

    private Role followerRole() {
        return mayCampaign() ? Role.FOLLOWER : Role.LEARNER;
    }

    /** Returns whether this replica is a voter that was not removed and has lost no data. */
    private boolean mayCampaign() {
        return state.configuration().isVoter(state.self) && !removal.isInForce() && !recovery.isOn();
    }

    void configurationChanged() {
        outbox.emit(new Effect.ConfigurationChanged(state.configurationIndex(), state.configuration()));
        if (state.role() != followerRole()) {
            follow(state.leader(), "the configuration changed");
        }
    }

    /** Returns whether the last campaign of this replica was caused by a leadership transfer. */
    boolean isByTransfer() {
        return byTransfer;
    }

    private boolean isCandidate() {
        return state.role() == Role.PRE_CANDIDATE || state.role() == Role.CANDIDATE;
    }

    // Campaigns.

    long deadline() {
        return isCandidate() ? Math.min(timer.deadline(), repeatAt) : timer.deadline();
    }

    void tick() {
        if (!timer.isDue()) {
            if (isCandidate() && state.now() >= repeatAt) {
                repeatRequests();
            }
            return;
        }
        timer.restart();
        // The last vote must be durable first. Another campaign would make it worthless, and with a slow disk this
        // could repeat forever.
        if (mayCampaign() && state.durability.isTermDurable() && preference.mayLead()) {
            if (state.role() == Role.PRE_CANDIDATE && state.configuration().hasQuorum(granted::contains)) {
                // The first election of the group has waited long enough for the other founders.
                campaign(false);
            } else if (state.hasTooMuchToApply() && !hasYielded) {
                // Another replica may be able to serve at once.
                hasYielded = true;
            } else {
                startPreVote();
            }
        } else if (mayBeRemoved()) {
            clearReplies();
            requestVotes(true, false);
        }
    }

    /**
     * Returns whether this replica may have been removed without receiving a notice. Then it sends pre-votes, because
     * members reply to them with the notice.
     */
    private boolean mayBeRemoved() {
        return state.role() == Role.LEARNER
                && !removal.isInForce()
                && !state.configuration().voters().isEmpty();
    }

    private void startPreVote() {
        become(Role.PRE_CANDIDATE, null, "no heartbeat of a leader");
        clearReplies();
        granted.add(state.self);
        byTransfer = false;
        requestVotes(true, false);
        countPreVotes();
    }

    /**
     * Repeats the requests for votes (Raft §5.1). The first request to a server often finds no link and opens one.
     * Without repetition, a group of new servers would wait for several election time-outs.
     */
    private void repeatRequests() {
        boolean preVote = state.role() == Role.PRE_CANDIDATE;
        if (preVote || state.durability.isTermDurable()) {
            requestVotes(preVote, byTransfer);
        } else {
            // The first requests of this term are not sent until the vote of this replica is durable.
            repeatAt = state.now() + state.options.heartbeatNanos();
        }
    }

    /** Campaigns in a new term. The requests are sent, and the replica's own vote counts, when that vote is durable. */
    void campaign(boolean transfer) {
        state.vote(state.term() + 1, state.self);
        become(Role.CANDIDATE, null, transfer ? "the leader transfers its leadership" : "won the pre-vote");
        clearReplies();
        byTransfer = transfer;
        if (transfer) {
            transferTerm = state.term();
        }
        timer.restart();
        requestVotes(false, transfer);
    }

    /** Campaigns because the leader transfers its leadership to this replica. */
    void timeoutNow(Message.TimeoutNow message) {
        if (message.term() == state.term() && state.role() == Role.FOLLOWER && preference.mayLead()) {
            campaign(true);
        }
    }

    /** Counts the vote of a candidate for itself if it is durable. Returns whether the candidate is elected. */
    boolean persisted() {
        return state.role() == Role.CANDIDATE
                && state.durability.isTermDurable()
                && granted.add(state.self)
                && countVotes();
    }

    /**
     * Sends a pre-vote to {@code members}, which changes no state. Members reply with a notice if this replica was
     * removed.
     */
    void askWhetherRemoved(Set<ReplicaId> members) {
        if (removal.isInForce()) {
            return;
        }
        Message request = voteRequest(true, false);
        for (ReplicaId member : members) {
            if (!member.equals(state.self)) {
                outbox.send(member, request);
            }
        }
    }

    private Message voteRequest(boolean preVote, boolean transfer) {
        return new Message.RequestVote(
                preVote ? state.term() + 1 : state.term(),
                preVote,
                transfer,
                state.log.lastIndex(),
                state.log.lastTerm(),
                state.configuration().origin());
    }

    /** Asks all voters that have not replied. */
    private void requestVotes(boolean preVote, boolean transfer) {
        repeatAt = state.now() + state.options.heartbeatNanos();
        Message request = voteRequest(preVote, transfer);
        for (ReplicaId member : state.configuration().members()) {
            if (!member.equals(state.self) && state.configuration().isVoter(member) && !hasReplied(member)) {
                if (preVote) {
                    outbox.send(member, request);
                } else {
                    outbox.sendWhenDurable(member, request);
                }
            }
        }
    }

    private void clearReplies() {
        granted.clear();
        refused.clear();
    }

    private boolean hasReplied(ReplicaId member) {
        return granted.contains(member) || refused.contains(member);
    }

    /** Returns whether this candidate has won the election. */
    boolean onVoteResponse(ReplicaId from, Message.VoteResponse message) {
        wasRefused |= !message.granted();
        boolean expected = message.preVote()
                ? state.role() == Role.PRE_CANDIDATE && (!message.granted() || message.term() == state.term() + 1)
                : state.role() == Role.CANDIDATE && message.term() == state.term();
        if (!expected) {
            return false;
        }
        (message.granted() ? granted : refused).add(from);
        if (state.role() == Role.CANDIDATE) {
            return countVotes();
        }
        countPreVotes();
        return false;
    }

    /**
     * Counts the pre-votes. In the first election of a group, the candidate waits for the replies of all founders, but
     * at most for an election time-out. One of them may already belong to another group with the same id, see {@link
     * GroupOrigin}.
     */
    private void countPreVotes() {
        boolean isFirstElection = state.term() == 0;
        if (!state.configuration().hasQuorum(granted::contains)) {
            countRefusals();
        } else if (!isFirstElection || state.configuration().voters().stream().allMatch(this::hasReplied)) {
            campaign(false);
        }
    }

    private boolean countVotes() {
        if (state.configuration().hasQuorum(granted::contains)) {
            return true;
        }
        countRefusals();
        return false;
    }

    private void countRefusals() {
        if (state.configuration().hasQuorum(refused::contains)) {
            follow(null, "a majority refused to vote for it");
        }
    }

    /** Ends the first election of this group: a founder is a member of another group with the same id. */
    void refusedByOtherGroup() {
        if (state.role() == Role.PRE_CANDIDATE && state.log.lastIndex() == 0) {
            follow(null, "a founder is a member of another group with the same id");
        }
    }

    void standAside() {
        if (isCandidate()) {
            follow(null, "stands aside");
        }
    }

    /** Shortens the wait for the next election if {@code peer} leads. */
    void linkDown(ReplicaId peer, boolean wokeNow) {
        if (state.role() == Role.FOLLOWER && peer.equals(state.leader())) {
            timer.leaderLost(wokeNow);
            follow(null, "the link to the leader broke");
        }
    }

    // Votes.

    /**
     * Returns whether a request has to be ignored because this replica has a leader (Raft §4.2.3). The promise to that leader also holds
     * if another message has brought this replica into the term of the request.
     */
    boolean ignores(Message.RequestVote request) {
        boolean isOpen = request.term() > state.term()
                || (request.term() == state.term() && state.votedFor() == null && state.leader() == null);
        return isOpen && !request.transfer() && (state.role() == Role.LEADER || timer.supportsLeader());
    }

    /** Replies whether this replica would vote for {@code from}. */
    void onPreVote(ReplicaId from, Message.RequestVote request) {
        if (waitsForFirstElection()) {
            return; // The candidate asks again.
        }
        boolean grant = request.term() > state.term() && !ignores(request) && mayVoteFor(request);
        outbox.send(from, new Message.VoteResponse(grant ? request.term() : state.term(), true, grant));
    }

    /** Returns whether this preferred leader can still win the first election after its start. */
    private boolean waitsForFirstElection() {
        return timer.isFirstChance()
                && preference.prefersSelf()
                && !preference.hadLeader()
                && !wasRefused
                && mayCampaign()
                && preference.mayLead();
    }

    /**
     * Grants or refuses a vote. The candidate need not be in this replica's configuration, because the candidate may
     * have a later one.
     */
    void onRequestVote(ReplicaId from, Message.RequestVote request) {
        if (request.transfer()) {
            transferTerm = Math.max(transferTerm, request.term());
        }
        boolean grant = request.term() == state.term()
                && (state.votedFor() == null || from.equals(state.votedFor()))
                && mayVoteFor(request);
        if (grant) {
            state.vote(request.term(), from);
            timer.restart();
        }
        outbox.sendWhenDurable(from, new Message.VoteResponse(state.term(), false, grant));
    }

    /**
     * Returns whether the candidate's log is complete enough (Raft §3.6.1). A new replica, without configuration and entries, never votes.
     */
    private boolean mayVoteFor(Message.RequestVote request) {
        long lastTerm = state.log.lastTerm();
        boolean upToDate = request.lastLogTerm() > lastTerm
                || (request.lastLogTerm() == lastTerm && request.lastLogIndex() >= state.log.lastIndex());
        boolean hasGroup = !state.configuration().voters().isEmpty() || state.log.lastIndex() > 0;
        return upToDate && hasGroup && !recovery.isOn();
    }
}

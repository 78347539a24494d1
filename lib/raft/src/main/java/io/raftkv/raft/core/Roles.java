package io.raftkv.raft.core;

import io.raftkv.raft.GroupStatus.Role;
import io.raftkv.raft.ReadMode;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.core.Effect.ChangeEnded.Outcome;
import java.util.Collection;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Passes each input to the responsible part of the replica, and changes the role. The other parts only return that the
 * role has to change. So no part is replaced while it runs.
 *
 * <p>Threads: the group's loop.
 */
final class Roles implements Input.Handler {
    private final ReplicaState state;
    private final Outbox outbox;
    private final DiskLossRecovery recovery;
    private final RemovalNotice removal;
    private final GroupOrigin origin;
    private final LeaderPreference preference;
    private final Hibernation hibernation;
    private final LogRetention retention;
    private final ReadRounds rounds = new ReadRounds();
    private final FollowerReads followerReads;
    private final ElectionTimer timer;
    private final Elections elections;
    private final Follower follower;
    private final Messages messages = new Messages();
    /** Null unless this replica leads. */
    private @Nullable Leader leader;

    /** @param runId a random number, different for each run of this replica */
    Roles(ReplicaState state, Outbox outbox, DiskLossRecovery recovery, RandomGenerator random, long runId) {
        this.state = state;
        this.outbox = outbox;
        this.recovery = recovery;
        this.removal = new RemovalNotice(state);
        this.origin = new GroupOrigin(state, outbox, recovery);
        this.preference = new LeaderPreference(state);
        this.hibernation = new Hibernation(state, preference);
        this.retention = new LogRetention(state);
        this.followerReads = new FollowerReads(state, outbox, runId);
        this.timer = new ElectionTimer(state, random, preference);
        this.elections = new Elections(state, outbox, timer, preference, recovery, removal, followerReads);
        this.follower = new Follower(state, outbox, elections);
        boolean mayBeBound = state.term() > 0 || recovery.isOn();
        if (mayBeBound) {
            // In term 0 the replica had no leader, because a term is durable before a leader receives a reply.
            timer.mayBeBound();
        }
        timer.restart();
    }

    void on(Input input) {
        if (hibernation.wakesFor(input, leader == null ? null : leader.replication)) {
            woke();
        }
        input.dispatch(this);
        followerReads.release();
    }

    private void woke() {
        if (leader != null) {
            leader.woke();
        } else {
            timer.woke();
        }
    }

    // State of the parts.

    /** Returns the part that leads; null unless this replica leads. */
    @Nullable
    Leader leader() {
        return leader;
    }

    boolean isHibernating() {
        return hibernation.isHibernating();
    }

    long nextDeadline() {
        return leader != null ? leader.nextDeadline() : Math.min(elections.deadline(), followerReads.deadline());
    }

    long transferBytes() {
        return retention.transferBytes(followers());
    }

    /** See {@link RaftCore#hasRepliedLately}. */
    boolean hasRepliedLately(ReplicaId peer) {
        Progress progress = leader == null ? null : leader.replication.of(peer);
        return progress != null && retention.isAlive(progress);
    }

    private Collection<Progress> followers() {
        return leader == null ? List.of() : leader.replication.followers();
    }

    @Nullable
    String splitShownBy(ReplicaId from, Message.OtherGroup refusal) {
        return origin.splitShownBy(from, refusal);
    }

    boolean isRemovedBy(Message.Removed message) {
        return !origin.isOther(message.origin()) && removal.isCredible(message.term(), message.configurationIndex());
    }

    // Changes of the role.

    private void lead() {
        elections.become(Role.LEADER, state.self, "won the election");
        Leader elected = new Leader(state, outbox, hibernation, preference, rounds, elections.isByTransfer());
        leader = elected;
        elected.start();
    }

    /** Becomes a follower of {@code newLeader} in {@code term}, or of no leader yet. */
    private void follow(long term, @Nullable ReplicaId newLeader, String why) {
        if (term > state.term()) {
            state.enterTerm(term);
        }
        if (leader != null) {
            leader.stop();
            leader = null;
        }
        elections.follow(newLeader, why);
    }

    private void configurationChanged() {
        if (leader != null) {
            leader.log.configurationChanged();
        } else {
            elections.configurationChanged();
        }
    }

    // Inputs.

    @Override
    public void onTick() {
        if (hibernation.isHibernating()) {
            return;
        }
        if (leader == null) {
            followerReads.tick();
            elections.tick();
            return;
        }
        String whyNot = leader.tick();
        if (whyNot != null) {
            follow(state.term(), null, whyNot);
            timer.restart();
        }
    }

    @Override
    public void onReceive(Input.Receive input) {
        if (!input.from().equals(state.self)) {
            input.message().dispatch(input.from(), messages);
        }
    }

    @Override
    public void onPropose(Input.Propose input) {
        hibernation.active();
        if (leader != null) {
            leader.propose(input);
        } else {
            outbox.emit(new Effect.ProposalRefused(
                    input.token(), Effect.ProposalRefused.Reason.NOT_LEADER, state.leader()));
        }
    }

    @Override
    public void onRead(Input.Read input) {
        if (leader != null) {
            leader.reads.read(input.token(), input.mode());
        } else if (input.mode() == ReadMode.ANY) {
            followerReads.read(input.token());
        } else {
            outbox.emit(new Effect.ReadFailed(input.token(), Effect.ReadFailed.Cause.NOT_LEADER, state.leader()));
        }
    }

    @Override
    public void onPersisted(Input.Persisted input) {
        state.durability.persisted(input.sequence());
        if (leader != null) {
            leader.advanceCommit();
        } else if (elections.persisted()) {
            lead();
        }
    }

    @Override
    public void onSnapshotStored(Input.SnapshotStored input) {
        SnapshotMeta meta = input.meta();
        if (meta.index() > state.snapshot().index()) {
            state.setSnapshot(meta);
            state.compactTo(retention.firstKept(meta.index(), followers()) - 1);
        }
    }

    @Override
    public void onTrimLog(Input.TrimLog input) {
        long covered = state.snapshot().index();
        if (input.sparesKept()) {
            covered = Math.min(covered, state.keptFrom - 1);
        } else if (state.keptFrom <= covered) {
            state.keptFrom = Long.MAX_VALUE; // Later entries are useless without these.
        }
        state.compactTo(input.sparesFollowers() ? retention.lastUnneeded(covered, followers()) : covered);
    }

    @Override
    public void onMessageToRemoved(Input.MessageToRemoved input) {
        notifyIfRemoved(input.from());
    }

    @Override
    public void onAskWhetherRemoved(Input.AskWhetherRemoved input) {
        elections.askWhetherRemoved(input.members());
    }

    @Override
    public void onSnapshotReceived(Input.SnapshotReceived input) {
        SnapshotMeta meta = input.meta();
        if (meta.index() > state.commitIndex()) {
            if (state.install(meta)) {
                configurationChanged();
            }
            outbox.emit(new Effect.Install(meta));
        }
        follower.acknowledge(input.from(), state.commitIndex(), 0);
    }

    @Override
    public void onSnapshotSending(Input.SnapshotSending input) {
        if (leader != null) {
            leader.replication.snapshotSending(input);
        }
    }

    @Override
    public void onSnapshotFailed(Input.SnapshotFailed input) {
        if (leader != null) {
            leader.replication.snapshotFailed(input.peer());
        }
    }

    @Override
    public void onFetched(Input.Fetched input) {
        if (leader != null) {
            leader.replication.fetched(input.peer(), input.entries());
        }
    }

    @Override
    public void onLinkDown(Input.LinkDown input) {
        if (leader != null) {
            leader.linkDown(input.peer());
        } else {
            elections.linkDown(input.peer(), hibernation.wokeNow());
        }
    }

    @Override
    public void onPaused() {
        if (leader != null) {
            leader.paused();
        } else {
            timer.paused();
        }
    }

    @Override
    public void onDataLossFound() {
        outbox.dropPromises();
        recovery.begin();
        timer.mayBeBound();
        follow(state.term(), null, "its disk has lost acknowledged data");
    }

    @Override
    public void onTransferLeadership(Input.TransferLeadership input) {
        if (leader != null) {
            leader.transfer.begin(input.target());
        }
    }

    @Override
    public void onPreferLeader(Input.PreferLeader input) {
        if (preference.prefer(input.replica())) {
            if (leader != null) {
                leader.transfer.preferenceChanged();
            }
            timer.preferenceChanged();
        }
    }

    @Override
    public void onStandAside(Input.StandAside input) {
        preference.standAside(input.aside());
        if (leader != null) {
            leader.transfer.standAside();
        } else if (input.aside()) {
            elections.standAside();
        }
    }

    @Override
    public void onShortage(Input.Shortage input) {
        state.shortage = input;
        if (leader != null) {
            leader.transfer.shortageChanged();
        }
    }

    @Override
    public void onChangeMembers(Input.ChangeMembers input) {
        if (leader != null) {
            leader.change.begin(input);
        } else {
            outbox.emit(new Effect.ChangeEnded(input.token(), Outcome.NOT_LEADER, state.leader()));
        }
    }

    @Override
    public void onAbortChange(Input.AbortChange input) {
        if (leader != null) {
            leader.change.abort(input.token());
        } else {
            outbox.emit(new Effect.ChangeEnded(input.token(), Outcome.NOT_LEADER, state.leader()));
        }
    }

    @Override
    public void onFlush(Input.Flush input) {
        if (leader != null) {
            leader.replication.flush(input.congested());
        }
    }

    /**
     * Notifies {@code id} of its removal, if a committed configuration shows it. Other replicas that are not members
     * may be about to join.
     */
    private void notifyIfRemoved(ReplicaId id) {
        if (state.isConfigurationCommitted() && state.configuration().hasRetired(id)) {
            outbox.send(
                    id,
                    new Message.Removed(
                            state.term(),
                            state.configurationIndex(),
                            state.configuration().origin()));
        }
    }

    private final class Messages implements Message.Handler {
        @Override
        public void onRequestVote(ReplicaId from, Message.RequestVote message) {
            if (origin.refuses(from, message.origin())) {
                return;
            }
            if (message.preVote()) {
                notifyIfRemoved(from);
                elections.onPreVote(from, message);
            } else if (!elections.ignores(message)) {
                if (message.term() > state.term()) {
                    follow(message.term(), null, from + " campaigns");
                }
                elections.onRequestVote(from, message);
            }
        }

        @Override
        public void onVoteResponse(ReplicaId from, Message.VoteResponse message) {
            if (message.term() > state.term() && !(message.preVote() && message.granted())) {
                follow(message.term(), null, from + " is in a later term");
            }
            if (elections.onVoteResponse(from, message)) {
                lead();
            }
        }

        @Override
        public void onAppendEntries(ReplicaId from, Message.AppendEntries message) {
            if (origin.refuses(from, message.origin())) {
                return;
            }
            if (follows(from, message)) {
                follower.onAppendEntries(from, message);
            } else {
                // The sender may lead this term by now. After its restart, the old round would confirm a new read.
                outbox.sendWhenDurable(
                        from, new Message.AppendResponse(state.term(), false, message.prevLogIndex(), 0, 0, 0, 0));
            }
        }

        @Override
        public void onInstallSnapshot(ReplicaId from, Message.InstallSnapshot message) {
            if (origin.refuses(from, message.meta().configuration().origin())) {
                return;
            }
            if (follows(from, message)) {
                follower.onInstallSnapshot(from, message);
            } else {
                outbox.sendWhenDurable(
                        from,
                        new Message.SnapshotResponse(
                                state.term(), message.meta().index(), -1, 0));
            }
        }

        /** Follows the sender if it leads the present term or a later one. Returns whether it does. */
        private boolean follows(ReplicaId from, Message message) {
            if (message.term() < state.term()) {
                return false;
            }
            if (message.term() == state.term() && leader != null) {
                outbox.alarm(from + " claims to lead term " + state.term() + ", which this replica leads");
                return false;
            }
            follow(message.term(), from, "found the leader");
            timer.leaderMessage();
            return true;
        }

        /** Replies as to a heartbeat. Hibernates if this replica has the whole log, committed and durable. */
        @Override
        public void onHibernate(ReplicaId from, Message.Hibernate message) {
            long end = message.lastLogIndex();
            onAppendEntries(
                    from, new Message.AppendEntries(message.term(), end, message.lastLogTerm(), end, 0, List.of()));
            boolean follows =
                    leader == null && message.term() == state.term() && from.equals(state.leader()) && !recovery.isOn();
            if (follows && follower.isComplete(end)) {
                followerReads.leaderHibernates();
                hibernation.begin();
            }
        }

        @Override
        public void onAppendResponse(ReplicaId from, Message.AppendResponse message) {
            Leader addressed = addressee(from, message);
            if (addressed != null) {
                addressed.onAppendResponse(from, message);
            }
        }

        @Override
        public void onRecoveringResponse(ReplicaId from, Message.RecoveringResponse message) {
            Leader addressed = addressee(from, message);
            if (addressed != null) {
                addressed.onRecoveringResponse(from, message);
            }
        }

        @Override
        public void onSnapshotResponse(ReplicaId from, Message.SnapshotResponse message) {
            Leader addressed = addressee(from, message);
            if (addressed != null) {
                addressed.replication.replied(from);
            }
        }

        /** Returns the leader to which {@code reply} was sent; null if its term has ended. */
        private @Nullable Leader addressee(ReplicaId from, Message reply) {
            if (reply.term() > state.term()) {
                follow(reply.term(), null, from + " is in a later term");
            }
            return reply.term() == state.term() ? leader : null;
        }

        @Override
        public void onRecovered(ReplicaId from, Message.Recovered message) {
            if (recovery.endsWith(from, message)) {
                if (state.votedFor() == null) {
                    state.vote(state.term(), from);
                }
                elections.follow(from, "recovered");
                timer.restart();
            }
        }

        @Override
        public void onOtherGroup(ReplicaId from, Message.OtherGroup message) {
            if (message.origin() == state.configuration().origin()) {
                return;
            }
            origin.report(from);
            if (leader != null) {
                leader.change.isOfOtherGroup(from);
            } else {
                elections.refusedByOtherGroup();
            }
        }

        @Override
        public void onTimeoutNow(ReplicaId from, Message.TimeoutNow message) {
            elections.timeoutNow(message);
        }

        @Override
        public void onRemoved(ReplicaId from, Message.Removed message) {
            long index = message.configurationIndex();
            if (origin.refusesRemoval(from, message.origin()) || !removal.isCredible(message.term(), index)) {
                return;
            }
            outbox.send(from, new Message.RemovedResponse(state.term(), index));
            if (removal.accept(index)) {
                follow(state.term(), null, "removed from the group");
                outbox.emit(new Effect.Removed(index));
            }
        }

        @Override
        public void onRemovedResponse(ReplicaId from, Message.RemovedResponse message) {
            if (leader != null) {
                leader.change.acknowledged(from, message.configurationIndex());
            }
        }

        @Override
        public void onReadIndex(ReplicaId from, Message.ReadIndex message) {
            if (leader != null) {
                leader.reads.onReadIndex(from, message);
            } else {
                outbox.sendWhenDurable(
                        from, new Message.ReadIndexResponse(state.term(), message.runId(), message.id(), -1));
            }
        }

        @Override
        public void onReadIndexResponse(ReplicaId from, Message.ReadIndexResponse message) {
            followerReads.onResponse(message);
        }

        @Override
        public void onForward(ReplicaId from, Message.Forward message) {
            outbox.alarm("received a forwarded proposal of " + from + ", which only a driver can process");
        }

        @Override
        public void onForwardResponse(ReplicaId from, Message.ForwardResponse message) {
            outbox.alarm("received a response to a forwarded proposal, which only a driver can process");
        }
    }
}

package io.raftkv.raft.core;

import io.raftkv.raft.ReplicaId;
import org.jspecify.annotations.Nullable;

/**
 * Leads the group for one term: accepts proposals, commits them (Raft §3.6.2), and checks that a quorum of followers
 * replies. The parts of this work are in {@link LeaderLog}, {@link Replication}, {@link LeaderReads},
 * {@link MembershipChange} and {@link LeadershipTransfer}.
 *
 * <p>Threads: the group's loop.
 */
final class Leader {
    final Replication replication;
    final Lease lease;
    final LeaderLog log;
    final LeaderReads reads;
    final LeadershipTransfer transfer;
    final MembershipChange change;

    private final ReplicaState state;
    private final Outbox outbox;
    private final Hibernation hibernation;
    private final ReadRounds rounds;
    private final LogClock clock;
    private long heartbeatDue;
    private long quorumCheckDue;

    /** @param byTransfer whether the previous leader transferred its leadership to this replica */
    Leader(
            ReplicaState state,
            Outbox outbox,
            Hibernation hibernation,
            LeaderPreference preference,
            ReadRounds rounds,
            boolean byTransfer) {
        this.state = state;
        this.outbox = outbox;
        this.hibernation = hibernation;
        this.rounds = rounds;
        this.replication = new Replication(state, outbox, rounds);
        this.lease = new Lease(state);
        this.log = new LeaderLog(state, outbox, replication, lease);
        this.reads = new LeaderReads(state, outbox, hibernation, replication, lease, rounds);
        this.transfer = new LeadershipTransfer(state, outbox, preference, replication, lease, byTransfer);
        this.change = new MembershipChange(state, outbox, replication, transfer, log, reads);
        this.clock = new LogClock(state.options.electionMaxMs, state.now(), state.lastTimeMs());
        this.heartbeatDue = nextHeartbeat();
        this.quorumCheckDue = state.now() + state.options.electionMaxNanos();
        hibernation.active();
    }

    /**
     * Appends the first entry of this term. Until it is committed, no earlier entry is committed (Raft §3.6.2) and no
     * read is served (§6.4).
     */
    void start() {
        log.appendNoOp();
        replication.flush();
    }

    /** Fails all pending requests, because this leader steps down. */
    void stop() {
        reads.stop();
        change.stop();
    }

    /** All groups of a process send their heartbeats at the same time, so that these travel in one frame per peer. */
    private long nextHeartbeat() {
        long interval = state.options.heartbeatNanos();
        return (Math.floorDiv(state.now(), interval) + 1) * interval;
    }

    long nextDeadline() {
        return needsNoHeartbeats() ? quorumCheckDue : Math.min(heartbeatDue, quorumCheckDue);
    }

    /** A leader without followers does the rest of the work of a heartbeat at its check of the quorum. */
    private boolean needsNoHeartbeats() {
        return replication.followers().isEmpty() && rounds.isEmpty() && change.isAtRest() && !transfer.isUnderWay();
    }

    /** Returns why this leader has to step down, or null if it remains the leader. */
    @Nullable
    String tick() {
        if (state.now() >= quorumCheckDue) {
            quorumCheckDue = Math.min(state.now() + state.options.electionMinNanos(), replication.nextVerdict());
            if (!state.configuration().hasQuorum(replication::countsForQuorum)) {
                return "no quorum replies";
            }
        }
        transfer.tick();
        if (state.now() >= heartbeatDue) {
            heartbeatDue = nextHeartbeat();
            change.tick();
            if (transfer.heartbeat(change.isSettled())) {
                return "its disk has stalled, and no replica took over";
            }
            if (mayHibernate()) {
                hibernate();
            } else {
                lease.heartbeat(rounds);
                replication.sendHeartbeats();
                reads.release(); // A group with one voter waits for no reply.
            }
        }
        return null;
    }

    /** Records a broken link. The quorum is checked after the follower has had time to open another link. */
    void linkDown(ReplicaId follower) {
        if (!hibernation.wokeNow()) {
            replication.linkDown(follower);
            quorumCheckDue = Math.min(quorumCheckDue, replication.nextVerdict());
        }
    }

    /**
     * Returns whether no request is pending, and all members have the whole log, have no backlog and have replied recently. During a shortage, the
     * replies show when a member has room again.
     */
    private boolean mayHibernate() {
        long last = state.log.lastIndex();
        return hibernation.isDue()
                && state.isReady()
                && state.commitIndex() == last
                && state.persistedIndex() == last
                && !transfer.isUnderWay()
                && rounds.isEmpty()
                && change.isAtRest()
                && !transfer.isDue()
                && !state.shortage.exists()
                && replication.haveAllDiskSpace()
                && !replication.isAnyApplying()
                && replication.isComplete(last);
    }

    private void hibernate() {
        replication.sendHibernate();
        lease.drop();
        hibernation.begin();
    }

    /**
     * Sends heartbeats at once. Restarts the time-outs of the followers, because their silence during the hibernation
     * proves nothing.
     */
    void woke() {
        replication.resetSilence();
        heartbeatDue = state.now();
        quorumCheckDue = state.now() + state.options.electionMaxNanos();
    }

    /**
     * Postpones the check of the quorum, because replies that arrived while this process was paused have not been read
     * yet.
     */
    void paused() {
        lease.drop();
        quorumCheckDue = Math.max(quorumCheckDue, state.now() + 2 * state.options.heartbeatNanos());
    }

    void propose(Input.Propose input) {
        if (transfer.isUnderWay()) {
            refuse(input, Effect.ProposalRefused.Reason.TRANSFERRING);
        } else if (log.isFull()) {
            refuse(input, Effect.ProposalRefused.Reason.TOO_MANY_UNCOMMITTED);
        } else if (state.hasTooMuchToApply()) {
            refuse(input, Effect.ProposalRefused.Reason.TOO_MANY_UNAPPLIED);
        } else {
            long timeMs = clock.stamp(state.now(), state.lastTimeMs(), input.wallClockMs());
            long clusterTimeMs = Math.max(state.lastClusterTimeMs(), input.clusterTimeMs());
            log.append(CommandBatch.encodeBody(timeMs, clusterTimeMs, input.commands()));
            outbox.emit(new Effect.Appended(input.token(), state.log.lastIndex(), state.term()));
        }
    }

    private void refuse(Input.Propose input, Effect.ProposalRefused.Reason reason) {
        outbox.emit(new Effect.ProposalRefused(input.token(), reason, state.leader()));
    }

    void onAppendResponse(ReplicaId from, Message.AppendResponse message) {
        Progress progress = replication.of(from);
        // Otherwise the follower is no longer a member, or it sent this message before its disk lost data.
        if (progress != null && progress.barrier.isOpen()) {
            replied(from, progress, message);
        }
    }

    /**
     * Processes the reply of a follower whose disk has lost acknowledged data. The follower counts again when it has an
     * entry that was appended after its first such reply, and that the other voters have committed.
     */
    void onRecoveringResponse(ReplicaId from, Message.RecoveringResponse message) {
        Progress progress = replication.of(from);
        if (progress == null) {
            return;
        }
        if (!progress.barrier.isRaisedFor(message.nonce())) {
            progress.barrier.raise(message.nonce(), state.log.lastIndex() + 1);
            progress.resetMatch();
            transfer.cancel(from);
            appendBarrier();
        }
        replied(from, progress, message.reply());
        if (progress.barrier.opens(progress.matchIndex, state.commitIndex())) {
            advanceCommit();
            reads.release();
        }
        if (progress.barrier.isOpen()) {
            outbox.send(from, new Message.Recovered(state.term(), message.nonce(), progress.barrier.index()));
        }
    }

    /**
     * Appends the entry that the follower must receive. If the first configuration of the group is still in force, the
     * entry contains it. No earlier entry does, so a follower that has lost everything could otherwise receive the
     * whole log and never campaign.
     */
    private void appendBarrier() {
        if (state.configurationIndex() == 0) {
            log.append(state.configuration());
        } else {
            log.appendNoOp();
        }
    }

    private void replied(ReplicaId from, Progress progress, Message.AppendResponse message) {
        if (message.index() > state.log.lastIndex() || message.round() > rounds.lastRound()) {
            outbox.alarm("refused a reply to a message that was never sent, from " + from + ": " + message);
            return;
        }
        progress.isOfThisGroup = true;
        progress.lastReplyNanos = state.now();
        progress.reported(message);
        if (message.round() > progress.roundEchoed) {
            progress.roundEchoed = message.round();
            reads.release();
        }
        if (message.success()) {
            matched(from, progress, message.index());
        } else {
            replication.mismatched(from, progress, message);
        }
    }

    private void matched(ReplicaId from, Progress progress, long index) {
        boolean isNew = replication.matched(progress, index);
        if (change.isUnderWay()) {
            progress.catchUp.matched(
                    progress.matchIndex, state.log.lastIndex(), state.now(), state.options.electionMinNanos());
        }
        if (isNew) {
            advanceCommit();
        }
        transfer.matched(from, progress.matchIndex);
    }

    /**
     * Commits the entries that are durable on a majority. Continues the reads and the membership change that wait for
     * the commit.
     */
    void advanceCommit() {
        if (log.advanceCommit()) {
            reads.committed();
            change.advance();
        }
    }
}

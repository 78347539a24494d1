package io.raftkv.raft.core;

import io.raftkv.raft.Configuration;
import io.raftkv.raft.ReadMode;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.core.Effect.ChangeEnded.Outcome;
import io.raftkv.raft.core.ReadRounds.Reader;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongPredicate;

/**
 * Confirms reads on a leader (Raft §6.4), by a round of heartbeats or by its {@link Lease}: its own reads, and those of
 * followers that serve them themselves, see {@link FollowerReads}.
 *
 * <p>Threads: the group's loop.
 */
final class LeaderReads {
    /** Above this number, followers that ask for a read index get no reply. */
    private static final int MAX_WAITING = 16 << 10;

    private final ReplicaState state;
    private final Outbox outbox;
    private final Hibernation hibernation;
    private final Replication replication;
    private final Lease lease;
    private final ReadRounds rounds;
    /** Reads that arrived before an entry of this term was committed. */
    private final List<Reader> beforeNoOp = new ArrayList<>();

    LeaderReads(
            ReplicaState state,
            Outbox outbox,
            Hibernation hibernation,
            Replication replication,
            Lease lease,
            ReadRounds rounds) {
        this.state = state;
        this.outbox = outbox;
        this.hibernation = hibernation;
        this.replication = replication;
        this.lease = lease;
        this.rounds = rounds;
    }

    /** Fails all reads that are not confirmed, because the leader steps down. */
    void stop() {
        rounds.drain(this::fail);
        beforeNoOp.forEach(this::fail);
        beforeNoOp.clear();
    }

    void read(long token, ReadMode mode) {
        Reader here = new Reader(null, 0, token);
        if (mode == ReadMode.LEASE && lease.holds(state.now())) {
            hibernation.active();
            confirm(here, state.commitIndex());
        } else {
            read(here);
        }
    }

    /**
     * Confirms a read that a follower will serve. Ignores the request if too many are waiting; the read then times out
     * on the follower.
     */
    void onReadIndex(ReplicaId from, Message.ReadIndex message) {
        if (rounds.size() + beforeNoOp.size() < MAX_WAITING) {
            read(new Reader(from, message.runId(), message.id()));
        }
    }

    /** Ends a request for members that the group has already. A former leader may have an outdated configuration. */
    void confirmMembers(long token) {
        read(new Reader(null, 0, token, true));
    }

    private void read(Reader reader) {
        hibernation.active();
        if (state.isReady()) {
            rounds.add(reader, state.commitIndex());
            release();
        } else {
            beforeNoOp.add(reader);
        }
    }

    private void fail(Reader reader) {
        ReplicaId follower = reader.follower();
        if (reader.isChange()) {
            outbox.emit(new Effect.ChangeEnded(reader.token(), Outcome.LEADERSHIP_LOST, state.leader()));
        } else if (follower == null) {
            outbox.emit(new Effect.ReadFailed(reader.token(), Effect.ReadFailed.Cause.NOT_LEADER, null));
        } else {
            outbox.sendWhenDurable(
                    follower, new Message.ReadIndexResponse(state.term(), reader.runId(), reader.token(), -1));
        }
    }

    private void confirm(Reader reader, long index) {
        ReplicaId follower = reader.follower();
        if (reader.isChange()) {
            outbox.emit(new Effect.ChangeEnded(reader.token(), Outcome.DONE, state.leader()));
        } else if (follower == null) {
            outbox.emit(new Effect.ReadReady(reader.token(), index));
        } else {
            outbox.send(follower, new Message.ReadIndexResponse(state.term(), reader.runId(), reader.token(), index));
        }
    }

    /** An entry of the present term was committed, perhaps the first one. */
    void committed() {
        beforeNoOp.forEach(reader -> rounds.add(reader, state.commitIndex()));
        beforeNoOp.clear();
        release();
    }

    /** Confirms the reads whose round a quorum has echoed. */
    void release() {
        Configuration configuration = state.configuration();
        LongPredicate echoed =
                round -> configuration.hasQuorum(id -> id.equals(state.self) || replication.roundEchoed(id) >= round);
        rounds.release(echoed, this::confirm);
        lease.echoed(echoed);
    }
}

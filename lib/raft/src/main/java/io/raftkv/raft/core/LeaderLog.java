package io.raftkv.raft.core;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.Configuration;
import io.raftkv.raft.ReplicaId;

/**
 * Appends the entries of a leader, and commits those that are durable on a majority (Raft §3.6.2).
 *
 * <p>{@link Outbox#persist} writes the appended entries at the end of the step. {@link Replication#flush} sends them at
 * the end of the loop iteration, while the disk of the leader still writes them. The leader's copy counts once it is
 * durable, like any other copy.
 *
 * <p>Threads: the group's loop.
 */
final class LeaderLog {
    private final ReplicaState state;
    private final Outbox outbox;
    private final Replication replication;
    private final Lease lease;
    /** Bytes of the entries of this term that are not committed. */
    private long uncommittedBytes;

    LeaderLog(ReplicaState state, Outbox outbox, Replication replication, Lease lease) {
        this.state = state;
        this.outbox = outbox;
        this.replication = replication;
        this.lease = lease;
    }

    boolean isFull() {
        return uncommittedBytes > state.options.maxUncommittedBytes;
    }

    void appendNoOp() {
        append(Entry.encodeBody(Entry.Type.NO_OP, state.lastTimeMs(), state.lastClusterTimeMs(), Bytes.EMPTY));
    }

    void append(Configuration next) {
        append(Entry.encodeBody(
                Entry.Type.CONFIGURATION,
                state.lastTimeMs(),
                state.lastClusterTimeMs(),
                ConfigurationCodec.encode(next)));
    }

    void append(Bytes body) {
        if (state.append(Entry.of(state.log.lastIndex() + 1, state.term(), body))) {
            configurationChanged();
        }
        uncommittedBytes += body.length();
    }

    void configurationChanged() {
        outbox.emit(new Effect.ConfigurationChanged(state.configurationIndex(), state.configuration()));
        // The rounds echoed so far came from another set of voters.
        lease.drop();
        replication.configurationChanged();
    }

    /**
     * Commits the entries that are durable on a majority, if the last one is of this term (Raft §3.6.2). Returns
     * whether the commit index has changed.
     */
    boolean advanceCommit() {
        long index = state.configuration().reachedByQuorum(this::durableIndex);
        if (index <= state.commitIndex() || state.log.termAt(index) != state.term()) {
            return false;
        }
        for (long i = state.commitIndex() + 1; i <= index; i++) {
            uncommittedBytes -= state.log.isCached(i) && state.log.termAt(i) == state.term()
                    ? state.log.entry(i).bytes()
                    : 0;
        }
        state.commitTo(index);
        return true;
    }

    private long durableIndex(ReplicaId voter) {
        if (voter.equals(state.self)) {
            return state.persistedIndex();
        }
        Progress progress = replication.of(voter);
        return progress == null || !progress.barrier.isOpen() ? 0 : progress.matchIndex;
    }
}

package io.raftkv.raft.core;

import io.raftkv.raft.ReplicaId;
import java.util.random.RandomGenerator;

/**
 * Excludes a replica whose disk has lost acknowledged data from votes and commits until it has recovered. It is unknown
 * which entries and votes are lost. So the replica neither votes nor campaigns, and marks its replies as {@link
 * Message.RecoveringResponse}, so that no leader counts them.
 *
 * <p>The recovery ends with an entry that the leader has appended after the first marked reply, as soon as the entry is
 * durable on the replica and on a majority of the <em>other</em> voters (see {@link RejoinBarrier}). From then on no log
 * without that entry can win a later term, so neither a lost vote nor a lost acknowledgement matters. In the present
 * term the replica counts its vote as given to the leader. docs/internals/data-loss.md has the proof.
 *
 * <p>Threads: the group's loop.
 */
final class DiskLossRecovery {
    private final ReplicaState state;
    private final RandomGenerator random;
    /** Distinguishes the replies after this loss from all earlier ones; 0 if nothing was lost. */
    private long nonce;

    private boolean on;
    private boolean endIsReported = true;

    DiskLossRecovery(ReplicaState state, RandomGenerator random) {
        this.state = state;
        this.random = random;
    }

    void begin() {
        on = true;
        nonce = random.nextLong() | 1;
        endIsReported = false;
    }

    /** Returns whether the replica has not recovered yet. */
    boolean isOn() {
        return on;
    }

    /** Wraps an acknowledgement if the replica is recovering. Returns all other messages unchanged. */
    Message marked(Message message) {
        return on && message instanceof Message.AppendResponse reply
                ? new Message.RecoveringResponse(nonce, reply)
                : message;
    }

    /**
     * Ends the recovery if {@code message} comes from the present leader and the entry that it names is durable here.
     */
    boolean endsWith(ReplicaId from, Message.Recovered message) {
        boolean current =
                on && message.nonce() == nonce && message.term() == state.term() && from.equals(state.leader());
        boolean held = state.persistedIndex() >= message.index()
                && (message.index() <= state.commitIndex() || state.log.termAt(message.index()) == message.term());
        boolean ends = current && held;
        on &= !ends;
        return ends;
    }

    /** Returns true once per recovery: when it has ended, and the vote that belongs to it is durable. */
    boolean isEndNew() {
        boolean isNew = !on && !endIsReported && state.durability.isTermDurable();
        endIsReported |= isNew;
        return isNew;
    }
}

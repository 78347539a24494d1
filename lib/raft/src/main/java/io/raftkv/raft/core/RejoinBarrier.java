package io.raftkv.raft.core;

/**
 * Decides when a follower whose disk has lost acknowledged data counts again, see {@link DiskLossRecovery}. The
 * follower needs an entry that was appended after it had reported the loss, and that the other voters have committed.
 *
 * <p>Threads: the group's loop.
 */
final class RejoinBarrier {
    /** Identifies the recovery that the follower has reported; 0 if it has reported none in this term. */
    private long nonce;

    private long index;
    private boolean up;

    /** Returns whether the follower counts: in commits, in reads, and when the leader checks its quorum. */
    boolean isOpen() {
        return !up;
    }

    boolean isRaisedFor(long recoveryNonce) {
        return nonce == recoveryNonce;
    }

    void raise(long recoveryNonce, long entryIndex) {
        nonce = recoveryNonce;
        index = entryIndex;
        up = true;
    }

    /** Returns the index of the entry that the follower needs. */
    long index() {
        return index;
    }

    /**
     * Opens the barrier if the follower has the entry and the entry is committed. Returns whether this call has opened it.
     */
    boolean opens(long matchIndex, long commitIndex) {
        boolean opens = up && matchIndex >= index && commitIndex >= index;
        up &= !opens;
        return opens;
    }
}

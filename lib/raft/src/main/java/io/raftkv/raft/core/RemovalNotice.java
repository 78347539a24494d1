package io.raftkv.raft.core;

import io.raftkv.raft.GroupStatus.Role;

/**
 * Stores whether this replica has received the notice that it was removed. A removed replica receives no entries, so
 * its log does not show the removal. Without the notice it would campaign forever.
 *
 * <p>Threads: the group's loop.
 */
final class RemovalNotice {
    private final ReplicaState state;
    /** The highest index of a configuration that is known to exclude this replica; -1 before the first notice. */
    private long index = -1;

    RemovalNotice(ReplicaState state) {
        this.state = state;
    }

    /** Returns whether this replica was removed and has received no later configuration. */
    boolean isInForce() {
        return index >= state.configurationIndex();
    }

    /**
     * Accepts the notice that the committed configuration at {@code atIndex} does not contain this replica. Returns
     * whether the notice is new.
     *
     * <p>The configuration in force here may have a higher index and never be committed: a former leader may have
     * appended it, and this replica no longer receives the entries that would truncate it.
     */
    boolean accept(long atIndex) {
        if (atIndex <= index) {
            return false;
        }
        index = Math.max(atIndex, state.configurationIndex());
        return true;
    }

    /**
     * Returns whether a notice can be true. It cannot if this replica has a configuration that contains it and is at least as recent.
     */
    boolean isCredible(long term, long atIndex) {
        boolean mayBeBehind = atIndex > state.configurationIndex()
                || term > state.log.lastTerm()
                || !state.configuration().members().contains(state.self);
        // A leader only steps down for a later term. All its voters may have been removed too, for example by a
        // recovery after the loss of a majority. Then it receives no other message.
        return mayBeBehind && (state.role() != Role.LEADER || term > state.term());
    }
}

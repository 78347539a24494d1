package io.raftkv.raft.core;

/**
 * Checks the invariants of a replica after each step, in production too. A broken invariant is a defect, never the
 * consequence of an input. It stops the replica, because continuing could lose data.
 *
 * <p>Threads: the group's loop.
 */
final class Invariants {
    private long lastTerm;
    private long lastCommit;

    void check(ReplicaState state) {
        long start = state.log.start().index();
        long snapshot = state.snapshot().index();
        long applied = state.lastApplied();
        long commit = state.commitIndex();
        long last = state.log.lastIndex();
        long unapplied = state.unappliedBytes();
        boolean ordered = start <= snapshot && snapshot <= commit && applied <= commit && commit <= last;
        boolean forward = state.term() >= lastTerm && commit >= lastCommit;
        boolean durable = state.persistedIndex() <= last;
        boolean counted = applied == commit ? unapplied == 0 : unapplied > 0;
        if (!ordered || !forward || !durable || !counted) {
            throw new IllegalStateException("broken invariant in group " + state.groupId + " at " + state.self
                    + ": log start " + start + " <= snapshot " + snapshot + " <= commit " + commit + " (was "
                    + lastCommit + ") <= last " + last + ", persisted " + state.persistedIndex() + " <= last, term "
                    + state.term() + " >= " + lastTerm + ", applied " + applied + " <= commit, not applied are "
                    + unapplied + " bytes; stop this server and keep its data folder");
        }
        lastTerm = state.term();
        lastCommit = commit;
    }
}

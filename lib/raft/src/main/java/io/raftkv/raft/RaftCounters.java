package io.raftkv.raft;

import java.util.concurrent.atomic.LongAdder;

/**
 * Counts what a node reports, for programs that show it to their operators.
 *
 * <p>Threads: any.
 */
public final class RaftCounters implements RaftMetrics {
    private final DurationHistogram syncs = new DurationHistogram();
    private final DurationHistogram commits = new DurationHistogram();
    private final LongAdder electionsWon = new LongAdder();
    private final LongAdder refusals = new LongAdder();
    private final LongAdder slowApplies = new LongAdder();
    private final LongAdder snapshotsTaken = new LongAdder();
    private final LongAdder snapshotsFailed = new LongAdder();
    private final LongAdder snapshotsInstalled = new LongAdder();
    private final LongAdder drops = new LongAdder();

    /** Returns the durations of the syncs of the log. */
    public DurationHistogram syncs() {
        return syncs;
    }

    /** Returns the durations from append to apply on the leader, of the entries that were measured. */
    public DurationHistogram commits() {
        return commits;
    }

    /** Returns how often a replica of this node became leader. */
    public long electionsWon() {
        return electionsWon.sum();
    }

    /** Returns how many proposals and reads were refused because disk or majority could not keep up. */
    public long refusals() {
        return refusals.sum();
    }

    /** Returns how often a state machine fell behind the log. */
    public long slowApplies() {
        return slowApplies.sum();
    }

    public long snapshotsTaken() {
        return snapshotsTaken.sum();
    }

    public long snapshotsFailed() {
        return snapshotsFailed.sum();
    }

    /** Returns how often a snapshot from a leader replaced the state of a replica. */
    public long snapshotsInstalled() {
        return snapshotsInstalled.sum();
    }

    /** Returns how many messages of peers were dropped as invalid. */
    public long drops() {
        return drops.sum();
    }

    @Override
    public void leadershipWon(long groupId, long term) {
        electionsWon.increment();
    }

    @Override
    public void entryApplied(long groupId, long nanos) {
        commits.add(nanos);
    }

    @Override
    public void applyFellBehind(long groupId, long bytes) {
        slowApplies.increment();
    }

    @Override
    public void refused(long groupId) {
        refusals.increment();
    }

    @Override
    public void logSynced(long bytes, long nanos) {
        syncs.add(nanos);
    }

    @Override
    public void snapshotTaken(long groupId, long bytes, long nanos) {
        snapshotsTaken.increment();
    }

    @Override
    public void snapshotFailed(long groupId) {
        snapshotsFailed.increment();
    }

    @Override
    public void snapshotInstalled(long groupId) {
        snapshotsInstalled.increment();
    }

    @Override
    public void dropped(String why) {
        drops.increment();
    }
}

package io.raftkv.raft.driver;

import io.raftkv.raft.RaftMetrics;
import io.raftkv.raft.replica.UserCode;

/** Logs the first exception from the metrics of the embedding program, and ignores all exceptions. Threads: any. */
final class GuardedMetrics implements RaftMetrics {
    private final RaftMetrics metrics;
    private final UserCode.Frequent guard;

    GuardedMetrics(RaftMetrics metrics) {
        this.metrics = metrics;
        this.guard = new UserCode.Frequent(metrics);
    }

    @Override
    public void leadershipWon(long groupId, long term) {
        guard.run(() -> metrics.leadershipWon(groupId, term));
    }

    @Override
    public void leadershipLost(long groupId, long term) {
        guard.run(() -> metrics.leadershipLost(groupId, term));
    }

    @Override
    public void entryApplied(long groupId, long nanos) {
        guard.run(() -> metrics.entryApplied(groupId, nanos));
    }

    @Override
    public void applyFellBehind(long groupId, long bytes) {
        guard.run(() -> metrics.applyFellBehind(groupId, bytes));
    }

    @Override
    public void refused(long groupId) {
        guard.run(() -> metrics.refused(groupId));
    }

    @Override
    public void logSynced(long bytes, long nanos) {
        guard.run(() -> metrics.logSynced(bytes, nanos));
    }

    @Override
    public void snapshotTaken(long groupId, long bytes, long nanos) {
        guard.run(() -> metrics.snapshotTaken(groupId, bytes, nanos));
    }

    @Override
    public void snapshotFailed(long groupId) {
        guard.run(() -> metrics.snapshotFailed(groupId));
    }

    @Override
    public void snapshotInstalled(long groupId) {
        guard.run(() -> metrics.snapshotInstalled(groupId));
    }

    @Override
    public void dropped(String why) {
        guard.run(() -> metrics.dropped(why));
    }
}

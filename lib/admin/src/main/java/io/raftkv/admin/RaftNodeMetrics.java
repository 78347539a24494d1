package io.raftkv.admin;

import io.raftkv.raft.RaftCounters;
import io.raftkv.raft.driver.NodeStatus;
import io.raftkv.raft.driver.RaftNode;
import io.raftkv.raft.log.LogStats;
import org.jspecify.annotations.Nullable;

/**
 * Adds the metrics that all programs with a Raft node have. The names are those of etcd, where the meaning is the same.
 *
 * <p>Threads: any; no state.
 */
public final class RaftNodeMetrics {
    private RaftNodeMetrics() {}

    /** @param node null until it is open */
    public static void add(Metrics metrics, RaftCounters counters, @Nullable RaftNode node) {
        metrics.gauge(
                "raftkv_server_version",
                "Always 1. The label contains the release.",
                1,
                "server_version",
                BuildInfo.OWN.version());
        metrics.gauge(
                "raftkv_build_commit",
                "Always 1. The label contains the commit of the build.",
                1,
                "commit",
                BuildInfo.OWN.commit());
        metrics.counter(
                "raftkv_server_leader_changes_total",
                "Elections that this server has won. The sum of all servers is the number of leader changes.",
                counters.electionsWon());
        metrics.counter(
                "raftkv_server_proposals_failed_total",
                "Requests that were refused because disk or majority could not keep up.",
                counters.refusals());
        metrics.counter(
                "raftkv_server_slow_apply_total",
                "How often a state machine fell behind the log by more than 16 MiB.",
                counters.slowApplies());
        metrics.histogram(
                "raftkv_server_commit_duration_seconds",
                "Time from append to apply on the leader, of a sample of the log entries.",
                counters.commits());
        metrics.histogram(
                "raftkv_disk_wal_fsync_duration_seconds", "Duration of the syncs of the log.", counters.syncs());
        String snapshots = "Snapshots that were taken, that failed, or that were received from a leader and installed.";
        metrics.counter("raftkv_snapshots_total", snapshots, counters.snapshotsTaken(), "result", "taken");
        metrics.counter("raftkv_snapshots_total", snapshots, counters.snapshotsFailed(), "result", "failed");
        metrics.counter("raftkv_snapshots_total", snapshots, counters.snapshotsInstalled(), "result", "installed");
        metrics.counter(
                "raftkv_network_peer_dropped_messages_total",
                "Messages of other servers that were dropped as invalid.",
                counters.drops());
        if (node != null) {
            add(metrics, node);
        }
    }

    private static void add(Metrics metrics, RaftNode node) {
        LogStats log = node.log().stats();
        NodeStatus status = node.status();
        metrics.counter("raftkv_disk_wal_write_bytes_total", "Bytes written to the log.", log.bytesWritten());
        metrics.counter("raftkv_disk_wal_entries_total", "Entries written to the log.", log.entries());
        metrics.gauge("raftkv_disk_wal_segments", "Files of the log.", log.segments());
        metrics.gauge("raftkv_disk_wal_queued_bytes", "Bytes that wait for the disk.", status.logQueuedBytes());
        metrics.gauge(
                "raftkv_disk_free_bytes",
                "Free space on the disk of the log, above the reserve.",
                node.log().freeBytes());
        metrics.gauge(
                "raftkv_server_proposals_pending_bytes",
                "Size of the commands that are not completed yet.",
                status.heldBytes());
    }
}

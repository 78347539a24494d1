package io.raftkv.kvserver.admin;

import io.raftkv.admin.Metrics;
import io.raftkv.config.HostPort;
import io.raftkv.kvserver.apply.OpenTransactions;
import io.raftkv.kvserver.cluster.Reconciler;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.metrics.LockAge;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.protocol.Bookmark;
import io.raftkv.raft.GroupStatus;
import io.raftkv.raft.ReplicaId;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Sums up the replicas of a server. The leader of each shard reports its keys and its missing replicas, so that the sum over all servers is
 * right.
 *
 * <p>Threads: one.
 */
final class ShardMetrics {
    private final ShardTable table;
    /** The number of replicas in each state. All states are present, because a missing value cannot trigger an alert. */
    private final Map<String, Integer> replicas = new TreeMap<>(
            Map.of("leader", 0, "follower", 0, "learner", 0, "leaderless", 0, "failed", 0, "closed", 0, "waiting", 0));

    private int degraded;
    private int moving;
    private int waitingForDisk;
    private long lag;
    private long unappliedBytes;
    private long keys;
    private long dataBytes;
    private long openTransactions;
    private long lockedKeys;
    private long lockedRequests;
    private long oldestLockMs;
    private long mirrorLagMs;
    private long archiveLagMs;

    ShardMetrics(ShardTable table) {
        this.table = table;
        replicas.put("waiting", table.waiting().size());
        table.groups().forEach(this::add);
    }

    private void add(ShardGroup group) {
        GroupStatus status = group.group().status();
        replicas.merge(stateOf(group, status), 1, Integer::sum);
        waitingForDisk += group.engine().waitsForDisk() ? 1 : 0;
        unappliedBytes += status.unappliedBytes().getOrDefault(status.self(), 0L);
        if (!group.view().ready()) {
            return;
        }
        addLocks(group);
        group.bookmarks().forEach(this::add);
        keys += group.keyCount();
        dataBytes += group.engine().bytes();
        moving += Reconciler.waitsFor(table, group).isEmpty() ? 0 : 1;
        degraded += status.configuration().members().stream().allMatch(this::isAlive) ? 0 : 1;
        for (long match : status.matchIndex().values()) {
            lag = Math.max(lag, status.lastIndex() - match);
        }
    }

    private void add(Bookmark bookmark) {
        long lagMs = System.currentTimeMillis() - bookmark.timeMs();
        if (bookmark.isArchive()) {
            archiveLagMs = Math.max(archiveLagMs, lagMs);
        } else {
            mirrorLagMs = Math.max(mirrorLagMs, lagMs);
        }
    }

    private void addLocks(ShardGroup group) {
        OpenTransactions.Counts open = group.transactions().counts();
        openTransactions += open.locks() + open.commits();
        lockedKeys += open.lockedKeys();
        lockedRequests += group.lockedRequests();
        oldestLockMs = Math.max(oldestLockMs, LockAge.ofOldestMs(open));
    }

    private static String stateOf(ShardGroup group, GroupStatus status) {
        if (group.isClosedForMemory()) {
            return "closed";
        } else if (status.failure() != null || group.difference() != null) {
            return "failed";
        } else if (group.view().leader() == null) {
            return "leaderless";
        } else if (group.leads()) {
            return "leader";
        }
        return status.role() == GroupStatus.Role.LEARNER ? "learner" : "follower";
    }

    private boolean isAlive(ReplicaId member) {
        HostPort address = table.addressOf(member.server());
        return address != null && table.isAlive(address);
    }

    void addTo(Metrics metrics) {
        metrics.gauge("raftkv_shards", "Shards of the cluster. Each needs one leader.", table.shards());
        replicas.forEach((state, number) -> metrics.gauge(
                "raftkv_replicas",
                "Replicas on this server, by state: leader, follower, learner, leaderless, failed, closed (for lack of memory) or waiting.",
                number,
                "state",
                state));
        boolean hasLeaders =
                Stream.of("leaderless", "failed", "closed").allMatch(state -> replicas.getOrDefault(state, 0) == 0);
        metrics.gauge(
                "raftkv_server_has_leader",
                "1 if all Raft groups of this server have a leader, otherwise 0.",
                hasLeaders ? 1 : 0);
        metrics.gauge("raftkv_shards_degraded", "Shards led here that miss a server, but have a majority.", degraded);
        metrics.gauge("raftkv_shards_moving", "Shards led here that move to other servers.", moving);
        metrics.gauge(
                "raftkv_shards_waiting_for_disk",
                "Shards on this server whose writes wait for its disk.",
                waitingForDisk);
        metrics.gauge(
                "raftkv_replication_lag_entries",
                "Log entries by which the slowest replica of the shards led here is behind.",
                lag);
        metrics.gauge(
                "raftkv_server_unapplied_bytes", "Committed entries that this server has to apply.", unappliedBytes);
        metrics.gauge("raftkv_keys", "Keys of the shards led here.", keys);
        metrics.gauge("raftkv_data_bytes", "Size of the keys and values of the shards led here.", dataBytes);
        metrics.gauge(
                "raftkv_open_transactions",
                "Transactions across shards that have not ended, counted in each of their shards that is led here.",
                openTransactions);
        metrics.gauge(
                "raftkv_locked_keys",
                "Keys of the shards led here that transactions across shards have locked.",
                lockedKeys);
        metrics.gauge(
                "raftkv_locked_requests", "Requests to the shards led here that wait for locked keys.", lockedRequests);
        metrics.gauge(
                "raftkv_oldest_lock_age_seconds",
                "Age of the oldest lock in the shards led here; 0 without any.",
                oldestLockMs / 1_000.0);
        metrics.gauge(
                "raftkv_mirror_lag_seconds",
                "Time by which the slowest mirror is behind, also a stopped one. The leader of shard 0 reports it; 0 without any.",
                mirrorLagMs / 1_000.0);
        metrics.gauge(
                "raftkv_archive_lag_seconds",
                "Time by which the slowest archive of the shards led here is behind, also a stopped one; 0 without any.",
                archiveLagMs / 1_000.0);
    }
}

package io.raftkv.kvserver.tools;

import io.raftkv.config.HostPort;
import io.raftkv.kvserver.apply.OpenTransactions;
import io.raftkv.kvserver.apply.Sharing;
import io.raftkv.kvserver.cluster.LeaderBalancer;
import io.raftkv.kvserver.cluster.Reconciler;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.command.PlainDatabases;
import io.raftkv.kvserver.metrics.LockAge;
import io.raftkv.kvserver.migration.MigrationStatus;
import io.raftkv.kvserver.route.LocalShards;
import io.raftkv.kvserver.shard.LeaderView;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.protocol.WriteStop;
import io.raftkv.raft.Configuration;
import io.raftkv.raft.GroupFailure;
import io.raftkv.raft.GroupStatus;
import io.raftkv.raft.ReplicaId;
import io.raftkv.resp.CommandHandler;
import io.raftkv.resp.Fields;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Executes RKV.STATUS, which returns a map for each shard of this server, open or waiting. Threads: any. */
final class StatusCommand implements CommandHandler {
    private final LocalShards local;
    private final ShardTable table;
    private final String zone;

    /** @param zone of this server; empty for none */
    StatusCommand(LocalShards local, String zone) {
        this.zone = zone;
        this.local = local;
        this.table = local.table;
    }

    @Override
    public void command(RespConnection connection, byte[][] args, Reply reply) {
        if (table.isAddressTaken()) {
            reply.error(
                    "ADDRESSBOUND the server of this address is lost; one with another data folder waits for its place, see: ctl plan");
            return;
        }
        Map<Integer, HostPort> preferred = LeaderBalancer.preferred(table, local.routing);
        SortedMap<Integer, RespValue> rows = new TreeMap<>();
        table.waiting().forEach((shard, reason) -> rows.put(shard, waiting(shard, reason)));
        table.groups().forEach(group -> rows.put(group.shard(), open(group, preferred.get(group.shard()))));
        reply.send(RespValue.array(List.copyOf(rows.values())));
    }

    private static RespValue waiting(int shard, String reason) {
        return new Fields()
                .add("shard", shard)
                .add("group-id", 0)
                .add("role", "none")
                .add("term", 0)
                .add("leader", RespValue.nil())
                .add("commit", 0)
                .add("applied", 0)
                .add("last", 0)
                .add("snapshot", 0)
                .add("members", RespValue.array())
                .add("sending", RespValue.array())
                .add("requests", 0)
                .add("keys", 0)
                .add("bytes", 0)
                .add("sessions", 0)
                .add("session-bytes", 0)
                .add("state", reason)
                .add("map-version", 0)
                .add("move", "")
                .toReply();
    }

    private RespValue open(ShardGroup group, @Nullable HostPort preferred) {
        GroupStatus status = group.group().status();
        LeaderView view = group.view();
        OpenTransactions.Counts open = group.transactions().counts();
        return new Fields()
                .add("shard", group.shard())
                .add("group-id", status.groupId())
                .add("role", status.role().name().toLowerCase(Locale.ROOT).replace('_', '-'))
                .add("term", status.term())
                .add("leader", text(status.leader()))
                .add("preferred-leader", preferred == null ? RespValue.nil() : RespValue.bulk(preferred.toString()))
                .add("commit", status.commitIndex())
                .add("applied", status.lastApplied())
                .add("last", status.lastIndex())
                .add("snapshot", status.snapshotIndex())
                .add("members", members(status))
                .add("sending", sending(status))
                .add("requests", group.requests())
                .add("keys", group.keyCount())
                .add("bytes", group.engine().bytes())
                .add("sessions", group.sessions().sessions())
                .add("session-bytes", group.sessions().resultBytes())
                .add("waits-for-disk", group.engine().waitsForDisk() ? 1 : 0)
                .add("long-write", group.longWrite())
                .add("disk-nearly-full", local.disk.isNearlyFull() ? 1 : 0)
                .add("recovering", status.isRecovering() ? 1 : 0)
                .add("state", state(group, status.failure()))
                .add("map-version", status.configuration().mapVersion())
                .add("move", view.ready() ? Reconciler.waitsFor(table, group) : "")
                .add("slots", group.ownership().served().cardinality())
                .add("slots-left", MigrationStatus.slotsLeft(table, group))
                .add("middle", view.ready() ? group.middle() : -1)
                .add("migration", view.ready() ? MigrationStatus.waitsFor(table, group) : "")
                .add("zone", zone)
                .add("locks", open.locks())
                .add("locked-keys", open.lockedKeys())
                .add("oldest-lock-ms", LockAge.ofOldestMs(open))
                .add("locked-requests", group.lockedRequests())
                .add("open-commits", open.commits())
                .add("shared-database", PlainDatabases.forClients(table.sharedDatabase()))
                .add("frozen-database", frozenDatabase(group))
                .add("clock-lead-ms", view.ready() ? group.clockLeadMs() : 0)
                .add("write-stops", WriteStop.toReply(group.stops().all()))
                .toReply();
    }

    /** Returns the database of this shard whose writes wait until it is shared, or -1. Shard 0 also notes those of other shards. */
    private int frozenDatabase(ShardGroup group) {
        Sharing sharing = group.sharing();
        boolean isFrozen = sharing.phase() == Sharing.Phase.FROZEN || sharing.phase() == Sharing.Phase.COPYING;
        return isFrozen && table.shardOfDatabase(sharing.database()) == group.shard()
                ? PlainDatabases.forClients(sharing.database())
                : -1;
    }

    private static String state(ShardGroup group, @Nullable GroupFailure failure) {
        LeaderView view = group.view();
        if (failure != null) {
            return (failure.lacksMemory() ? "closed: " : "failed: ") + failure;
        }
        String difference = group.difference();
        if (difference != null) {
            return "failed: " + difference;
        }
        if (group.isLoading()) {
            return "loading a snapshot";
        }
        if (view.ready()) {
            return "serving";
        }
        return view.leader() == null ? "waiting for a leader" : "following";
    }

    private RespValue members(GroupStatus status) {
        return RespValue.array(status.configuration().members().stream()
                .map(member -> RespValue.array(
                        text(member),
                        RespValue.integer(matchOf(status, member)),
                        RespValue.bulk(roleOf(status, member)),
                        RespValue.integer(status.unappliedBytes().getOrDefault(member, 0L))))
                .toList());
    }

    private RespValue sending(GroupStatus status) {
        return RespValue.array(status.outgoingSnapshots().entrySet().stream()
                .map(transfer -> RespValue.array(
                        text(transfer.getKey()),
                        RespValue.integer(transfer.getValue().receivedBytes()),
                        RespValue.integer(transfer.getValue().totalBytes())))
                .toList());
    }

    /** Returns {@code voter} or {@code learner}; during a membership change also {@code joining} or {@code leaving}. */
    private static String roleOf(GroupStatus status, ReplicaId member) {
        Configuration configuration = status.configuration();
        if (configuration.learners().contains(member)) {
            return "learner";
        }
        boolean isOld = configuration.oldVoters().contains(member);
        boolean isNew = configuration.voters().contains(member);
        return !configuration.isJoint() || isOld && isNew ? "voter" : isNew ? "joining" : "leaving";
    }

    private static long matchOf(GroupStatus status, ReplicaId member) {
        if (member.equals(status.self())) {
            return status.lastIndex();
        }
        return status.matchIndex().getOrDefault(member, -1L);
    }

    private RespValue text(@Nullable ReplicaId replica) {
        if (replica == null) {
            return RespValue.nil();
        }
        HostPort address = table.addressOf(replica.server());
        return RespValue.bulk(address == null ? Long.toHexString(replica.server()) : address.toString());
    }
}

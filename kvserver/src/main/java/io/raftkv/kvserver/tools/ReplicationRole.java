package io.raftkv.kvserver.tools;

import io.raftkv.config.HostPort;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.cluster.Topology;
import io.raftkv.kvserver.cluster.Topology.Node;
import io.raftkv.kvserver.route.LocalShards;
import io.raftkv.kvserver.sentinel.Sentinel;
import io.raftkv.raft.GroupStatus;
import io.raftkv.raft.ReplicaId;
import io.raftkv.resp.RespValue;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The role of this server in ROLE and INFO. At the cluster port, it agrees with CLUSTER NODES, and at the plain port with SENTINEL.
 *
 * @param master null if this server is a master
 * @param offset the applied entries, summed over the shards of this server
 * @param replicas without those that have stopped to reply to this server
 */
record ReplicationRole(@Nullable Node master, long offset, List<Replica> replicas) {
    /**
     * A replica of this server. Only a leader learns what a follower has stored.
     *
     * @param offset that of this server, less the entries that the replica lacks in the shards that this server leads; 0 without such a shard
     */
    record Replica(HostPort address, long offset) {}

    static ReplicationRole atPlainPort(ShardTable table, Sentinel sentinel) {
        return of(table, sentinel.followed(), sentinel.followers());
    }

    static ReplicationRole atClusterPort(LocalShards shards) {
        Topology topology = shards.topology();
        return of(
                shards.table,
                topology.master(),
                topology.replicasOf(topology.self()).stream()
                        .filter(Node::alive)
                        .toList());
    }

    private static ReplicationRole of(ShardTable table, @Nullable Node master, List<Node> replicas) {
        List<GroupStatus> groups =
                table.groups().stream().map(group -> group.group().status()).toList();
        long offset = groups.stream().mapToLong(GroupStatus::lastApplied).sum();
        return new ReplicationRole(
                master,
                offset,
                replicas.stream()
                        .flatMap(node -> measure(node, groups, offset).stream())
                        .toList());
    }

    /** Returns nothing if the replica is silent in a shard. */
    private static Optional<Replica> measure(Node node, List<GroupStatus> groups, long offset) {
        boolean isMeasured = false;
        long lacking = 0;
        for (GroupStatus group : groups) {
            for (Map.Entry<ReplicaId, Long> match : group.matchIndex().entrySet()) {
                if (Topology.nodeIdOf(match.getKey().server()).equals(node.id())) {
                    if (group.silent().contains(match.getKey())) {
                        return Optional.empty();
                    }
                    isMeasured = true;
                    lacking += Math.max(0, group.lastApplied() - match.getValue());
                }
            }
        }
        return Optional.of(new Replica(node.address(), isMeasured ? offset - lacking : 0));
    }

    /** Returns the reply to ROLE. */
    RespValue toReply() {
        if (master != null) {
            return RespValue.array(
                    RespValue.bulk("slave"),
                    RespValue.bulk(master.address().host()),
                    RespValue.integer(master.address().port()),
                    RespValue.bulk(master.alive() ? "connected" : "connect"),
                    RespValue.integer(offset));
        }
        List<RespValue> rows = replicas.stream()
                .<RespValue>map(replica -> RespValue.array(
                        RespValue.bulk(replica.address().host()),
                        RespValue.bulk(Integer.toString(replica.address().port())),
                        RespValue.bulk(Long.toString(replica.offset()))))
                .toList();
        return RespValue.array(RespValue.bulk("master"), RespValue.integer(offset), RespValue.array(rows));
    }
}

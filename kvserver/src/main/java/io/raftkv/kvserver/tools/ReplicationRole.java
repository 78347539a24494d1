package io.raftkv.kvserver.tools;

import io.raftkv.kvserver.cluster.Topology;
import io.raftkv.kvserver.cluster.Topology.Node;
import io.raftkv.kvserver.route.LocalShards;
import io.raftkv.kvserver.sentinel.Sentinel;
import io.raftkv.resp.RespValue;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The role of this server in ROLE and INFO. At the cluster port, it agrees with CLUSTER NODES, and at the plain port with SENTINEL. Offsets have no meaning, because each shard has its
 * own log.
 *
 * @param master null if this server is a master
 */
record ReplicationRole(@Nullable Node master, List<Node> replicas) {
    static ReplicationRole atPlainPort(Sentinel sentinel) {
        return new ReplicationRole(sentinel.followed(), sentinel.followers());
    }

    static ReplicationRole atClusterPort(LocalShards shards) {
        Topology topology = shards.topology();
        return new ReplicationRole(
                topology.master(),
                topology.replicasOf(topology.self()).stream()
                        .filter(Node::alive)
                        .toList());
    }

    /** Returns the reply to ROLE. */
    RespValue toReply() {
        if (master != null) {
            return RespValue.array(
                    RespValue.bulk("slave"),
                    RespValue.bulk(master.address().host()),
                    RespValue.integer(master.address().port()),
                    RespValue.bulk(master.alive() ? "connected" : "connect"),
                    RespValue.integer(0));
        }
        List<RespValue> rows = replicas.stream()
                .<RespValue>map(replica -> RespValue.array(
                        RespValue.bulk(replica.address().host()),
                        RespValue.bulk(Integer.toString(replica.address().port())),
                        RespValue.bulk("0")))
                .toList();
        return RespValue.array(RespValue.bulk("master"), RespValue.integer(0), RespValue.array(rows));
    }
}

package io.raftkv.kvserver.tools;

import io.raftkv.kvserver.cluster.Topology;
import io.raftkv.kvserver.cluster.Topology.Node;
import io.raftkv.kvserver.cluster.Topology.Service;
import io.raftkv.kvserver.cluster.Topology.Shard;
import io.raftkv.protocol.KeySlot;
import io.raftkv.protocol.SlotRange;
import io.raftkv.resp.Fields;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The replies of CLUSTER for one topology. Each server appears as a master with the hash slots of the shards that it leads. A
 * server appears as a replica only with the setting {@code leaders together}, see {@link Topology#masters}.
 *
 * <p>Threads: immutable.
 */
final class ClusterText {
    private final Topology topology;
    private final List<Range> ranges;
    private final RespValue slots;
    private final RespValue shards;
    private final String nodes;

    ClusterText(Topology topology) {
        this.topology = topology;
        this.ranges = ranges(topology);
        this.slots = renderSlots();
        this.shards = renderShards();
        this.nodes = renderNodes();
    }

    Topology topology() {
        return topology;
    }

    RespValue slots() {
        return slots;
    }

    RespValue shards() {
        return shards;
    }

    String nodes() {
        return nodes;
    }

    /** The hash slots of neighbouring shards with the same leader. */
    private record Range(int first, int last, @Nullable Node leader) {}

    private static List<Range> ranges(Topology topology) {
        List<Range> ranges = new ArrayList<>();
        for (SlotRange run : topology.owners().runs()) {
            Shard shard = topology.shardOf(run);
            Node leader = shard == null ? null : shard.leader();
            int last = ranges.size() - 1;
            boolean continues = last >= 0 && Objects.equals(ranges.get(last).leader(), leader);
            ranges.add(new Range(continues ? ranges.remove(last).first() : run.first(), run.last(), leader));
        }
        return ranges;
    }

    private List<Range> rangesOf(Node node) {
        return ranges.stream().filter(range -> node.equals(range.leader())).toList();
    }

    private RespValue renderSlots() {
        List<RespValue> rows = new ArrayList<>();
        for (Range range : ranges) {
            if (range.leader() != null) {
                List<RespValue> row = new ArrayList<>(List.of(
                        RespValue.integer(range.first()), RespValue.integer(range.last()), endpoint(range.leader())));
                topology.replicasOf(range.leader()).stream()
                        .filter(Node::alive)
                        .forEach(replica -> row.add(endpoint(replica)));
                rows.add(RespValue.array(row));
            }
        }
        return RespValue.array(rows);
    }

    private static RespValue endpoint(Node node) {
        return RespValue.array(
                RespValue.bulk(node.address().host()),
                RespValue.integer(node.address().port()),
                RespValue.bulk(node.id()),
                RespValue.map());
    }

    private String renderNodes() {
        return topology.nodes().stream().map(node -> line(node) + "\n").collect(Collectors.joining());
    }

    /** Returns the reply to CLUSTER REPLICAS. */
    RespValue replicas(String id) {
        Node master = topology.nodes().stream()
                .filter(node -> node.id().equals(id))
                .findFirst()
                .orElse(null);
        if (master == null) {
            return RespValue.error("ERR Unknown node " + id);
        } else if (topology.masters().containsKey(master)) {
            return RespValue.error("ERR The specified node is not a master");
        }
        return RespValue.array(topology.replicasOf(master).stream()
                .map(replica -> RespValue.bulk(line(replica)))
                .toList());
    }

    private String line(Node node) {
        Node master = topology.masters().get(node);
        StringBuilder out = new StringBuilder(node.id())
                .append(' ')
                .append(node.address())
                .append('@')
                .append(node.address().port()) // Peers use the same port.
                .append(node.self() ? " myself," : " ")
                .append(master == null ? "master" : "slave")
                .append(node.alive() ? " " : ",fail ")
                .append(master == null ? "-" : master.id())
                .append(" 0 0 ")
                .append(topology.map().version())
                .append(node.alive() ? " connected" : " disconnected");
        for (Range range : rangesOf(node)) {
            out.append(' ').append(range.first());
            if (range.last() > range.first()) {
                out.append('-').append(range.last());
            }
        }
        return out.toString();
    }

    /** Returns one row for each master, because clients use the address of the master as the name of the row. */
    private RespValue renderShards() {
        return RespValue.array(topology.nodes().stream()
                .filter(node -> !topology.masters().containsKey(node))
                .map(node -> new Fields()
                        .add(
                                "slots",
                                RespValue.array(rangesOf(node).stream()
                                        .flatMap(range -> Stream.of(range.first(), range.last()))
                                        .map(RespValue::integer)
                                        .toList()))
                        .add(
                                "nodes",
                                Stream.concat(Stream.of(node), topology.replicasOf(node).stream())
                                        .toList(),
                                this::member)
                        .toReply())
                .toList());
    }

    private RespValue member(Node node) {
        return new Fields()
                .add("id", node.id())
                .add("port", node.address().port())
                .add("ip", node.address().host())
                .add("endpoint", node.address().host())
                .add("role", topology.masters().containsKey(node) ? "replica" : "master")
                .add("replication-offset", 0) // Offsets have no meaning here, because each shard has its own log.
                .add("health", node.alive() ? "online" : "fail")
                .toReply();
    }

    String info() {
        List<Shard> shards = topology.shards();
        int assigned = 0;
        int[] slots = new int[Service.values().length];
        for (SlotRange run : topology.owners().runs()) {
            Shard shard = topology.shardOf(run);
            if (shard != null) {
                assigned += shard.leader() == null ? 0 : run.size();
                slots[shard.service().ordinal()] += run.size();
            }
        }
        int ok = slots[Service.SERVED.ordinal()];
        long masters = ranges.stream()
                .map(Range::leader)
                .filter(Objects::nonNull)
                .distinct()
                .count();
        long term = shards.stream().mapToLong(Shard::term).max().orElse(0);
        return "cluster_state:" + (ok == KeySlot.SLOTS ? "ok" : "fail")
                + "\r\ncluster_slots_assigned:" + assigned
                + "\r\ncluster_slots_ok:" + ok
                + "\r\ncluster_slots_pfail:" + slots[Service.ELECTING.ordinal()]
                + "\r\ncluster_slots_fail:" + slots[Service.DOWN.ordinal()]
                + "\r\ncluster_known_nodes:" + topology.nodes().size()
                + "\r\ncluster_size:" + masters
                + "\r\ncluster_current_epoch:" + topology.map().version()
                + "\r\ncluster_my_epoch:" + topology.map().version()
                + "\r\ncluster_stats_messages_sent:0"
                + "\r\ncluster_stats_messages_received:0"
                + "\r\ntotal_cluster_links_buffer_limit_exceeded:0"
                + "\r\ncluster_raft_current_term:" + term
                + "\r\n";
    }
}

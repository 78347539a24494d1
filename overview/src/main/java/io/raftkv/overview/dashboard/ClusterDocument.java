package io.raftkv.overview.dashboard;

import io.raftkv.overview.ClusterSummary;
import io.raftkv.overview.ClusterView;
import io.raftkv.overview.Json;
import io.raftkv.overview.ReplicaStatus;
import io.raftkv.overview.Severity;
import io.raftkv.overview.Survival;
import io.raftkv.protocol.ClusterInfo;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The JSON document from which the browser draws the page "Cluster".
 *
 * <p>Threads: any; no state.
 */
final class ClusterDocument {
    private ClusterDocument() {}

    static String of(ClusterState state) {
        Map<String, Object> document = new LinkedHashMap<>();
        document.put("node", state.node());
        document.put("coordinator", coordinator(state.coordinator()));
        ClusterView view = state.view();
        document.put("sentence", view == null ? "No shard map is known yet." : ClusterSummary.of(view));
        if (view != null && !view.replicas().isEmpty()) {
            Survival survival = Survival.of(view);
            document.put(
                    "survival",
                    Map.of("text", "The cluster " + survival.text() + ".", "level", level(survival.severity())));
        }
        document.put("servers", view == null ? List.of() : servers(view));
        document.put("shards", view == null ? List.of() : shards(view));
        return Json.of(document);
    }

    private static Map<String, Object> coordinator(@Nullable ClusterInfo info) {
        Map<String, Object> fields = new LinkedHashMap<>();
        if (info != null) {
            fields.put("cluster", info.clusterName());
            fields.put("leader", info.leader());
            fields.put("waitingFor", info.waitingFor());
            fields.put(
                    "nodes",
                    info.nodes().stream()
                            .sorted(Comparator.comparing(ClusterInfo.CoordinatorNode::address))
                            .map(node -> Map.of("address", node.address(), "state", node.state()))
                            .toList());
        }
        return fields;
    }

    /** Lists the servers by group. Those that have replicas only until a move ends are the last ones. */
    private static List<String> addresses(ClusterView view) {
        SortedSet<String> addresses = new TreeSet<>(view.replicas().keySet());
        addresses.addAll(view.silent().keySet());
        return addresses.stream()
                .sorted(Comparator.comparing((String address) -> view.groupOf(address) == 0)
                        .thenComparing(view::groupOf))
                .toList();
    }

    private static List<Object> servers(ClusterView view) {
        List<Object> servers = new ArrayList<>();
        for (String address : addresses(view)) {
            Map<String, Object> fields = new LinkedHashMap<>();
            fields.put("address", address);
            fields.put("group", view.groupOf(address));
            fields.put("zone", view.zoneOf(address));
            fields.put("silent", view.silent().get(address));
            servers.add(fields);
        }
        return servers;
    }

    private static List<Object> shards(ClusterView view) {
        List<Object> shards = new ArrayList<>();
        for (ClusterView.Shard shard : view.shards()) {
            ReplicaStatus leader = shard.status();
            Map<String, Object> fields = new LinkedHashMap<>();
            fields.put("number", shard.number());
            fields.put("group", shard.gid());
            fields.put("level", level(view.severity(shard)));
            fields.put("state", view.description(shard));
            fields.put("keys", leader == null ? null : leader.keys());
            fields.put("move", leader == null || shard.isInPlace() ? null : leader.moved(shard.servers()));
            fields.putAll(view.slotFields(shard));
            fields.put("replicas", replicas(view, shard));
            shards.add(fields);
        }
        return shards;
    }

    private static String level(Severity severity) {
        return switch (severity) {
            case OK -> "ok";
            case WARNING -> "warn";
            case TROUBLE -> "bad";
        };
    }

    /** Returns the role of each replica, by the address of its server. */
    private static Map<String, Object> replicas(ClusterView view, ClusterView.Shard shard) {
        Map<String, Object> replicas = new LinkedHashMap<>();
        ReplicaStatus leader = shard.status();
        if (leader != null) {
            leader.roles().forEach((address, role) -> {
                boolean leads = address.equals(shard.leader());
                replicas.put(
                        address,
                        replica(
                                leads ? "leader" : role,
                                leader.lag(address),
                                view.silent().containsKey(address)));
            });
        }
        view.replicas(shard).forEach((address, replica) -> {
            if (replica.hasFailed()) {
                replicas.put(address, replica("failed", 0, false));
            } else if (leader == null) {
                replicas.put(address, replica("voter", 0, false));
            }
        });
        if (leader == null) {
            view.silentMembers(shard).forEach(address -> replicas.put(address, replica("voter", 0, true)));
        }
        return replicas;
    }

    private static Map<String, Object> replica(String role, long lag, boolean isSilent) {
        return Map.of("role", role, "lag", lag, "silent", isSilent);
    }
}

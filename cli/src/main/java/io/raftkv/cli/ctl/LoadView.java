package io.raftkv.cli.ctl;

import io.raftkv.cli.console.Console;
import io.raftkv.cli.console.Table;
import io.raftkv.overview.ClusterSummary;
import io.raftkv.overview.ClusterView;
import io.raftkv.overview.MetricValues;
import io.raftkv.overview.ProcessStatus;
import io.raftkv.overview.ReplicaStatus;
import io.raftkv.overview.Severity;
import io.raftkv.transfer.text.Units;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Shows what all servers did between two moments: rates, latencies, and the shards with the most requests.
 *
 * <p>Threads: immutable.
 *
 * @param view the shards at this moment
 * @param servers the servers without the coordinator nodes
 */
record LoadView(long nanos, ClusterView view, List<ProcessStatus> servers) {
    private static final int HOT_SHARDS = 5;
    private static final String DURATION = "raftkv_command_duration_seconds";
    private static final String CLIENTS = "raftkv_clients_connected";
    private static final String SYNC = "raftkv_disk_wal_fsync_duration_seconds";

    static LoadView read(CtlSession session) {
        ClusterView view = session.shownView();
        List<ProcessStatus> servers = session.processes(view).stream()
                .filter(process -> !process.isCoordinator())
                .toList();
        return new LoadView(System.nanoTime(), view, servers);
    }

    /** Returns the lines for a terminal. The width of the lines depends on it. */
    List<String> lines(LoadView before, Console console) {
        double seconds = (nanos - before.nanos) / 1e9;
        List<String> lines =
                new ArrayList<>(List.of(Table.text(console, view.severity(), ClusterSummary.of(view)), ""));
        Table table = new Table(
                        "SERVER", "READS/S", "P50", "P99", "WRITES/S", "P50", "P99", "SYNC", "CPU", "CLIENTS", "STATE")
                .dispensable(5, 2, 9, 8, 7);
        Map<String, MetricValues> growth = ProcessStatus.growth(before.servers, servers);
        double clients = servers.stream()
                .mapToDouble(server -> server.metrics().get(CLIENTS))
                .sum();
        MetricValues all = growth.values().stream().reduce(MetricValues.NONE, MetricValues::plus);
        add(table, Severity.OK, "all", all, clients, "", seconds);
        servers.stream()
                .sorted(ProcessStatus.byUrgency())
                .forEach(server -> add(
                        table,
                        server.severity(),
                        server.address(),
                        growth.getOrDefault(server.address(), MetricValues.NONE),
                        server.metrics().get(CLIENTS),
                        server.state(),
                        seconds));
        lines.addAll(table.lines(console));
        lines.add("");
        lines.addAll(hotShards(before, seconds).lines(console));
        return lines;
    }

    private static void add(
            Table table,
            Severity severity,
            String name,
            MetricValues growth,
            double clients,
            String state,
            double seconds) {
        table.row(
                severity,
                name,
                Units.count(growth.get(DURATION + "_count{kind=\"read\"}") / seconds),
                latency(growth, 0.5, "read"),
                latency(growth, 0.99, "read"),
                Units.count(growth.get(DURATION + "_count{kind=\"write\"}") / seconds),
                latency(growth, 0.5, "write"),
                latency(growth, 0.99, "write"),
                Units.latency(growth.quantile(0.99, SYNC, "")),
                Units.percent(growth.get("process_cpu_seconds_total") / seconds),
                Units.count(clients),
                state);
    }

    private static String latency(MetricValues growth, double part, String kind) {
        return Units.latency(growth.quantile(part, DURATION, "kind=\"" + kind + "\""));
    }

    private record Hot(ClusterView.Shard shard, double rate) {}

    private Table hotShards(LoadView before, double seconds) {
        Map<Integer, Map<String, ReplicaStatus>> earlier = new LinkedHashMap<>();
        before.view.shards().forEach(shard -> earlier.put(shard.number(), before.view.replicas(shard)));
        List<Hot> all = new ArrayList<>();
        for (ClusterView.Shard shard : view.shards()) {
            ReplicaStatus now = shard.status();
            ReplicaStatus old = earlier.getOrDefault(shard.number(), Map.of()).get(String.valueOf(shard.leader()));
            // The count of a replica begins again when its server restarts.
            long requests = now == null || old == null ? 0 : Math.max(0, now.requests() - old.requests());
            all.add(new Hot(shard, requests / seconds));
        }
        double sum = all.stream().mapToDouble(Hot::rate).sum();
        Table table = new Table("HOT SHARD", "REQUESTS/S", "PART", "KEYS", "LEADER");
        all.stream()
                .filter(hot -> hot.rate() > 0)
                .sorted(Comparator.comparingDouble(Hot::rate).reversed())
                .limit(HOT_SHARDS)
                .forEach(hot -> table.row(
                        Severity.OK,
                        hot.shard().number(),
                        Units.count(hot.rate()),
                        Units.percent(hot.rate() / sum),
                        hot.shard().status() == null
                                ? "-"
                                : Units.count(hot.shard().status().keys()),
                        Objects.toString(hot.shard().leader(), "-")));
        return table;
    }
}

package io.raftkv.cli.ctl;

import io.raftkv.cli.console.ExitCode;
import io.raftkv.cli.console.Table;
import io.raftkv.cli.options.FormatOption;
import io.raftkv.overview.ClusterView;
import io.raftkv.overview.Json;
import io.raftkv.overview.MetricValues;
import io.raftkv.overview.ProcessStatus;
import io.raftkv.transfer.text.Units;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
        name = "servers",
        description = {
            "Show each server and coordinator node: release, uptime, memory, free disk space, led shards and lag.",
            "LAG is how many log entries the server is behind the leaders of its shards.",
            "Servers with shards on disk (--engine rocksdb) follow in a list of their own: WAITED is how long writes had to wait for"
                    + " the disk since the start."
        })
final class ServersCommand implements Callable<Integer> {
    private final CtlSession session;

    @Mixin
    private final FormatOption format = new FormatOption();

    ServersCommand(CtlSession session) {
        this.session = session;
    }

    @Override
    public Integer call() {
        ClusterView view = session.shownView();
        List<ProcessStatus> processes = session.processes(view);
        if (format.json()) {
            session.print(Json.of(
                    processes.stream().map(process -> fields(process, view)).toList()));
            return ExitCode.OK;
        }
        session.printSummary(view, session.coordinator().info());
        Table table = new Table("SERVER", "RELEASE", "UPTIME", "MEMORY", "FREE DISK", "LEADS", "LAG", "STATE")
                .dispensable(6, 1, 4);
        add(table, processes, false, view);
        table.row("", "", "", "", "", "", "", "");
        table.row("COORDINATOR", "RELEASE", "UPTIME", "MEMORY", "FREE DISK", "", "", "STATE");
        add(table, processes, true, view);
        table.lines(session.console()).forEach(session::print);
        List<ProcessStatus> withDisk =
                processes.stream().filter(ServersCommand::hasShardsOnDisk).toList();
        if (!withDisk.isEmpty()) {
            session.print("");
            disks(withDisk).lines(session.console()).forEach(session::print);
        }
        return ExitCode.OK;
    }

    private static boolean hasShardsOnDisk(ProcessStatus process) {
        return !process.isCoordinator() && process.metrics().get("raftkv_disk_shards") > 0;
    }

    private static Table disks(List<ProcessStatus> servers) {
        Table table = new Table("ON DISK", "SHARDS", "DATA", "TO COMPACT", "CACHE", "CACHE HITS", "WAITED");
        for (ProcessStatus server : servers) {
            MetricValues metrics = server.metrics();
            table.row(
                    server.severity(),
                    server.address(),
                    (long) metrics.get("raftkv_disk_shards"),
                    Units.bytes(metrics.get("raftkv_disk_data_bytes")),
                    Units.bytes(metrics.get("raftkv_disk_pending_compaction_bytes")),
                    Units.bytes(metrics.get("raftkv_disk_cache_bytes")),
                    Units.percent(cacheHits(metrics)),
                    Units.age(metrics.get("raftkv_disk_write_wait_seconds_total")));
        }
        return table;
    }

    /** Returns the part of the pages that were found in memory. */
    private static double cacheHits(MetricValues metrics) {
        double hits = metrics.get("raftkv_disk_cache_hits_total");
        return hits / Math.max(1, hits + metrics.get("raftkv_disk_cache_misses_total"));
    }

    private static void add(Table table, List<ProcessStatus> processes, boolean coordinators, ClusterView view) {
        processes.stream()
                .filter(process -> process.isCoordinator() == coordinators)
                .sorted(ProcessStatus.byUrgency())
                .forEach(process -> add(table, process, view));
    }

    private static void add(Table table, ProcessStatus process, ClusterView view) {
        MetricValues metrics = process.metrics();
        boolean known = process.hasMetrics();
        table.row(
                process.severity(),
                process.address(),
                known ? process.release() : "-",
                known ? Units.age(System.currentTimeMillis() / 1e3 - process.startedAt()) : "-",
                known
                        ? Units.percent(usedMemory(process) / maxMemory(process)) + " of "
                                + Units.bytes(maxMemory(process))
                        : "-",
                known ? Units.bytes(metrics.get("raftkv_disk_free_bytes")) : "-",
                process.isCoordinator() ? "" : known ? leads(process) : "-",
                process.isCoordinator() ? "" : known ? Units.count(lag(process, view)) : "-",
                process.state());
    }

    private static long leads(ProcessStatus server) {
        return (long) server.metrics().get("raftkv_replicas{state=\"leader\"}");
    }

    /** Returns the heap of a coordinator node, as it has no limit for its data. */
    private static double usedMemory(ProcessStatus process) {
        return process.metrics()
                .get(process.isCoordinator() ? "jvm_memory_used_bytes{area=\"heap\"}" : "raftkv_memory_used_bytes");
    }

    private static double maxMemory(ProcessStatus process) {
        return process.metrics()
                .get(process.isCoordinator() ? "jvm_memory_max_bytes{area=\"heap\"}" : "raftkv_memory_max_bytes");
    }

    private static long lag(ProcessStatus server, ClusterView view) {
        return view.shards().stream()
                .map(ClusterView.Shard::status)
                .filter(leader -> leader != null && leader.members().containsKey(server.address()))
                .mapToLong(leader -> leader.lag(server.address()))
                .max()
                .orElse(0);
    }

    private static Map<String, Object> fields(ProcessStatus process, ClusterView view) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("address", process.address());
        fields.put("kind", process.isCoordinator() ? "coordinator" : "server");
        fields.put("state", process.state());
        if (process.hasMetrics()) {
            fields.put("release", process.release());
            fields.put("started", Math.round(process.startedAt()));
            fields.put("memory-bytes", Math.round(usedMemory(process)));
            fields.put("memory-max-bytes", Math.round(maxMemory(process)));
            fields.put("disk-free-bytes", Math.round(process.metrics().get("raftkv_disk_free_bytes")));
            if (!process.isCoordinator()) {
                fields.put("leads", leads(process));
                fields.put("lag", lag(process, view));
            }
            if (hasShardsOnDisk(process)) {
                MetricValues metrics = process.metrics();
                fields.put("disk-shards", Math.round(metrics.get("raftkv_disk_shards")));
                fields.put("disk-data-bytes", Math.round(metrics.get("raftkv_disk_data_bytes")));
                fields.put(
                        "disk-pending-compaction-bytes",
                        Math.round(metrics.get("raftkv_disk_pending_compaction_bytes")));
                fields.put("disk-cache-hits", cacheHits(metrics));
                fields.put("disk-write-wait-seconds", metrics.get("raftkv_disk_write_wait_seconds_total"));
            }
        }
        return fields;
    }
}

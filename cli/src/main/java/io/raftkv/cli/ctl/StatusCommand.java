package io.raftkv.cli.ctl;

import io.raftkv.cli.console.ExitCode;
import io.raftkv.cli.console.Table;
import io.raftkv.config.DatabaseLayout;
import io.raftkv.overview.ClusterView;
import io.raftkv.overview.Json;
import io.raftkv.overview.ProcessStatus;
import io.raftkv.overview.ReplicaStatus;
import io.raftkv.overview.Severity;
import io.raftkv.overview.Survival;
import io.raftkv.protocol.ClusterInfo;
import io.raftkv.protocol.FeatureLevels;
import io.raftkv.protocol.WriteStop;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(name = "status", description = "Show each shard: group, leader, replicas, lag and state.")
final class StatusCommand implements Callable<Integer> {
    private final CtlSession session;

    @Mixin
    private final OutputOptions output = new OutputOptions();

    StatusCommand(CtlSession session) {
        this.session = session;
    }

    @Override
    public Integer call() {
        ClusterView view = session.shownView();
        List<ProcessStatus> processes = session.processes(view);
        VersionReport versions = new VersionReport(processes);
        Set<String> running = new TreeSet<>(view.replicas().keySet()); // Has no spare servers.
        processes.stream()
                .filter(process -> !process.isCoordinator() && process.hasMetrics())
                .map(ProcessStatus::address)
                .forEach(running::add);
        ConfigView settings = ConfigView.read(session.servers(), running, view.map());
        List<String> warnings = new ArrayList<>(settings.warnings());
        warnings.addAll(settings.gaps());
        if (output.json()) {
            session.print(json(view, versions, warnings));
        } else {
            ClusterInfo coordinator = session.coordinator().info();
            session.printSummary(view, coordinator);
            view.writeStopLines().forEach(line -> session.print(Table.text(session.console(), Severity.WARNING, line)));
            session.print(databases(
                    DatabaseLayout.of(coordinator.databases()), view.map().founders(), view.sharedDatabase()));
            if (!view.replicas().isEmpty()) {
                Survival survival = Survival.of(view);
                session.print(Table.text(session.console(), survival.severity(), survival.text()));
            }
            Severity severity = versions.isMixed() ? Severity.WARNING : Severity.OK;
            versions.lines().forEach(line -> session.print(Table.text(session.console(), severity, line)));
            if (coordinator.leader() != null) {
                new SharingWarnings(
                                session, view.sharedDatabase(), view.replicas().keySet())
                        .present()
                        .forEach(line -> session.print(Table.text(session.console(), Severity.WARNING, line)));
                FeatureLevels levels = session.coordinator().levels();
                if (levels.isUnfinished()) {
                    session.print(UpgradeCommand.summary(levels) + "; for more: upgrade");
                }
            }
            warnings.forEach(line -> session.print(Table.text(session.console(), Severity.WARNING, line)));
            table(view).forEach(session::print);
        }
        return ExitCode.OK;
    }

    /** Describes where the databases of clients without cluster support lie. */
    private static String databases(DatabaseLayout layout, int founders, int shared) {
        String head = shared < 0 ? "databases: " : "databases: " + shared + " is shared among all shards; ";
        if (layout == DatabaseLayout.TOGETHER) {
            return head + (shared < 0 ? "all" : "the others") + " in shard 0";
        }
        Map<Integer, List<String>> byShard = new TreeMap<>();
        for (int database = 0; database < DatabaseLayout.COUNT; database++) {
            if (database != shared) {
                byShard.computeIfAbsent(layout.shardOf(database, founders), shard -> new ArrayList<>())
                        .add(Integer.toString(database));
            }
        }
        return head
                + byShard.entrySet().stream()
                        .map(entry -> String.join(", ", entry.getValue()) + " in shard " + entry.getKey())
                        .collect(Collectors.joining("; "));
    }

    private List<String> table(ClusterView view) {
        List<String> head = new ArrayList<>(List.of("SHARD", "GROUP", "LEADER", "TERM", "REPLICAS", "LAG", "STATE"));
        if (showsSlots(view)) {
            head.add(head.size() - 1, "SLOTS");
        }
        Table table = new Table(head.toArray(String[]::new)).dispensable(3, 1);
        view.shards().stream()
                .sorted(Comparator.comparing((ClusterView.Shard shard) -> view.severity(shard))
                        .reversed())
                .forEach(shard -> add(table, view, shard));
        return table.lines(session.console());
    }

    private static void add(Table table, ClusterView view, ClusterView.Shard shard) {
        ReplicaStatus status = shard.status();
        long known =
                shard.servers().stream().filter(view.replicas()::containsKey).count();
        List<Object> cells = new ArrayList<>(List.of(
                shard.number(),
                shard.gid() == 0 ? "-" : shard.gid(),
                shard.leader() == null ? "-" : shard.leader(),
                status == null ? "-" : status.term(),
                known + "/" + shard.servers().size(),
                status == null ? "-" : status.lag(),
                view.description(shard)));
        if (showsSlots(view)) {
            cells.add(cells.size() - 1, shard.slots());
        }
        table.row(view.severity(shard), cells.toArray());
    }

    /** Until the first split or merge, all shards have the same share of the hash slots. */
    private static boolean showsSlots(ClusterView view) {
        return !view.map().layout().isFounding();
    }

    private static String json(ClusterView view, VersionReport versions, List<String> warnings) {
        Map<String, Object> whole = new LinkedHashMap<>();
        whole.put("version", view.map().version());
        List<Map<String, Object>> shards =
                view.shards().stream().map(shard -> fields(shard, view)).toList();
        whole.put("shards", shards);
        whole.put("silent", view.silent());
        if (view.sharedDatabase() >= 0) {
            whole.put("shared-database", view.sharedDatabase());
        }
        if (!view.writeStops().isEmpty()) {
            whole.put(
                    "write-stops",
                    view.writeStops().stream().map(StatusCommand::fields).toList());
        }
        Survival survival = Survival.of(view);
        Map<String, Object> survives = new LinkedHashMap<>();
        survives.put("servers", survival.servers());
        survives.put("zones", List.copyOf(survival.zones()));
        survives.put("vital-servers", List.copyOf(survival.vitalServers()));
        survives.put("vital-zones", List.copyOf(survival.vitalZones()));
        whole.put("survives", survives);
        whole.put("mixed-releases", versions.isMixed());
        whole.put("processes", versions.toFields());
        if (!warnings.isEmpty()) {
            whole.put("warnings", warnings);
        }
        return Json.of(whole);
    }

    private static Map<String, Object> fields(WriteStop stop) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("owner", stop.owner());
        fields.put("since-ms", stop.sinceMs());
        fields.put("lasting", stop.isLasting());
        return fields;
    }

    private static Map<String, Object> fields(ClusterView.Shard shard, ClusterView view) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("shard", shard.number());
        fields.put("group", shard.gid());
        fields.put("servers", shard.servers());
        fields.put("silent", view.silentMembers(shard));
        fields.put("state", view.state(shard));
        fields.put("in-place", shard.isInPlace());
        fields.putAll(view.slotFields(shard));
        ReplicaStatus status = shard.status();
        if (status != null && shard.leader() != null) {
            fields.put("leader", shard.leader());
            fields.put("term", status.term());
            fields.put("commit", status.commit());
            fields.put("last", status.last());
            fields.put("lag", status.lag());
            fields.put("keys", status.keys());
            fields.put("members", status.members());
            fields.put("roles", status.roles());
            if (!status.unapplied().isEmpty()) {
                fields.put("unapplied-bytes", status.unapplied());
            }
            fields.put("move", status.move());
            if (status.locks().transactions() + status.locks().commits() > 0) {
                fields.put("locks", status.locks().toFields());
            }
        }
        return fields;
    }
}

package io.raftkv.cli.ctl;

import io.raftkv.cli.console.ExitCode;
import io.raftkv.cli.console.Table;
import io.raftkv.cli.options.FormatOption;
import io.raftkv.config.SettingScope;
import io.raftkv.overview.Json;
import io.raftkv.overview.Severity;
import io.raftkv.protocol.ConfigReport;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code config}. */
@Command(
        name = "config",
        description = {
            "Show the settings of all servers with their sources, and the lines that are not in force.",
            "The exit code is 1 if a server is missing."
        })
final class ConfigCommand implements Callable<Integer> {
    private final CtlSession session;

    @Mixin
    private final FormatOption output = new FormatOption();

    @Option(names = "--all", description = "Also show the defaults of the settings that CONFIG SET cannot change.")
    private boolean showsAll;

    private record Row(String name, ConfigReport.Value value) {}

    ConfigCommand(CtlSession session) {
        this.session = session;
    }

    @Override
    public Integer call() {
        SortedSet<String> addresses = session.serverAddresses();
        ConfigView view = ConfigView.read(
                session.servers(), addresses, session.coordinator().query());
        if (output.json()) {
            List<Map<String, Object>> settings = new ArrayList<>();
            serversByRow(view)
                    .forEach((row, servers) -> settings.add(new TreeMap<>(Map.of(
                            "name",
                            row.name,
                            "value",
                            row.value.text(),
                            "source",
                            row.value.source(),
                            "servers",
                            servers))));
            session.print(Json.of(new TreeMap<>(Map.of("settings", settings, "warnings", view.warnings()))));
        } else {
            Table table = new Table("SETTING", "VALUE", "SERVERS", "SOURCE");
            serversByRow(view)
                    .forEach((row, servers) -> table.row(
                            row.name,
                            row.value.text().isEmpty() ? "''" : row.value.text(),
                            servers.size() == addresses.size() ? "all" : String.join(",", servers),
                            row.value.source()));
            session.print(table.toString());
            view.warnings().forEach(line -> session.print(Table.text(session.console(), Severity.WARNING, line)));
        }
        view.missing()
                .forEach((server, reason) -> session.warn("the settings of " + server + " are missing: " + reason));
        return view.missing().isEmpty() ? ExitCode.OK : ExitCode.FAILED;
    }

    private Map<Row, List<String>> serversByRow(ConfigView view) {
        Map<Row, List<String>> servers =
                new TreeMap<>(Comparator.comparing(Row::name).thenComparing(row -> row.value.toString()));
        for (ConfigReport report : view.reports()) {
            report.settings().forEach((name, value) -> {
                if (showsAll || value.isChosen() || value.scope() != SettingScope.START) {
                    servers.computeIfAbsent(new Row(name, value), row -> new ArrayList<>())
                            .add(report.server());
                }
            });
        }
        return servers;
    }
}

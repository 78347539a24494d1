package io.raftkv.cli.ctl;

import io.raftkv.cli.console.ExitCode;
import io.raftkv.cli.console.Table;
import io.raftkv.cli.options.FormatOption;
import io.raftkv.overview.Json;
import io.raftkv.protocol.FeatureLevels;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code upgrade} and {@code upgrade finish}. */
@Command(
        name = "upgrade",
        description = {
            "Show which servers run an older release, or finish an upgrade: finish.",
            "Until the upgrade is finished, each server can go back to the previous release, and new commands are refused."
        })
final class UpgradeCommand implements Callable<Integer> {
    private final CtlSession session;

    @Mixin
    private final FormatOption format = new FormatOption();

    UpgradeCommand(CtlSession session) {
        this.session = session;
    }

    @Override
    public Integer call() {
        FeatureLevels levels = session.coordinator().levels();
        session.print(format.json() ? json(levels) : text(levels, versions()));
        return ExitCode.OK;
    }

    @Command(name = "finish", description = "Finish the upgrade. No server can go back to the previous release then.")
    void finish() {
        session.coordinator().finishUpgrade();
        session.print(summary(session.coordinator().levels()));
    }

    private VersionReport versions() {
        return new VersionReport(session.processes(session.shownView()));
    }

    private static String text(FeatureLevels levels, VersionReport versions) {
        Table table = new Table("ADDRESS", "KIND", "LEVEL");
        levels.coordinators().forEach((address, level) -> table.row(address, "coordinator", level));
        levels.servers().forEach((address, level) -> table.row(address, "server", level));
        if (!versions.isMixed()) {
            return summary(levels) + "\n" + table + next(levels);
        }
        // Two releases can have the same level. Such an upgrade needs no finish.
        String head = levels.isUnfinished() ? summary(levels) : "the cluster has feature level " + levels.cluster();
        return head + "\n" + table + "\n" + String.join("\n", versions.lines()) + next(levels);
    }

    /** Describes an upgrade in one line. */
    static String summary(FeatureLevels levels) {
        return levels.isUnfinished()
                ? "the upgrade from feature level " + levels.cluster() + " to " + levels.newest() + " is not finished"
                : "the cluster has feature level " + levels.cluster() + "; no upgrade is in progress";
    }

    private static String next(FeatureLevels levels) {
        if (!levels.isUnfinished()) {
            return "";
        } else if (!levels.older().isEmpty()) {
            return "\nto be restarted with the new release: " + String.join(", ", levels.older());
        }
        Instant end = Instant.ofEpochMilli(levels.changedMs() + FeatureLevels.QUIET_MS);
        return "\nall servers run the new release; to finish the upgrade: upgrade finish\nit finishes by itself at "
                + end.truncatedTo(ChronoUnit.MINUTES);
    }

    private static String json(FeatureLevels levels) {
        Map<String, Object> whole = new LinkedHashMap<>();
        whole.put("level", levels.cluster());
        whole.put("newest", levels.newest());
        whole.put("older", levels.older());
        whole.put("coordinators", levels.coordinators());
        whole.put("servers", levels.servers());
        return Json.of(whole);
    }
}

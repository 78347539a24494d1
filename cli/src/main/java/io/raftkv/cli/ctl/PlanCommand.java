package io.raftkv.cli.ctl;

import io.raftkv.cli.console.ExitCode;
import io.raftkv.cli.console.Table;
import io.raftkv.cli.options.ClusterOptions;
import io.raftkv.cli.options.FormatOption;
import io.raftkv.config.units.Sizes;
import io.raftkv.overview.Json;
import io.raftkv.overview.Severity;
import io.raftkv.protocol.BalanceSettings;
import io.raftkv.protocol.Plan;
import io.raftkv.transfer.text.Units;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code plan}, and its subcommands for the settings of the planner. */
@Command(
        name = "plan",
        description = {
            "Show what the coordinator does about dead servers and about large or busy shards, and why.",
            "A server that was started with --spare takes the place of a server that has been dead for the time of replace-after."
        })
final class PlanCommand implements Callable<Integer> {
    private final CtlSession session;

    @Mixin
    private final FormatOption format = new FormatOption();

    PlanCommand(CtlSession session) {
        this.session = session;
    }

    @Override
    public Integer call() {
        Plan plan = session.coordinator().plan();
        if (format.json()) {
            session.print(json(plan));
            return ExitCode.OK;
        }
        session.print(summary(plan));
        session.print(balance(plan));
        if (!plan.pinned().isEmpty()) {
            session.print("pinned shards: "
                    + plan.pinned().stream().map(String::valueOf).collect(Collectors.joining(", ")));
        }
        plan.done()
                .forEach(done -> session.print(
                        "decided at " + Instant.ofEpochMilli(done.timeMs()).truncatedTo(ChronoUnit.SECONDS) + ": "
                                + done.action() + ": " + done.reason()));
        plan.steps().forEach(step -> session.print(line(step)));
        if (plan.steps().isEmpty()) {
            session.print("nothing to do");
        }
        plan.hotKeys().forEach((shard, key) -> session.print("hot key of shard " + shard + ": \"" + key + "\""));
        printGroups(plan);
        printServers(plan);
        return ExitCode.OK;
    }

    private void printGroups(Plan plan) {
        Table table = new Table("GROUP", "SHARDS", "DATA", "SPACE", "CPU", "WAITS FOR");
        for (Plan.Group group : plan.groups()) {
            table.row(
                    group.gid(),
                    group.shards(),
                    Units.bytes((double) group.bytes()),
                    group.spacePercent() + "%",
                    group.cpuPercent() + "%",
                    group.waitsFor().isEmpty() ? "-" : group.waitsFor());
        }
        table.lines(session.console()).forEach(session::print);
    }

    private void printServers(Plan plan) {
        Table table = new Table("SERVER", "GROUP", "ZONE", "STATE");
        for (Plan.Server server : plan.servers()) {
            table.row(
                    server.isUp() ? Severity.OK : Severity.WARNING,
                    server.address(),
                    server.gid() == 0 ? "-" : server.gid(),
                    server.zone().isEmpty() ? "-" : server.zone(),
                    server.isSpare() ? "spare" : server.isUp() ? "up" : "down");
        }
        table.lines(session.console()).forEach(session::print);
    }

    @Command(
            name = "replace-after",
            description = "Set how long a server must be dead before it is replaced. A new cluster has 10m.",
            footer = "Example: plan replace-after 30m")
    void replaceAfter(
            @Parameters(paramLabel = "TIME|off", description = "1s to 1440m. Use off during a long maintenance.")
                    String time) {
        long ms = time.equalsIgnoreCase("off") ? 0 : milliseconds(time, "off, or 1s to 1440m");
        session.coordinator().setReplaceAfterMs(ms);
        session.print(summary(session.coordinator().plan()));
    }

    @Command(
            name = "balance",
            description = "Set whether the coordinator splits and moves shards by itself. A new cluster has advise.",
            footer = "Example: plan balance on")
    void setBalance(
            @Parameters(
                            paramLabel = "off|advise|on",
                            description = "With advise, plan names the commands, and you type them.")
                    String mode) {
        session.coordinator().setBalance(BalanceSettings.Mode.parse(mode));
        session.print(balance(session.coordinator().plan()));
    }

    @Command(
            name = "shard-size",
            description = "Set the size above which a shard is split. The default is 1gb, and 8gb on disk.",
            footer = "Example: plan shard-size 256mb")
    void shardSize(
            @Parameters(paramLabel = "SIZE|default", description = "From 1mb on, such as 256mb or 2gb.") String size) {
        session.coordinator().setShardBytes(size.equalsIgnoreCase("default") ? 0 : bytes(size));
        session.print(balance(session.coordinator().plan()));
    }

    @Command(
            name = "rest",
            description = "Set how long a shard stays where the coordinator has moved it. A new cluster has 60m.",
            footer = "Example: plan rest 10m")
    void rest(@Parameters(paramLabel = "TIME", description = "1s to 1440m.") String time) {
        session.coordinator().setRestMs(milliseconds(time, "1s to 1440m"));
        session.print(balance(session.coordinator().plan()));
    }

    @Command(
            name = "unpin",
            description = "Let the coordinator move a shard again that you have moved.",
            footer = "Example: plan unpin 5")
    void unpin(@Parameters(paramLabel = "SHARD", description = "The number of the shard, from 0.") int shard) {
        session.coordinator().unpin(shard);
        session.print("shard " + shard + " is no longer pinned");
    }

    private static long bytes(String size) {
        String wrong = "'" + size + "' is not allowed; allowed: default, or a size from 1mb on, such as 256mb or 2gb";
        long bytes;
        try {
            bytes = Sizes.parse(size);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(wrong, e);
        }
        if (bytes < 1 << 20) { // The coordinator would take 0 for the default.
            throw new IllegalArgumentException(wrong);
        }
        return bytes;
    }

    private static String balance(Plan plan) {
        BalanceSettings settings = plan.balance();
        return "balance: " + settings.mode().text() + "; shard size: " + Sizes.text(settings.shardBytes(false))
                + (settings.shardBytes() == 0 ? ", on disk " + Sizes.text(settings.shardBytes(true)) : "")
                + "; a moved shard rests for " + time(settings.restMs());
    }

    private static long milliseconds(String time, String allowed) {
        String wrong = "'" + time + "' is not allowed; allowed: " + allowed;
        long ms;
        try {
            ms = ClusterOptions.duration("time", time).toMillis();
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(wrong, e);
        }
        if (ms < 1_000) {
            throw new IllegalArgumentException(wrong);
        }
        return ms;
    }

    private static String summary(Plan plan) {
        long spares = plan.servers().stream().filter(Plan.Server::isSpare).count();
        return (plan.replaceAfterMs() == 0
                        ? "dead servers are not replaced"
                        : "a dead server is replaced after " + time(plan.replaceAfterMs()))
                + "; spare servers: " + (spares == 0 ? "none" : spares);
    }

    private static String time(long ms) {
        long seconds = (ms + 999) / 1_000;
        return Units.age(seconds)
                + (seconds > 60 && seconds < 3_600 && seconds % 60 > 0 ? " " + seconds % 60 + "s" : "");
    }

    private String line(Plan.Step step) {
        String what = step.action() + ": " + step.reason();
        if (step.dueInMs() == Plan.Step.NOT_PLANNED) {
            return Table.text(session.console(), Severity.WARNING, "left to you: " + what);
        }
        return (step.dueInMs() == 0 ? "now" : "in " + time(step.dueInMs())) + ": " + what;
    }

    private static String json(Plan plan) {
        return Json.of(fields(
                Plan.REPLACE_AFTER,
                plan.replaceAfterMs(),
                BalanceSettings.BALANCE,
                plan.balance().mode().text(),
                BalanceSettings.SHARD_BYTES,
                plan.balance().shardBytes(),
                BalanceSettings.REST,
                plan.balance().restMs(),
                "pinned",
                plan.pinned(),
                "hot-keys",
                plan.hotKeys().entrySet().stream()
                        .map(hot -> fields("shard", hot.getKey(), "key", hot.getValue()))
                        .toList(),
                "groups",
                plan.groups().stream().map(PlanCommand::json).toList(),
                "steps",
                plan.steps().stream()
                        .map(step ->
                                fields("due-in-ms", step.dueInMs(), "action", step.action(), "reason", step.reason()))
                        .toList(),
                "done",
                plan.done().stream()
                        .map(done -> fields("time-ms", done.timeMs(), "action", done.action(), "reason", done.reason()))
                        .toList(),
                "servers",
                plan.servers().stream()
                        .map(server -> fields(
                                "address",
                                server.address(),
                                "group",
                                server.gid(),
                                "zone",
                                server.zone(),
                                "spare",
                                server.isSpare(),
                                "up",
                                server.isUp()))
                        .toList()));
    }

    private static Map<String, Object> json(Plan.Group group) {
        return fields(
                "group",
                group.gid(),
                "shards",
                group.shards(),
                "bytes",
                group.bytes(),
                "space-percent",
                group.spacePercent(),
                "cpu-percent",
                group.cpuPercent(),
                "waits-for",
                group.waitsFor());
    }

    private static Map<String, Object> fields(Object... namesAndValues) {
        Map<String, Object> fields = new LinkedHashMap<>();
        for (int i = 0; i < namesAndValues.length; i += 2) {
            fields.put(namesAndValues[i].toString(), namesAndValues[i + 1]);
        }
        return fields;
    }
}

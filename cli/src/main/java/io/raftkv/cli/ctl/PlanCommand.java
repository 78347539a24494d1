package io.raftkv.cli.ctl;

import io.raftkv.cli.ClusterOptions;
import io.raftkv.cli.ExitCode;
import io.raftkv.cli.Table;
import io.raftkv.cli.Units;
import io.raftkv.overview.Json;
import io.raftkv.overview.Severity;
import io.raftkv.protocol.Plan;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code plan} and {@code plan replace-after}. */
@Command(
        name = "plan",
        description = {
            "Show what the coordinator does about dead servers, and why.",
            "A server that was started with --spare takes the place of a server that has been dead for the time of replace-after."
        })
final class PlanCommand implements Callable<Integer> {
    private final CtlSession session;

    @Option(names = "--output", paramLabel = "text|json", description = "Default: text.")
    private OutputOptions.Format format = OutputOptions.Format.TEXT;

    PlanCommand(CtlSession session) {
        this.session = session;
    }

    @Override
    public Integer call() {
        Plan plan = session.coordinator().plan();
        if (format == OutputOptions.Format.JSON) {
            session.print(json(plan));
            return ExitCode.OK;
        }
        session.print(summary(plan));
        plan.done()
                .forEach(done -> session.print(
                        "decided at " + Instant.ofEpochMilli(done.timeMs()).truncatedTo(ChronoUnit.SECONDS) + ": "
                                + done.action() + ": " + done.reason()));
        plan.steps().forEach(step -> session.print(line(step)));
        if (plan.steps().isEmpty()) {
            session.print("nothing to do");
        }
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
        return ExitCode.OK;
    }

    @Command(
            name = "replace-after",
            description = "Set how long a server must be dead before it is replaced. A new cluster has 10m.",
            footer = "Example: plan replace-after 30m")
    void replaceAfter(
            @Parameters(paramLabel = "TIME|off", description = "1s to 1440m. Use off during a long maintenance.")
                    String time) {
        long ms = time.equalsIgnoreCase("off") ? 0 : milliseconds(time);
        session.coordinator().setReplaceAfterMs(ms);
        session.print(summary(session.coordinator().plan()));
    }

    private static long milliseconds(String time) {
        String wrong = "'" + time + "' is not allowed; allowed: off, or 1s to 1440m";
        long ms;
        try {
            ms = ClusterOptions.duration("replace-after", time).toMillis();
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

    private static Map<String, Object> fields(Object... namesAndValues) {
        Map<String, Object> fields = new LinkedHashMap<>();
        for (int i = 0; i < namesAndValues.length; i += 2) {
            fields.put(namesAndValues[i].toString(), namesAndValues[i + 1]);
        }
        return fields;
    }
}

package io.raftkv.cli.ctl;

import io.raftkv.callback.CoordinatorException;
import io.raftkv.cli.console.ExitCode;
import io.raftkv.cli.console.Signals;
import io.raftkv.cli.options.FormatOption;
import io.raftkv.overview.Json;
import io.raftkv.resp.RespClient;
import io.raftkv.transfer.share.Finding;
import io.raftkv.transfer.share.TrafficCheck;
import io.raftkv.transfer.text.FailureText;
import io.raftkv.transfer.text.Units;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;

/** Executes {@code database check}, and prints the result. */
record DatabaseCheck(CtlSession session, int number, FormatOption format) {
    int run(Duration time) {
        return Signals.interrupting(() -> {
            try (TrafficCheck check = new TrafficCheck(
                    number,
                    session.serverAddresses(),
                    session.servers(),
                    session.loops(),
                    session.config().access().applyTo(RespClient.Options.DEFAULT))) {
                return report(check.watch(
                        time,
                        () -> session.warn(
                                "watching database " + number + " for " + age(time) + "; CTRL+C ends early")));
            } catch (CoordinatorException | IllegalStateException e) {
                session.warn("(error) " + FailureText.of(e));
                return ExitCode.UNKNOWN;
            }
        });
    }

    private static String age(Duration time) {
        return Units.age(time.toMillis() / 1e3);
    }

    private int report(TrafficCheck.Result result) {
        if (format.json()) {
            session.print(Json.of(fields(result)));
        } else {
            for (Finding finding : result.findings()) {
                session.print(String.format(Locale.ROOT, "%,d x %s", finding.count(), finding.command()));
                session.print("  example: " + finding.example());
                session.print("  " + finding.reason());
            }
            session.print(summary(result));
        }
        session.console().out().flush();
        result.gaps().forEach(gap -> session.warn("(error) " + gap));
        if (!result.findings().isEmpty()) {
            return ExitCode.FAILED;
        }
        return result.commands() == 0 || !result.gaps().isEmpty() ? ExitCode.UNKNOWN : ExitCode.OK;
    }

    private String summary(TrafficCheck.Result result) {
        long refused = result.findings().stream().mapToLong(Finding::count).sum();
        if (result.commands() == 0 && refused == 0) {
            return "saw no traffic in database " + number + " for " + age(result.time())
                    + ", so nothing was checked; repeat this while the application works";
        }
        return String.format(
                Locale.ROOT,
                "saw %,d commands in database %d for %s; sharing would refuse %s",
                result.commands(),
                number,
                age(result.time()),
                refused == 0 ? "none of them" : "those above");
    }

    private Map<String, Object> fields(TrafficCheck.Result result) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("database", number);
        fields.put("watched-ms", result.time().toMillis());
        fields.put("commands", result.commands());
        fields.put(
                "refused", result.findings().stream().map(DatabaseCheck::fields).toList());
        fields.put("gaps", result.gaps());
        return fields;
    }

    private static Map<String, Object> fields(Finding finding) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("command", finding.command());
        fields.put("count", finding.count());
        fields.put("example", finding.example());
        fields.put("reason", finding.reason());
        return fields;
    }
}

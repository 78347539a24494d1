package io.raftkv.cli.ctl;

import io.raftkv.cli.console.ExitCode;
import io.raftkv.cli.console.Table;
import io.raftkv.overview.ProcessStatus;
import io.raftkv.overview.Severity;
import io.raftkv.transfer.text.Units;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "restart-plan",
        description = {
            "Show the order of a rolling restart or upgrade, and whether the next process can be stopped now.",
            "Run the command again after each step, with the --since that it prints. During an upgrade, --since is not needed: the"
                    + " process that was started last shows the new release.",
            "Exit code 0: the next process can be stopped, or all are done; 1: not now."
        },
        footer = "Example: restart-plan --since 1767225600")
final class RestartPlanCommand implements Callable<Integer> {
    private final CtlSession session;

    @Option(
            names = "--since",
            paramLabel = "SECONDS",
            description = "When the rolling restart began, in seconds since 1970. Later starts count as done.")
    private long since;

    @Option(
            names = "--next",
            description = "Print only the address of the next process, for scripts. Prints nothing when all are done.")
    private boolean nextOnly;

    @Option(
            names = "--for",
            paramLabel = "TIME",
            description = "How long to wait until the cluster is complete. Default: 2s.")
    private String longest = "2s";

    RestartPlanCommand(CtlSession session) {
        this.session = session;
    }

    @Override
    public Integer call() {
        ClusterWaiter waiting = ClusterWaiter.silent(session, longest);
        String obstacle = obstacle(() -> awaitAll(waiting));
        RestartPlan plan = RestartPlan.of(session.processes(session.view()), since);
        ProcessStatus next = plan.next();
        if (next != null && obstacle == null) {
            obstacle = obstacle(() -> new StopCheck(session, waiting).check(next.address()));
        }
        if (!nextOnly) {
            print(plan, next, obstacle);
        } else if (obstacle != null) {
            session.warn(obstacle);
        } else if (next != null) {
            session.print(next.address());
        }
        return obstacle == null ? ExitCode.OK : ExitCode.FAILED;
    }

    /** Returns why a check fails, or null if it succeeds. */
    private static @Nullable String obstacle(Runnable check) {
        try {
            check.run();
            return null;
        } catch (ClusterWaiter.NotReady e) {
            return e.missing();
        }
    }

    /**
     * Waits until all processes are up and have caught up. Even if a majority would remain, a process that has not come back must stop the
     * restart of the others.
     */
    private void awaitAll(ClusterWaiter waiting) {
        waiting.forShards(WaitCommand.complete());
        waiting.until(() -> {
            String silent = session.processes(session.view()).stream()
                    .filter(process -> !process.hasMetrics() && process.severity() != Severity.OK)
                    .map(ProcessStatus::address)
                    .collect(Collectors.joining(", "));
            return silent.isEmpty()
                    ? ClusterWaiter.Attempt.ready(true)
                    : ClusterWaiter.Attempt.notYet("no reply from " + silent);
        });
    }

    private static boolean isSame(ProcessStatus process, @Nullable ProcessStatus other) {
        return other != null && process.address().equals(other.address());
    }

    private void print(RestartPlan plan, @Nullable ProcessStatus next, @Nullable String obstacle) {
        double now = System.currentTimeMillis() / 1e3;
        Table table = new Table("STEP", "PROCESS", "KIND", "RELEASE", "UPTIME").dispensable(2);
        plan.done().forEach(process -> add(table, "done", process, now));
        plan.open().forEach(process -> add(table, isSame(process, next) ? "next" : "", process, now));
        table.lines(session.console()).forEach(session::print);
        session.print("");
        if (obstacle != null) {
            session.print(Table.text(session.console(), Severity.TROUBLE, "Do not stop any process now: " + obstacle));
        } else if (next == null) {
            session.print(
                    plan.release() == null
                            ? "All processes are restarted."
                            : "All processes run " + plan.release() + ". To finish the upgrade: ctl upgrade finish");
        } else {
            // Starts that happen in this second must count.
            long begin = since > 0 ? since : (long) now;
            session.print("Restart " + next.address() + " now, then run: ctl restart-plan --for 10m"
                    + (plan.release() == null ? " --since " + begin : ""));
        }
    }

    private static void add(Table table, String step, ProcessStatus process, double now) {
        table.row(
                process.severity(),
                step,
                process.address(),
                process.isCoordinator() ? "coordinator" : "server",
                process.hasMetrics() ? process.release() : "-",
                process.hasMetrics() ? Units.age(now - process.startedAt()) : process.state());
    }
}

package io.raftkv.cli.bench;

import io.raftkv.callback.ClientConfig;
import io.raftkv.cli.console.Console;
import io.raftkv.cli.console.ExitCode;
import io.raftkv.cli.options.ClusterOptions;
import io.raftkv.config.HostPort;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code raftkv bench}. */
@Command(
        name = "bench",
        description = {
            "Measure the throughput and the latency of a cluster. Each client keeps a fixed number of batches in flight.",
            "With --target redis, the same load goes to a Redis server, for comparison."
        },
        footer = {
            "",
            "Example: raftkv bench --workload set --clients 4 --in-flight 64 --seconds 10",
            "Example: raftkv bench --workload set --value-size 1000 --keys 2000000 --move 0:2",
            "Example: raftkv bench --target redis --port 6379 --wait 1 --workload set --clients 50"
        })
public final class BenchCommand implements Callable<Integer> {
    enum Kind {
        RAFTKV,
        REDIS
    }

    private static final int MAX_CHANGE_SECONDS = 600;

    private final Console console;

    @Mixin
    private final ClusterOptions cluster = new ClusterOptions();

    @Mixin
    private final Plan plan = new Plan();

    @Option(names = "--threads", paramLabel = "N", description = "Event loops of the load generator. Default: 1.")
    private int threads = 1;

    @Option(names = "--json", description = "Print the result as JSON.")
    private boolean json;

    @Option(
            names = "--pids",
            split = ",",
            paramLabel = "PID",
            description = "The processes of the servers: also print their CPU time.")
    private List<Long> pids = new ArrayList<>();

    @Option(names = "--target", paramLabel = "raftkv|redis", description = "The kind of the servers. Default: raftkv.")
    private Kind kind = Kind.RAFTKV;

    @Option(names = "--host", paramLabel = "HOST", description = "The host of the Redis server. Default: 127.0.0.1.")
    private String host = "127.0.0.1";

    @Option(names = "--port", paramLabel = "PORT", description = "The port of the Redis server. Default: 6379.")
    private int port = 6379;

    @Option(
            names = "--move",
            paramLabel = "SHARD:GID",
            description = "Measure again during the move of this shard to this group, and compare.")
    private @Nullable String move;

    @Option(
            names = "--split",
            paramLabel = "SHARD",
            description = "Measure again during the split of this shard, and compare.")
    private @Nullable Integer split;

    @Option(
            names = "--wait",
            paramLabel = "N",
            description = "The number of replicas for Redis's WAIT after writes. Default: 0.")
    private int waitReplicas;

    public BenchCommand(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() throws InterruptedException {
        plan.check();
        ShardChange change = change();
        ClientConfig config =
                kind == Kind.REDIS && change == null ? cluster.resolveWithoutSearch(console) : cluster.resolve(console);
        int loops = Math.max(1, Math.min(threads, plan.clients));
        try (Target target = kind == Kind.REDIS
                        ? Target.redis(new HostPort(host, port), waitReplicas)
                        : Target.cluster(config);
                Load load = new Load(plan, target, config.access(), loops, console.err())) {
            if (plan.workload != Plan.Workload.SET || change != null) {
                console.err().println("writing " + plan.keys + " keys");
                load.loadKeys();
            }
            console.err()
                    .println("warming up for " + plan.warmupSeconds + " s, then measuring for " + plan.seconds + " s");
            Report report = measure(load, Window.after(plan.warmupSeconds, plan.seconds));
            print(report);
            if (change != null) {
                measureDuring(change, config, load, report);
            }
            return report.tally().operations() > 0 ? ExitCode.OK : ExitCode.FAILED;
        }
    }

    private @Nullable ShardChange change() {
        if (move != null && split != null) {
            throw new IllegalArgumentException("use either --move or --split");
        }
        return move != null ? ShardMove.of(move) : split != null ? new ShardSplit(split) : null;
    }

    private void measureDuring(ShardChange change, ClientConfig config, Load load, Report before)
            throws InterruptedException {
        Window window = Window.after(0, MAX_CHANGE_SECONDS);
        console.err().println("beginning the " + change.name() + " of shard " + change.shard());
        // The default executor may have only one thread, which the measurement uses.
        CompletableFuture<Void> end = CompletableFuture.runAsync(
                () -> change.run(config, window), task -> new Thread(task, "raftkv-bench-change").start());
        Report during = measure(load, window);
        end.join();
        print(during);
        String ratio = String.format(
                Locale.ROOT,
                "the %s of shard %d took %.1f s; throughput during the %s: %.0f %% of before",
                change.name(),
                change.shard(),
                window.seconds(),
                change.name(),
                100 * during.rate() / before.rate());
        (json ? console.err() : console.out()).println(ratio);
    }

    private Report measure(Load load, Window window) throws InterruptedException {
        List<Long> self = List.of(ProcessHandle.current().pid());
        CompletableFuture<long[]> before = CompletableFuture.supplyAsync(
                () -> new long[] {cpuMicros(pids), cpuMicros(self)},
                CompletableFuture.delayedExecutor(window.from() - System.nanoTime(), TimeUnit.NANOSECONDS));
        Tally tally = load.run(window);
        long servers = pids.isEmpty() ? -1 : cpuMicros(pids) - before.join()[0];
        long client = cpuMicros(self) - before.join()[1];
        String name = kind == Kind.REDIS ? "redis" + (waitReplicas > 0 ? " WAIT " + waitReplicas : "") : "raftkv";
        return new Report(name, plan, tally, window.seconds(), servers, client);
    }

    private void print(Report report) {
        console.out().println(json ? report.json() : report.text());
    }

    /** Returns the CPU time that processes have used since their start, user and system. */
    private static long cpuMicros(List<Long> pids) {
        long nanos = 0;
        for (long pid : pids) {
            nanos += ProcessHandle.of(pid)
                    .flatMap(process -> process.info().totalCpuDuration())
                    .orElseThrow(() -> new IllegalStateException("the process " + pid + " of --pids does not run"))
                    .toNanos();
        }
        return nanos / 1000;
    }
}

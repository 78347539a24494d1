package io.raftkv.cli.redis;

import io.raftkv.cli.console.Console;
import io.raftkv.cli.console.ExitCode;
import io.raftkv.cli.console.Failures;
import io.raftkv.cli.options.ClusterOptions;
import io.raftkv.cli.options.DatabaseOptions;
import io.raftkv.transfer.ClusterServers;
import io.raftkv.transfer.Comparison;
import io.raftkv.transfer.Keyspace;
import io.raftkv.transfer.RdbFiles;
import io.raftkv.transfer.RealDeadlines;
import io.raftkv.transfer.Source;
import io.raftkv.transfer.TransferProgress;
import io.raftkv.transfer.redis.RedisScan;
import io.raftkv.transfer.redis.RedisSource;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code raftkv compare}. */
@Command(
        name = "compare",
        description = {
            "Compare the cluster with an RDB file or a running Redis: keys, values, deadlines and functions. Changes nothing.",
            "Stop the writes on both sides first. The exit code is 0 if they are equal, 1 if they differ, and 3 if one cannot be read."
        },
        footer = {"", "Examples: raftkv compare --from 10.0.0.9:6379", "          raftkv compare --plain dump.rdb"})
public final class CompareCommand implements Callable<Integer> {
    private final Console console;

    @Mixin
    private final ClusterOptions options = new ClusterOptions();

    @Mixin
    private final DatabaseOptions databases = new DatabaseOptions();

    @Mixin
    private final RedisOptions redis = new RedisOptions();

    @Parameters(paramLabel = "FILE", arity = "0..1", description = "An RDB file.")
    private @Nullable Path file;

    public CompareCommand(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() {
        redis.requireOneOf(file, "compare");
        if (file != null && !Files.isRegularFile(file)) {
            throw new IllegalArgumentException(file + (Files.exists(file) ? " is no file" : " does not exist"));
        }
        try (ClusterServers cluster = new ClusterServers(options.resolve(console))) {
            if (file != null) {
                return compare(
                        new RdbFiles(file.toString(), List.of(RdbFiles.File.of(file))), databases.in(cluster, false));
            }
            RedisSource.Nodes nodes = redis.source(console).nodes(cluster.loops());
            return compare(new RedisScan(nodes, cluster.loops()), databases.in(cluster, !nodes.isCluster()));
        } catch (IOException e) {
            Failures.report(e, console.err());
            return ExitCode.UNKNOWN;
        }
    }

    private int compare(Source source, Keyspace target) throws IOException {
        try (Comparison comparison = new Comparison()) {
            Comparison.Side ofSource = comparison.source(target);
            try (TransferProgress progress = new TransferProgress(console, "comparing, 1 of 2: " + source.name())) {
                source.read(Source.PART_BYTES, ofSource, progress);
            }
            target.requireRoomFor(source, ofSource.databases());
            try (TransferProgress progress = new TransferProgress(console, "comparing, 2 of 2: the cluster")) {
                target.read(comparison.cluster(RealDeadlines.SAME), progress);
            }
            Comparison.Result result = comparison.result(false, source.deadlineErrorMs());
            result.print(console::result);
            console.out().println(result.summary());
            return result.different() == 0 ? ExitCode.OK : ExitCode.FAILED;
        }
    }
}

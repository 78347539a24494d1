package io.raftkv.cli.redis;

import io.raftkv.cli.console.Console;
import io.raftkv.cli.console.ExitCode;
import io.raftkv.cli.options.ClusterOptions;
import io.raftkv.cli.options.DatabaseOptions;
import io.raftkv.transfer.ClusterServers;
import io.raftkv.transfer.Keyspace;
import io.raftkv.transfer.redis.ImportRun;
import io.raftkv.transfer.redis.LiveImport;
import io.raftkv.transfer.redis.RedisSource;
import io.raftkv.transfer.redis.SavedFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code raftkv import}. */
@Command(
        name = "import",
        description = {
            "Write the keys, scripts and functions of Redis 6 to 8.8 or Valkey 7 to 9.1 to the cluster.",
            "The source is checked before anything is written, and compared with the cluster at the end. An interrupted import"
                    + " continues when you repeat the command.",
            "An RDB file is added to the keys that exist. An append-only file and --from need a target without keys.",
            "With --from, the databases of one Redis become those of --plain, and a Redis Cluster becomes the keys of cluster clients."
                    + " With --follow, its writes are imported too, until you press Enter."
        },
        footer = {
            "",
            "Examples: raftkv import --plain /var/lib/redis/dump.rdb",
            "          raftkv import --from 10.0.0.9:6379 --follow"
        })
public final class ImportCommand implements Callable<Integer> {

    private final Console console;

    @Mixin
    private final ClusterOptions options = new ClusterOptions();

    @Mixin
    private final DatabaseOptions databases = new DatabaseOptions();

    @Option(
            names = "--replace",
            description =
                    "Replace keys that exist. With --from or an append-only file: delete all keys of the target first.")
    private boolean replaces;

    @Mixin
    private final RedisOptions redis = new RedisOptions();

    @Option(names = "--no-compare", description = "Do not compare both sides at the end.")
    private boolean skipsComparison;

    @Option(names = "--follow", description = "Import the writes of this Redis too, until you press Enter.")
    private boolean follows;

    @Option(
            names = "--scan",
            description = "Read the keys of this Redis one by one, because it refuses PSYNC. Stop its writes before.")
    private boolean scans;

    @Option(
            names = "--spool",
            paramLabel = "FOLDER",
            description = "Where the data of this Redis are kept until they are imported. Default: raftkv-import.")
    private Path spool = Path.of("raftkv-import");

    @Parameters(
            paramLabel = "FILE",
            arity = "0..1",
            description = "An RDB file, an append-only file, or the folder appendonlydir.")
    private @Nullable Path file;

    public ImportCommand(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() throws IOException {
        redis.requireOneOf(file, "import");
        if (file != null && (scans || follows)) {
            throw new IllegalArgumentException("--scan and --follow need --from");
        } else if (scans && follows) {
            throw new IllegalArgumentException("--scan cannot follow writes; use it without --follow");
        }
        SavedFiles saved = file == null ? null : SavedFiles.of(file);
        try (ClusterServers cluster = new ClusterServers(options.resolve(console))) {
            return ExitCode.of(
                    saved != null ? run(databases.in(cluster, false)).fromFiles(saved) : importFrom(cluster));
        }
    }

    private boolean importFrom(ClusterServers cluster) throws IOException {
        RedisSource.Nodes source = redis.source(console).nodes(cluster.loops());
        Keyspace target = databases.in(cluster, !source.isCluster());
        if (target.database() != null) {
            throw new IllegalArgumentException("--from imports all databases; use it without --database");
        } else if ((source.isCluster() != target.isPlain() || cluster.sharedDatabase() != ClusterServers.NONE_SHARED)
                && source.belongTo(cluster)) {
            throw new IllegalArgumentException(
                    source.name() + " is a server of this cluster; the source would be the target");
        } else if (!scans) {
            try (LiveImport live = new LiveImport(
                    console,
                    source,
                    target,
                    new LiveImport.Options(spool, replaces, !skipsComparison, follows, end()))) {
                live.run();
                return true;
            }
        }
        return run(target).byScan(source);
    }

    private ImportRun run(Keyspace target) {
        return new ImportRun(console, target, replaces, !skipsComparison);
    }

    /** Returns whether the import should end as soon as it has everything. */
    private BooleanSupplier end() {
        if (!follows) {
            return () -> true;
        }
        AtomicBoolean isRequested = new AtomicBoolean();
        Thread reader = new Thread(
                () -> {
                    try {
                        int next = console.in().read();
                        while (next >= 0 && next != '\n') {
                            next = console.in().read();
                        }
                        isRequested.set(next == '\n'); // Without input, the import follows until the process ends.
                    } catch (IOException e) {
                        console.err().println("the input cannot be read: " + e.getMessage());
                    }
                },
                "raftkv-import-input");
        reader.setDaemon(true);
        reader.start();
        return isRequested::get;
    }
}

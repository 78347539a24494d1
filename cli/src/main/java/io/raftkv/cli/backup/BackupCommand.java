package io.raftkv.cli.backup;

import io.raftkv.cli.console.Console;
import io.raftkv.cli.console.ExitCode;
import io.raftkv.cli.console.Signals;
import io.raftkv.cli.options.ClusterOptions;
import io.raftkv.cli.options.FormatOption;
import io.raftkv.config.DatabaseSet;
import io.raftkv.transfer.ClusterServers;
import io.raftkv.transfer.backup.BackupRun;
import io.raftkv.transfer.backup.BackupSeries;
import io.raftkv.transfer.backup.BackupStore;
import io.raftkv.transfer.backup.FollowRun;
import io.raftkv.transfer.backup.Manifest;
import io.raftkv.transfer.backup.Verification;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code raftkv backup}. */
@Command(
        name = "backup",
        description = {
            "Copy the keys, scripts, users, settings and services of the cluster into a folder or to S3, while the cluster serves.",
            "The backup has every write that was acknowledged before it began. The keys are in RDB files, which Redis can load too. If"
                    + " the command is interrupted, repeat it."
        },
        footer = {
            "",
            "Examples: raftkv backup /backups/monday",
            "          raftkv backup --keep 7 s3://bucket/raftkv",
            "          raftkv backup --follow s3://bucket/raftkv",
            "          raftkv backup --exclude-database 1,cluster /backups/jobs"
        })
public final class BackupCommand implements Callable<Integer> {
    private final Console console;

    @Spec
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private picocli.CommandLine.Model.CommandSpec spec;

    @Mixin
    private final ClusterOptions options = new ClusterOptions();

    @Mixin
    private final StoreOptions store = new StoreOptions();

    @Mixin
    private final FollowOptions follow = new FollowOptions();

    @Option(
            names = "--keep",
            paramLabel = "N",
            description =
                    "Make the backup in a new folder within FOLDER. Then delete all but the N newest backups of this cluster there.")
    private @Nullable Integer keep;

    @Option(names = "--keys-only", description = "Leave out users, settings and services.")
    private boolean hasOnlyKeys;

    @Option(
            names = "--database",
            paramLabel = "LIST",
            description =
                    "Save only these databases, such as 0,2. The name cluster stands for the keys of cluster clients.")
    private @Nullable List<String> included;

    @Option(
            names = "--exclude-database",
            paramLabel = "LIST",
            description = "Leave out these databases, such as those of caches.")
    private @Nullable List<String> excluded;

    @Option(
            names = "--spool",
            paramLabel = "FOLDER",
            description = "Where a file is kept until S3 has it. Default: raftkv-backup.")
    private Path spool = Path.of("raftkv-backup");

    @Parameters(
            paramLabel = "FOLDER",
            arity = "0..1",
            description = StoreOptions.FOLDER
                    + " Without --keep or --follow, it must be empty, or have an interrupted backup.")
    private @Nullable String location;

    public BackupCommand(Console console) {
        this.console = console;
    }

    @Command(
            name = "verify",
            description = {
                "Read the newest backup and all archives in a folder as restore does, without a cluster.",
                "Of a backup, it checks all checksums, and each value. Of an archive, it names the missing and damaged objects, and the times"
                        + " that can be restored. Fails if anything is damaged."
            },
            footer = {
                "",
                "Examples: raftkv backup verify /backups/monday",
                "          raftkv backup verify --replay s3://bucket/raftkv"
            })
    int verify(
            @Mixin StoreOptions access,
            @Option(names = "--replay", description = "Also replay all writes of the archives, and check each value.")
                    boolean replays,
            @Option(
                            names = "--spool",
                            paramLabel = "FOLDER",
                            description =
                                    "With --replay: the place for temporary files. Default: the temporary folder of the system.")
                    @Nullable
                    Path scratch,
            @Parameters(paramLabel = "FOLDER", description = StoreOptions.FOLDER) String named)
            throws IOException {
        if (scratch != null && !replays) {
            throw new IllegalArgumentException("--spool needs --replay");
        }
        Path temporary = Objects.requireNonNullElse(scratch, Path.of(System.getProperty("java.io.tmpdir")));
        try (BackupStore folder = access.open(named, console)) {
            return ExitCode.of(new Verification(console, replays ? temporary : null).run(folder));
        }
    }

    @Command(
            name = "list",
            description =
                    "Show the backups in a folder, and the times that its archives cover. Fails if there are none.",
            footer = {"", "Example: raftkv backup list s3://bucket/raftkv"})
    int list(
            @Mixin StoreOptions access,
            @Mixin FormatOption format,
            @Parameters(paramLabel = "FOLDER", description = StoreOptions.FOLDER) String named)
            throws IOException {
        try (BackupStore folder = access.open(named, console)) {
            if (!Listing.print(folder, format, console)) {
                throw new IOException(
                        folder.location("") + " has no complete backup, and no archive that covers a time");
            }
        }
        return ExitCode.OK;
    }

    @Override
    public Integer call() throws IOException {
        if (location == null) {
            throw new picocli.CommandLine.ParameterException(spec.commandLine(), "name a folder for the backup");
        } else if (keep != null && keep < 1) {
            throw new IllegalArgumentException("--keep " + keep + " would keep no backup; allowed: 1 or more");
        }
        follow.check();
        if (follow.follows) {
            return follow(location);
        }
        DatabaseSet named = leftOut();
        Instant now = Clock.systemUTC().instant().truncatedTo(ChronoUnit.MILLIS);
        try (BackupStore folder = store.open(location, spool, console);
                ClusterServers cluster = new ClusterServers(options.resolve(console))) {
            warnOfMissingRights(folder, keep != null);
            int shared = cluster.sharedDatabase();
            DatabaseSet leftOut = Manifest.leftOutWith(named, shared);
            if (!leftOut.equals(named)) {
                console.err()
                        .println("database " + shared
                                + " is shared, so it has the keys of cluster clients. These are saved unless both "
                                + shared + " and cluster are left out");
            }
            BackupSeries series = new BackupSeries(folder, console);
            String id = cluster.id();
            BackupStore target = keep == null ? folder : series.next(id, leftOut, now);
            BackupRun run = new BackupRun(console, cluster, target, leftOut, now);
            console.out().println(run.run(hasOnlyKeys));
            if (keep != null) {
                series.keep(keep, id, target);
            }
            return ExitCode.of(!run.wasRefused());
        }
    }

    private void warnOfMissingRights(BackupStore folder, boolean deletes) throws IOException {
        for (String right : folder.missingRights(deletes)) {
            console.err()
                    .println("WARNING: without the right " + right
                            + ", large files or the deletion of old backups fail");
        }
    }

    /** Ends only by a failure or a signal. */
    private int follow(String named) {
        if (keep != null) {
            throw new IllegalArgumentException("--keep counts backups; with --follow, use --retain TIME");
        } else if (included != null || excluded != null) {
            throw new IllegalArgumentException("--follow cannot leave out databases, because one log has all of them");
        }
        FollowRun.Schedule schedule = follow.schedule();
        // The bookmark has this name, whatever the working folder is.
        String absolute = named.contains("://")
                ? named
                : Path.of(named).toAbsolutePath().normalize().toString();
        return Signals.interrupting(() -> {
            try (BackupStore ofRounds = store.open(absolute, spool.resolve("log"), console);
                    BackupStore ofSnapshots = store.open(absolute, spool.resolve("snapshots"), console);
                    BackupStore ofChecks = store.open(absolute, spool.resolve("checks"), console);
                    ClusterServers cluster = new ClusterServers(options.resolve(console))) {
                warnOfMissingRights(ofRounds, true);
                new FollowRun(console, cluster, schedule, hasOnlyKeys).run(ofRounds, ofSnapshots, ofChecks);
                return ExitCode.OK;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }

    private DatabaseSet leftOut() {
        if (included != null && excluded != null) {
            throw new IllegalArgumentException("use either --database or --exclude-database");
        } else if (included != null) {
            return DatabaseSet.parse(String.join(",", included)).complement();
        }
        return excluded == null ? DatabaseSet.NONE : DatabaseSet.parse(String.join(",", excluded));
    }
}

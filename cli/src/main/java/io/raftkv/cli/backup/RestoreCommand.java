package io.raftkv.cli.backup;

import io.raftkv.cli.console.Console;
import io.raftkv.cli.console.ExitCode;
import io.raftkv.cli.options.ClusterOptions;
import io.raftkv.transfer.ClusterServers;
import io.raftkv.transfer.backup.ArchivedMoment;
import io.raftkv.transfer.backup.BackupStore;
import io.raftkv.transfer.backup.LocalStore;
import io.raftkv.transfer.backup.Manifest;
import io.raftkv.transfer.backup.RestoreRun;
import io.raftkv.transfer.backup.ScratchFolder;
import io.raftkv.transfer.backup.StoredBackup;
import io.raftkv.transfer.text.Units;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code raftkv restore}. */
@Command(
        name = "restore",
        description = {
            "Write a backup to a cluster, which may have other servers and another number of shards.",
            "All files are checked before anything is written, and compared with the cluster at the end. What exists is kept, so an"
                    + " interrupted command can be repeated.",
            "Keys that may not be evicted are written first. A cache gets the memory that remains."
        },
        footer = {
            "",
            "Examples: raftkv restore /backups/monday",
            "          raftkv restore --at '2026-12-29 14:05:30' s3://bucket/raftkv",
            "          raftkv restore --at '10 minutes ago' --save before /backups/archive"
        })
public final class RestoreCommand implements Callable<Integer> {
    private final Console console;

    @Mixin
    private final ClusterOptions options = new ClusterOptions();

    @Option(
            names = "--at",
            paramLabel = "TIME",
            description =
                    "Rebuild this moment from the archive of backup --follow: '2026-12-29 14:05:30', 14:05, 'yesterday 14:05 UTC',"
                            + " '10 minutes ago', or latest. Without a zone, that of this machine counts.")
    private @Nullable String at;

    @Option(
            names = "--save",
            paramLabel = "FOLDER",
            description =
                    "With --at: save the moment as a backup in a new folder on this machine, and change no cluster.")
    private @Nullable Path saved;

    @Option(
            names = "--spool",
            paramLabel = "FOLDER",
            description = "With --at: the place for temporary files. Default: the temporary folder of the system.")
    private Path spool = Path.of(System.getProperty("java.io.tmpdir"));

    @Option(names = "--replace", description = "Replace the keys, users, settings and slots that exist.")
    private boolean replaces;

    @Option(names = "--keys-only", description = "Leave out users, settings and services.")
    private boolean hasOnlyKeys;

    @Option(names = "--no-compare", description = "Do not compare the keys with the backup at the end.")
    private boolean skipsComparison;

    @Mixin
    private final StoreOptions store = new StoreOptions();

    @Parameters(
            paramLabel = "FOLDER",
            description = StoreOptions.FOLDER + " If it has several backups, the newest one is restored.")
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private String location;

    public RestoreCommand(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() throws IOException {
        if (saved != null && at == null) {
            throw new IllegalArgumentException("--save needs --at");
        } else if (saved != null && (replaces || skipsComparison)) {
            throw new IllegalArgumentException("--save changes no cluster; leave out --replace and --no-compare");
        } else if (saved != null && Files.exists(saved) && !isEmpty(new LocalStore(saved))) {
            throw new IllegalArgumentException("--save: " + saved + " is not empty; choose another folder");
        } else if (saved != null && saved.toString().startsWith("s3:")) {
            throw new IllegalArgumentException("--save needs a folder on this machine");
        }
        try (BackupStore folder = store.open(location, console)) {
            if (at == null) {
                return restore(StoredBackup.open(folder, console));
            }
            ArchivedMoment moment = ArchivedMoment.find(folder, at, console);
            try (ScratchFolder scratch = new ScratchFolder(spool)) {
                return saved == null ? restore(moment, scratch) : save(moment, scratch, new LocalStore(saved));
            }
        }
    }

    private static boolean isEmpty(BackupStore folder) throws IOException {
        return folder.files().isEmpty() && folder.children().isEmpty();
    }

    private int save(ArchivedMoment moment, ScratchFolder scratch, BackupStore target) throws IOException {
        Manifest manifest;
        try {
            manifest = moment.saveTo(target, scratch.child("replay"), hasOnlyKeys, console);
        } catch (IOException | UncheckedIOException e) {
            target.delete(Manifest::isData); // So the command can be repeated.
            throw e;
        }
        console.out()
                .println(String.format(
                        Locale.ROOT,
                        "saved %,d keys in %s (%s)",
                        manifest.keys(),
                        target.location(""),
                        Units.bytes(manifest.bytes())));
        return ExitCode.OK;
    }

    private int restore(ArchivedMoment moment, ScratchFolder scratch) throws IOException {
        try (ClusterServers cluster = new ClusterServers(options.resolve(console))) {
            cluster.id(); // A wrong address or password fails before the long replay.
        }
        BackupStore rebuilt = new LocalStore(scratch.child("backup"));
        moment.saveTo(rebuilt, scratch.child("replay"), hasOnlyKeys, console);
        return restore(StoredBackup.open(rebuilt, console));
    }

    private int restore(StoredBackup backup) throws IOException {
        try (ClusterServers cluster = new ClusterServers(options.resolve(console))) {
            return ExitCode.of(new RestoreRun(console, cluster, backup, replaces, !skipsComparison).run(hasOnlyKeys));
        }
    }
}

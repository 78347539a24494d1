package io.raftkv.cli.backup;

import io.raftkv.cli.console.Console;
import io.raftkv.cli.console.ExitCode;
import io.raftkv.cli.options.ClusterOptions;
import io.raftkv.config.DatabaseSet;
import io.raftkv.transfer.ClusterServers;
import io.raftkv.transfer.backup.ArchivedMoment;
import io.raftkv.transfer.backup.BackupStore;
import io.raftkv.transfer.backup.KeySelection;
import io.raftkv.transfer.backup.LocalStore;
import io.raftkv.transfer.backup.Manifest;
import io.raftkv.transfer.backup.Restorable;
import io.raftkv.transfer.backup.RestoreOptions;
import io.raftkv.transfer.backup.RestoreRun;
import io.raftkv.transfer.backup.ScratchFolder;
import io.raftkv.transfer.backup.StoredBackup;
import io.raftkv.transfer.text.Units;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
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
            "With --database or --match, only these keys change. Users are restored into a new cluster, or with --users.",
            "Keys that may not be evicted are written first. A cache gets the memory that remains."
        },
        footer = {
            "",
            "Examples: raftkv restore /backups/monday",
            "          raftkv restore --at '2026-12-29 14:05:30' s3://bucket/raftkv",
            "          raftkv restore --at 14:05 --database 0 --match 'cart:*' --dry-run /backups/archive",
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

    @Option(
            names = "--replace",
            description = "Replace what exists: keys, libraries, settings, slots and restored users.")
    private boolean replaces;

    @Option(
            names = "--database",
            paramLabel = "LIST",
            description =
                    "Only the keys of these databases, such as 0,2. The name cluster stands for the keys of cluster clients.")
    private @Nullable List<String> databases;

    @Option(names = "--match", paramLabel = "PATTERN", description = "Only keys that match, as in SCAN.")
    private @Nullable String pattern;

    @Option(names = "--dry-run", description = "Count what would change, and change nothing.")
    private boolean isDry;

    @Option(
            names = "--users",
            description = "Restore the users also into a cluster that is not new. Deleted users can then log in again.")
    private boolean hasUsers;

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
        RestoreOptions wanted = wanted();
        if (saved != null) {
            checkSave(saved, wanted);
        }
        try (BackupStore folder = store.open(location, console)) {
            if (at == null) {
                StoredBackup backup = StoredBackup.open(folder, console);
                Restorable.warnOfNewerArchives(folder, backup.manifest(), console);
                return restore(backup, wanted);
            }
            ArchivedMoment moment = ArchivedMoment.find(folder, at, console);
            try (ScratchFolder scratch = new ScratchFolder(spool)) {
                return saved == null ? restore(moment, scratch, wanted) : save(moment, scratch, new LocalStore(saved));
            }
        }
    }

    private RestoreOptions wanted() {
        if (hasUsers && hasOnlyKeys) {
            throw new IllegalArgumentException("use either --users or --keys-only");
        }
        KeySelection selection =
                new KeySelection(databases == null ? null : DatabaseSet.parse(String.join(",", databases)), pattern);
        return new RestoreOptions(selection, replaces, !skipsComparison, hasOnlyKeys, hasUsers);
    }

    private void checkSave(Path folder, RestoreOptions wanted) throws IOException {
        if (at == null) {
            throw new IllegalArgumentException("--save needs --at");
        } else if (replaces || skipsComparison || isDry || hasUsers) {
            throw new IllegalArgumentException(
                    "--save changes no cluster; leave out --replace, --no-compare, --dry-run and --users");
        } else if (!wanted.selection().isWhole()) {
            throw new IllegalArgumentException("--save saves all keys; select some when you restore its folder");
        } else if (!ArchivedMoment.canSaveIn(new LocalStore(folder))) {
            throw new IllegalArgumentException("--save: " + folder + " is not empty; choose another folder");
        } else if (folder.toString().startsWith("s3:")) {
            throw new IllegalArgumentException("--save needs a folder on this machine");
        }
    }

    private int save(ArchivedMoment moment, ScratchFolder scratch, BackupStore target) throws IOException {
        Manifest manifest = moment.save(target, scratch.child("replay"), hasOnlyKeys, console);
        console.out()
                .println(String.format(
                        Locale.ROOT,
                        "saved %,d keys in %s (%s)",
                        manifest.keys(),
                        target.location(""),
                        Units.bytes(manifest.bytes())));
        return ExitCode.OK;
    }

    private int restore(ArchivedMoment moment, ScratchFolder scratch, RestoreOptions wanted) throws IOException {
        try (ClusterServers cluster = new ClusterServers(options.resolve(console))) {
            cluster.id(); // A wrong address or password fails before the long replay.
        }
        BackupStore rebuilt = new LocalStore(scratch.child("backup"));
        moment.saveTo(rebuilt, scratch.child("replay"), !wanted.needsCoordinator(), console);
        return restore(StoredBackup.open(rebuilt, console), wanted);
    }

    private int restore(StoredBackup backup, RestoreOptions wanted) throws IOException {
        try (ClusterServers cluster = new ClusterServers(options.resolve(console))) {
            return ExitCode.of(new RestoreRun(console, cluster, backup, wanted).run(isDry));
        }
    }
}

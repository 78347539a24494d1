package io.raftkv.cli.backup;

import io.raftkv.cli.ClusterOptions;
import io.raftkv.cli.Console;
import io.raftkv.cli.ExitCode;
import io.raftkv.cli.transfer.ClusterServers;
import io.raftkv.cli.transfer.Keyspace;
import io.raftkv.cli.transfer.RealDeadlines;
import io.raftkv.cli.transfer.Transfer;
import io.raftkv.cli.transfer.WriteOrder;
import io.raftkv.config.DatabasePolicies;
import io.raftkv.config.DatabaseSet;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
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
        footer = {"", "Example: raftkv restore /backups/monday"})
public final class RestoreCommand implements Callable<Integer> {
    private final Console console;

    @Mixin
    private final ClusterOptions options = new ClusterOptions();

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
        try (BackupStore folder = store.open(location, console)) {
            StoredBackup backup = StoredBackup.open(folder, console);
            CoordinatorBackup state = hasOnlyKeys ? null : backup.coordinator();
            try (ClusterServers cluster = new ClusterServers(options.resolve(console));
                    CoordinatorRestore coordinator =
                            state == null ? null : new CoordinatorRestore(state, cluster, replaces);
                    Transfer databases =
                            backup.source(true).files().isEmpty() ? null : transfer(backup, cluster, true);
                    Transfer keys = transfer(backup, cluster, false)) {
                Set<Integer> used = databases == null ? Set.of() : databases.check();
                keys.check();
                new SharingRestore(backup, cluster, console).prepare(used);
                keys.writeScripts(); // The files of the databases have the same.
                if (coordinator != null) {
                    coordinator.restorePolicies();
                }
                write(
                        databases == null ? List.of(keys) : List.of(databases, keys),
                        WriteOrder.of(cluster, backup.settings()));
                boolean isSound = databases == null || prove("databases", databases);
                DatabaseSet leftOut = backup.manifest().leftOut();
                if (!leftOut.contains(DatabasePolicies.CLUSTER)) {
                    isSound &= prove("cluster keys", keys);
                }
                if (!leftOut.isEmpty()) {
                    console.out().println("NOT in this backup, and not restored: the databases " + leftOut);
                }
                if (coordinator != null) {
                    console.out().println("coordinator: " + coordinator.run());
                }
                return isSound ? ExitCode.OK : ExitCode.FAILED;
            }
        }
    }

    private Transfer transfer(StoredBackup backup, ClusterServers cluster, boolean isPlain) throws IOException {
        return new Transfer(console, backup.source(isPlain), new Keyspace(cluster, isPlain, null));
    }

    /** The keys of both ports share the memory, so each stage covers both. */
    private void write(List<Transfer> transfers, WriteOrder order) throws IOException {
        transfers.forEach(transfer -> transfer.setOrder(order));
        for (WriteOrder.Stage stage : WriteOrder.Stage.values()) {
            for (Transfer transfer : transfers) {
                transfer.write(stage, replaces, Transfer.Change.NONE);
            }
        }
    }

    private boolean prove(String what, Transfer transfer) throws IOException {
        boolean isSound = skipsComparison ? transfer.hasSucceeded() : transfer.prove(RealDeadlines.SAME);
        console.out().println(what + ": " + transfer.summary());
        return isSound;
    }
}

package io.raftkv.transfer.backup;

import io.raftkv.config.DatabasePolicies;
import io.raftkv.config.DatabaseSet;
import io.raftkv.overview.ClusterView;
import io.raftkv.protocol.StopText;
import io.raftkv.protocol.WriteStop;
import io.raftkv.transfer.ClusterServers;
import io.raftkv.transfer.Keyspace;
import io.raftkv.transfer.Preview;
import io.raftkv.transfer.RealDeadlines;
import io.raftkv.transfer.Transfer;
import io.raftkv.transfer.TransferListener;
import io.raftkv.transfer.WriteOrder;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Checks a backup, writes the selected part to a cluster, and compares both. A restore deletes no key.
 *
 * <p>Threads: one.
 */
public final class RestoreRun {
    private final TransferListener listener;
    private final ClusterServers cluster;
    private final StoredBackup backup;
    private final RestoreOptions options;
    private final RestoredContent content;
    private final SharingRestore sharing;

    public RestoreRun(TransferListener listener, ClusterServers cluster, StoredBackup backup, RestoreOptions options)
            throws IOException {
        if (options.hasUsers() && backup.coordinator() == null) {
            throw new IOException("the backup has no users. Nothing was changed; leave out --users");
        }
        this.listener = listener;
        this.cluster = cluster;
        this.backup = backup;
        this.options = options;
        this.content = new RestoredContent(backup, options.selection(), cluster, options.replaces());
        this.sharing = new SharingRestore(backup, options.selection(), cluster, listener);
    }

    /**
     * Returns whether each key has arrived.
     *
     * @param isDry whether to make the same checks, and only report what would change
     */
    public boolean run(boolean isDry) throws IOException {
        try (CoordinatorRestore coordinator = backup.coordinator() == null || !options.needsCoordinator()
                        ? null
                        : new CoordinatorRestore(listener, backup, cluster, options);
                Transfer databases = content.has(true) ? transfer(true) : null;
                Transfer keys = transfer(false)) {
            Set<Integer> used = databases == null ? Set.of() : databases.check();
            boolean hasClusterKeys = !keys.check().isEmpty();
            if (used.isEmpty() && !hasClusterKeys && !options.selection().isWhole()) {
                listener.message("WARNING: the backup has no key in this selection");
            }
            boolean writes = !used.isEmpty() || hasClusterKeys || keys.hasScripts();
            if (writes && !isDry) {
                requireNoWriteStop(cluster.view());
            }
            sharing.prepare(content, used, isDry);
            if (isDry) {
                keys.tryScripts(content.librariesOfCluster());
                preview(!used.isEmpty(), hasClusterKeys, coordinator);
                if (writes) {
                    tryWrites(); // Last, because the counts help to decide whether to end a stop.
                }
                listener.result("this was a dry run; nothing was changed");
                return true;
            }
            return restore(databases, keys, coordinator);
        }
    }

    private Transfer transfer(boolean isPlain) throws IOException {
        return new Transfer(listener, content.source(isPlain), new Keyspace(cluster, isPlain, null));
    }

    private void preview(boolean hasDatabases, boolean hasClusterKeys, @Nullable CoordinatorRestore coordinator)
            throws IOException {
        Preview keys = Preview.of(
                cluster,
                hasDatabases ? content.source(true) : null,
                hasClusterKeys ? content.source(false) : null,
                listener);
        keys.examples().forEach(listener::message);
        listener.result(String.format(
                        Locale.ROOT,
                        "keys: would add %,d, overwrite %,d and delete 0; %,d are equal",
                        keys.missing(),
                        options.replaces() ? keys.different() : 0,
                        keys.equal())
                + (options.replaces() || keys.different() == 0
                        ? ""
                        : String.format(
                                Locale.ROOT,
                                "; would keep %,d that differ (--replace replaces them)",
                                keys.different())));
        reportFiles(false);
        if (coordinator != null) {
            coordinator.preview(sharing.settings());
        }
    }

    private void tryWrites() throws IOException {
        ClusterView view = cluster.view();
        requireNoWriteStop(view);
        if (!view.shards().stream().allMatch(ClusterView.Shard::serves)) {
            listener.message("WARNING: could not check that all shards accept writes; see: raftkv ctl status");
        }
    }

    /** A pause only delays the restore. */
    private static void requireNoWriteStop(ClusterView view) throws IOException {
        for (WriteStop stop : view.writeStops()) {
            if (stop.isLasting()) {
                throw new IOException("nothing was changed, and no restore is possible: " + StopText.of(stop));
            }
        }
    }

    private boolean restore(@Nullable Transfer databases, Transfer keys, @Nullable CoordinatorRestore coordinator)
            throws IOException {
        Map<String, String> settings = sharing.settings();
        keys.writeScripts(); // The files of the databases have the same.
        if (coordinator != null) {
            coordinator.begin(settings);
        }
        write(databases == null ? List.of(keys) : List.of(databases, keys), WriteOrder.of(cluster, settings));
        boolean isSound = databases == null || prove("databases", databases);
        if (content.has(false) && !backup.manifest().leftOut().contains(DatabasePolicies.CLUSTER)) {
            isSound &= prove("cluster keys", keys);
        }
        reportFiles(true);
        if (coordinator != null) {
            coordinator.run();
        }
        return isSound;
    }

    /** The keys of both ports share the memory, so each stage covers both. */
    private void write(List<Transfer> transfers, WriteOrder order) throws IOException {
        transfers.forEach(transfer -> transfer.setOrder(order));
        for (WriteOrder.Stage stage : WriteOrder.Stage.values()) {
            for (Transfer transfer : transfers) {
                transfer.write(stage, options.replaces(), Transfer.Change.NONE);
            }
        }
    }

    private boolean prove(String what, Transfer transfer) throws IOException {
        boolean isSound = options.compares() ? transfer.prove(RealDeadlines.SAME) : transfer.hasSucceeded();
        listener.result(what + ": " + transfer.summary());
        return isSound;
    }

    /** Reports the libraries, and the databases that the backup lacks. */
    private void reportFiles(boolean isDone) {
        if (!content.libraries().isEmpty()) {
            listener.result("libraries: " + content.libraries().describe(isDone, "--replace"));
        }
        DatabaseSet leftOut = backup.manifest().leftOut();
        if (!leftOut.isEmpty() && options.selection().databases() == null) {
            listener.result("NOT in this backup, and not restored: the databases " + leftOut);
        }
    }
}

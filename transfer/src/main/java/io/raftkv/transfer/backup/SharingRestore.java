package io.raftkv.transfer.backup;

import static io.raftkv.protocol.SharedPolicy.OVERRIDES;

import io.raftkv.config.DatabasePolicies;
import io.raftkv.config.EvictionPolicy;
import io.raftkv.config.EvictionSettings;
import io.raftkv.protocol.Feature;
import io.raftkv.protocol.SharedPolicy;
import io.raftkv.transfer.ClusterServers;
import io.raftkv.transfer.Comparison;
import io.raftkv.transfer.ServerLink;
import io.raftkv.transfer.TransferListener;
import io.raftkv.transfer.TransferProgress;
import io.raftkv.transfer.WriteOrder;
import io.raftkv.transfer.share.SharingState;
import java.io.IOException;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Prepares a restore if the backup or the cluster has a shared database. It is the last check before the first write.
 *
 * <p>Threads: one.
 */
record SharingRestore(StoredBackup backup, ClusterServers cluster, TransferListener listener) {
    /**
     * Shares the database that the backup names. Throws if applications would not find their keys after the restore.
     *
     * @param databases those that have keys in the backup
     */
    void prepare(Set<Integer> databases) throws IOException {
        int present = cluster.sharedDatabase();
        if (backup.manifest().hasSharedDatabase()) {
            shareAgain(backup.manifest().shared(), present);
        } else if (databases.contains(present)) {
            requireNoConflict(present);
        }
    }

    /** Returns the saved settings, without an override that would begin to evict the shared keys. Call it after {@link #prepare}. */
    Map<String, String> settings() throws IOException {
        Map<String, String> settings = new TreeMap<>(backup.settings());
        CoordinatorBackup state = backup.coordinator();
        if (state == null || !settings.containsKey(OVERRIDES)) {
            return settings;
        }
        int database = backup.manifest().hasSharedDatabase() ? backup.manifest().shared() : cluster.sharedDatabase();
        EvictionSettings saved = WriteOrder.settingsOf(cluster, settings);
        if (new SharedPolicy(saved, database, state.isSharedPolicyChosen()).isHeldBack()) {
            SortedMap<Integer, EvictionPolicy> others =
                    new TreeMap<>(saved.maxmemoryPolicyOverrides().byDatabase());
            others.remove(database);
            settings.put(OVERRIDES, new DatabasePolicies(others).toString());
            listener.message("warning: the saved override " + database + "=" + saved.policyOf(database)
                    + " is left out, because it would evict shared keys that were protected. To let it evict: CONFIG SET "
                    + OVERRIDES + " " + saved.maxmemoryPolicyOverrides());
        }
        return settings;
    }

    private void shareAgain(int database, int present) throws IOException {
        if (present == database) {
            return;
        }
        String obstacle = share(database);
        if (obstacle == null) {
            listener.result("shared database " + database);
        } else if (backup.manifest().leftOut().contains(database)) {
            listener.message("WARNING: database " + database + " is not shared again, because " + obstacle);
        } else {
            throw new IOException(
                    "the backup has the shared database " + database + ", and " + obstacle + ". Nothing was changed");
        }
    }

    /** Returns why the database is not shared afterwards, or null. */
    private @Nullable String share(int database) throws IOException {
        int level = cluster.level();
        if (!Feature.ONE_KEYSPACE.isIn(level)) {
            return "sharing it " + Feature.ONE_KEYSPACE.missingAt(level);
        }
        SharingState state = SharingState.after(cluster, database, SharingState.Step.SHARE, 0);
        int named = state.database();
        if (named != database && named != ClusterServers.NONE_SHARED) {
            return "the cluster shares database " + named + "; restore into another cluster";
        }
        return state.phase() == SharingState.Phase.SHARED
                ? null
                : "this database has keys in the cluster, or is being shared; first run: raftkv ctl database share "
                        + database;
    }

    /** The keys of the database and those of cluster clients get one place. */
    private void requireNoConflict(int database) throws IOException {
        Comparison.Result common;
        try (TransferProgress progress = new TransferProgress(listener, "checking the shared database")) {
            common = Comparison.ofCommonKeys(backup.source(true), database, backup.source(false), progress);
        }
        if (common.different() > 0) {
            throw new IOException("the cluster shares database " + database
                    + ". In the backup, this database and the keys of cluster clients have "
                    + common.different() + " keys with the same name and another content, such as "
                    + ServerLink.shown(common.first().get(0).key())
                    + ". Nothing was changed; restore into a cluster that does not share this database");
        }
    }
}

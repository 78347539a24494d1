package io.raftkv.transfer.backup;

import static io.raftkv.protocol.SharedPolicy.OVERRIDES;

import io.raftkv.config.DatabasePolicies;
import io.raftkv.config.EvictionPolicy;
import io.raftkv.config.EvictionSettings;
import io.raftkv.protocol.Feature;
import io.raftkv.protocol.SharedPolicy;
import io.raftkv.transfer.ClusterServers;
import io.raftkv.transfer.Comparison;
import io.raftkv.transfer.Keyspace;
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
record SharingRestore(StoredBackup backup, KeySelection selection, ClusterServers cluster, TransferListener listener) {
    /**
     * Shares the database that the backup names. Throws if applications would not find their keys after the restore.
     *
     * @param databases those that have keys in the content
     * @param isDry whether only to check
     */
    void prepare(RestoredContent content, Set<Integer> databases, boolean isDry) throws IOException {
        int present = cluster.sharedDatabase();
        int saved = backup.manifest().shared();
        if (!backup.manifest().hasSharedDatabase()) {
            if (databases.contains(present)) {
                requireNoConflict(content, present);
            }
        } else if (present != saved && selection.isWhole()) {
            shareAgain(saved, isDry);
        } else if (present != saved
                && selection.names(saved)
                && !backup.manifest().leftOut().contains(saved)) {
            // The sharing would change what clients find outside the selection, and cannot be taken back.
            throw new IOException("the backup has the shared database " + saved
                    + ", and the cluster does not share it. Nothing was changed; first run: raftkv ctl database share "
                    + saved + ", or restore these keys for cluster clients with --database cluster");
        }
    }

    /** Returns the saved settings, without an override that would begin to evict the shared keys. Call it after {@link #prepare}. */
    Map<String, String> settings() throws IOException {
        Map<String, String> settings = new TreeMap<>(backup.settings());
        CoordinatorBackup state = backup.coordinator();
        if (state == null || !selection.isWhole() || !settings.containsKey(OVERRIDES)) {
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

    private void shareAgain(int database, boolean isDry) throws IOException {
        String obstacle = share(database, isDry);
        if (obstacle == null) {
            listener.result((isDry ? "would share database " : "shared database ") + database);
        } else if (backup.manifest().leftOut().contains(database)) {
            listener.message("WARNING: database " + database + " is not shared again, because " + obstacle);
        } else {
            throw new IOException(
                    "the backup has the shared database " + database + ", and " + obstacle + ". Nothing was changed");
        }
    }

    /** Returns why the database is not shared afterwards, or null. */
    private @Nullable String share(int database, boolean isDry) throws IOException {
        int level = cluster.level();
        if (!Feature.ONE_KEYSPACE.isIn(level)) {
            return "sharing it " + Feature.ONE_KEYSPACE.missingAt(level);
        }
        SharingState state =
                isDry ? SharingState.of(cluster) : SharingState.after(cluster, database, SharingState.Step.SHARE, 0);
        int named = state.database();
        if (named != database && named != ClusterServers.NONE_SHARED) {
            return "the cluster shares database " + named + "; restore into another cluster";
        }
        boolean wouldShare =
                isDry && state.phase() == SharingState.Phase.WHOLE && !new Keyspace(cluster, true, database).hasKeys();
        return wouldShare || state.phase() == SharingState.Phase.SHARED
                ? null
                : "this database has keys in the cluster, or is being shared; first run: raftkv ctl database share "
                        + database;
    }

    /** The keys of the database and those of cluster clients get one place. */
    private void requireNoConflict(RestoredContent content, int database) throws IOException {
        Comparison.Result common;
        try (TransferProgress progress = new TransferProgress(listener, "checking the shared database")) {
            common = Comparison.ofCommonKeys(content.source(true), database, content.source(false), progress);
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

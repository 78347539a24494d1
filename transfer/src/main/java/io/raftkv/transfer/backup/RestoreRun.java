package io.raftkv.transfer.backup;

import io.raftkv.config.DatabasePolicies;
import io.raftkv.config.DatabaseSet;
import io.raftkv.transfer.ClusterServers;
import io.raftkv.transfer.Keyspace;
import io.raftkv.transfer.RealDeadlines;
import io.raftkv.transfer.Transfer;
import io.raftkv.transfer.TransferListener;
import io.raftkv.transfer.WriteOrder;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Checks a backup, writes it to a cluster, and compares both.
 *
 * <p>Threads: one.
 */
public record RestoreRun(
        TransferListener listener, ClusterServers cluster, StoredBackup backup, boolean replaces, boolean compares) {
    /** Returns whether each key has arrived. */
    public boolean run(boolean hasOnlyKeys) throws IOException {
        CoordinatorBackup state = hasOnlyKeys ? null : backup.coordinator();
        try (CoordinatorRestore coordinator = state == null ? null : new CoordinatorRestore(state, cluster, replaces);
                Transfer databases = backup.source(true).files().isEmpty() ? null : transfer(true);
                Transfer keys = transfer(false)) {
            Set<Integer> used = databases == null ? Set.of() : databases.check();
            keys.check();
            SharingRestore sharing = new SharingRestore(backup, cluster, listener);
            sharing.prepare(used);
            Map<String, String> settings = sharing.settings();
            keys.writeScripts(); // The files of the databases have the same.
            if (coordinator != null) {
                coordinator.restorePolicies(settings);
            }
            write(databases == null ? List.of(keys) : List.of(databases, keys), WriteOrder.of(cluster, settings));
            boolean isSound = databases == null || prove("databases", databases);
            DatabaseSet leftOut = backup.manifest().leftOut();
            if (!leftOut.contains(DatabasePolicies.CLUSTER)) {
                isSound &= prove("cluster keys", keys);
            }
            if (!leftOut.isEmpty()) {
                listener.result("NOT in this backup, and not restored: the databases " + leftOut);
            }
            if (coordinator != null) {
                listener.result("coordinator: " + coordinator.run());
            }
            return isSound;
        }
    }

    private Transfer transfer(boolean isPlain) throws IOException {
        return new Transfer(listener, backup.source(isPlain), new Keyspace(cluster, isPlain, null));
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
        boolean isSound = compares ? transfer.prove(RealDeadlines.SAME) : transfer.hasSucceeded();
        listener.result(what + ": " + transfer.summary());
        return isSound;
    }
}

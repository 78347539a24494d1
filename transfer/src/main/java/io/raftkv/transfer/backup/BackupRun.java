package io.raftkv.transfer.backup;

import io.raftkv.config.DatabaseSet;
import io.raftkv.protocol.Feature;
import io.raftkv.resp.RespValue;
import io.raftkv.transfer.ClusterServers;
import io.raftkv.transfer.Destination;
import io.raftkv.transfer.ServerLink;
import io.raftkv.transfer.ShardCopy;
import io.raftkv.transfer.SlotWalk;
import io.raftkv.transfer.TransferListener;
import io.raftkv.transfer.TransferProgress;
import io.raftkv.transfer.Uploader;
import io.raftkv.transfer.file.WholeFile;
import io.raftkv.transfer.text.Units;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.DoubleUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Makes one backup, or completes an interrupted one. The manifest names a file as soon as its draft is complete, and is marked complete
 * last.
 *
 * <p>Threads: one.
 */
public final class BackupRun {
    private final TransferListener listener;
    private final ClusterServers cluster;
    private final BackupStore folder;
    private Manifest manifest;
    private long bytes;
    private boolean wasRefused;

    public BackupRun(
            TransferListener listener, ClusterServers cluster, BackupStore folder, DatabaseSet leftOut, Instant now)
            throws IOException {
        this.listener = listener;
        this.cluster = cluster;
        this.folder = folder;
        if (!leftOut.isEmpty() && !Feature.PARTIAL_BACKUPS.isIn(cluster.level())) {
            throw new IOException("leaving out databases " + Feature.PARTIAL_BACKUPS.missingAt(cluster.level()));
        }
        this.manifest = begin(leftOut, now);
    }

    /** Returns the manifest of an interrupted backup, or a new one. */
    private Manifest begin(DatabaseSet leftOut, Instant now) throws IOException {
        Manifest known = Manifest.read(folder);
        String id = cluster.id();
        String location = folder.location("");
        int shared = cluster.sharedDatabase();
        if (known == null) {
            if (!folder.files().isEmpty() || !folder.children().isEmpty()) {
                throw new IllegalArgumentException(
                        location + " is not empty; choose another folder, or use --keep for several backups in one");
            }
            Manifest empty =
                    new Manifest(id, now, cluster.routing().map().founders(), leftOut, shared, false, List.of(), null);
            empty.write(folder);
            return empty;
        } else if (known.isComplete()) {
            throw new IllegalArgumentException(
                    location + " has a complete backup of " + known.created() + "; choose another folder");
        } else if (!known.cluster().equals(id)) {
            throw new IllegalArgumentException(
                    location + " has an interrupted backup of another cluster; choose another folder");
        } else if (!Manifest.leftOutWith(known.leftOut(), shared).equals(leftOut)) {
            throw new IllegalArgumentException(location + " has an interrupted backup of the databases "
                    + known.leftOut().complement() + "; select the same ones, or choose another folder");
        }
        listener.message("continuing the backup that began at " + known.created());
        Map<String, Long> stored = folder.files();
        List<Manifest.Part> usable = new ArrayList<>();
        for (Manifest.Part file : known.files()) {
            if (Objects.equals(stored.get(file.name()), file.bytes()) || putDraft(file)) {
                usable.add(file);
            }
        }
        return known.withFiles(usable);
    }

    /** Completes the upload of a file. Returns false if its draft is lost. */
    private boolean putDraft(Manifest.Part file) throws IOException {
        Path draft = folder.draft(file.name());
        if (!Files.exists(draft) || !CheckedFile.sha256(draft).equals(file.sha256())) {
            return false;
        }
        listener.message("continuing the upload of " + file.name());
        folder.put(file.name());
        return true;
    }

    /** Returns one line about the complete backup. */
    public String run(boolean hasOnlyKeys) throws IOException {
        int shared = copyShards();
        if (shared != ClusterServers.NONE_SHARED && !manifest.hasSharedDatabase()) {
            beginAgain(shared);
            copyShards();
        }
        String more = hasOnlyKeys ? complete(null) : completeWithCoordinator();
        return String.format(
                Locale.ROOT,
                "saved %,d keys in %s (%s)%s%s",
                manifest.keys(),
                folder.location(""),
                Units.bytes(manifest.bytes()),
                manifest.omission(),
                more);
    }

    /** Returns whether the backup lacks users, settings and services although the coordinator runs. Each repetition would lack them too. */
    public boolean wasRefused() {
        return wasRefused;
    }

    /** The keys of the database may have reached their shards after these were read. */
    private void beginAgain(int shared) throws IOException {
        listener.message("database " + shared + " was shared during the backup; reading all shards again");
        manifest = manifest.sharing(shared);
        manifest.write(folder);
        folder.delete(Manifest::isData);
    }

    /** Copies what the manifest lacks. Returns the database that was found shared, or {@link ClusterServers#NONE_SHARED}. */
    private int copyShards() throws IOException {
        List<String> options = options();
        int shared = ClusterServers.NONE_SHARED;
        try (TransferProgress progress = new TransferProgress(listener, "backup")) {
            SlotWalk.run(cluster, manifest.slots(), step -> copy(
                            new ShardCopy(cluster, step.shard(), ShardCopy.KEYS, step.slots(), options),
                            progress,
                            part -> step.progress(part) / 2)
                    .slots());
            for (int shard = 0; shard < manifest.shards(); shard++) {
                int done = shard;
                if (!manifest.contains(shard, ShardCopy.DATABASES)) {
                    ShardCopy.Facts facts = copy(
                            new ShardCopy(cluster, shard, ShardCopy.DATABASES, null, options),
                            progress,
                            part -> (1 + (done + part) / manifest.shards()) / 2);
                    shared = Math.max(shared, facts.shared());
                }
            }
        }
        return shared;
    }

    /** The files with the keys of cluster clients are made also without these keys, because they have the scripts. */
    private List<String> options() throws IOException {
        List<String> options = new ArrayList<>(List.of("SCRIPTS"));
        // Servers of an earlier level know only the format of Redis 7.0, and have no more than it holds.
        if (Feature.TRANSFERS.isIn(cluster.level())) {
            options.add("EXACT");
        }
        if (!manifest.leftOut().isEmpty()) {
            options.addAll(List.of("WITHOUT", manifest.leftOut().toString()));
        }
        return options;
    }

    /**
     * Saves one file, unless it would be empty.
     *
     * @param whole computes the progress of the backup from that of this file
     */
    private ShardCopy.Facts copy(ShardCopy shard, TransferProgress progress, DoubleUnaryOperator whole)
            throws IOException {
        String name = manifest.newName(shard.shard(), shard.databases());
        ShardCopy.Facts facts;
        Path draft = folder.draft(name);
        try (RdbFile file = new RdbFile(draft)) {
            FileCopy copy = new FileCopy(file);
            facts = copy.add(shard, (records, part) -> {
                bytes += records.length;
                progress.show(whole.applyAsDouble(part), bytes);
            });
            // An interrupted backup must not continue with a file that lacks the keys of a database.
            boolean isSharedNow = facts.shared() != ClusterServers.NONE_SHARED && !manifest.hasSharedDatabase();
            if (facts.slots().isEmpty() && (copy.keys() == 0 || isSharedNow)) {
                return facts; // Most shards have no databases, and the wanted slots may be elsewhere.
            }
            long length = file.finish();
            manifest = manifest.with(new Manifest.Part(
                    name,
                    shard.shard(),
                    shard.databases(),
                    facts.slots(),
                    facts.index(),
                    Instant.ofEpochMilli(facts.timeMs()),
                    copy.keys(),
                    length,
                    CheckedFile.sha256(draft)));
        }
        manifest.write(folder);
        folder.put(name);
        return facts;
    }

    /** The coordinator comes last, so that its counters are at least those that the keys contain. */
    private String completeWithCoordinator() throws IOException {
        Destination nodes = reach();
        if (nodes == null) {
            return complete(null);
        }
        try (Uploader coordinator = new Uploader(nodes)) {
            CoordinatorBackup state;
            try {
                state = CoordinatorBackup.of(coordinator);
            } catch (IOException e) {
                warn(e, e instanceof Uploader.Refused);
                return complete(null);
            }
            String more = complete(state);
            RespValue noted = coordinator.ask(
                    0,
                    ServerLink.bytes(
                            "BACKUP.DONE", Long.toString(manifest.created().toEpochMilli())));
            if (noted.isError()) {
                listener.message("the coordinator has not noted the time of this backup: " + noted.errorMessage());
            }
            return more;
        }
    }

    private @Nullable Destination reach() throws IOException {
        try {
            return cluster.coordinator();
        } catch (IOException e) {
            warn(e, !cluster.isCoordinatorDown());
            return null;
        }
    }

    /** The keys are worth a backup also without the coordinator. Before {@link Feature#TRANSFERS}, it cannot give its state. */
    private void warn(IOException why, boolean isRunning) throws IOException {
        wasRefused = isRunning && Feature.TRANSFERS.isIn(cluster.level());
        listener.message((wasRefused ? "ERROR" : "WARNING") + ": users, settings and services are not in this backup: "
                + why.getMessage()
                + (wasRefused ? CoordinatorBackup.REMEDY : ""));
    }

    /** Returns the end of the last message. */
    private String complete(@Nullable CoordinatorBackup state) throws IOException {
        String sha256 = null;
        if (state != null) {
            Path draft = folder.draft(CoordinatorBackup.NAME);
            WholeFile.write(draft, state.toJson());
            sha256 = CheckedFile.sha256(draft);
            folder.put(CoordinatorBackup.NAME);
        }
        manifest = manifest.completed(sha256);
        manifest.write(folder);
        return state == null ? ", WITHOUT users, settings and services" : ", and " + state;
    }
}

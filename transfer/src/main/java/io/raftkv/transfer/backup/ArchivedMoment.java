package io.raftkv.transfer.backup;

import io.raftkv.config.DatabaseSet;
import io.raftkv.transfer.ClusterServers;
import io.raftkv.transfer.Poll;
import io.raftkv.transfer.ShardCopy;
import io.raftkv.transfer.TransferListener;
import io.raftkv.transfer.TransferProgress;
import io.raftkv.transfer.archive.Catalog;
import io.raftkv.transfer.archive.Piece;
import io.raftkv.transfer.archive.Rebuild;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A time that an archive covers. It can be saved as an ordinary backup.
 *
 * <p>Threads: one.
 */
public record ArchivedMoment(ArchiveFolder archive, Catalog catalog, long timeMs) {
    /** An archiver with the default interval has had three rounds by then. */
    private static final long PATIENCE_MS = 30_000;

    private static final Duration PAUSE = Duration.ofMillis(500);

    /** The file that marks the folder of an interrupted {@link #save}. */
    private static final String UNFINISHED = "unfinished.txt";

    /** Finds the only archive in a folder that covers a time, and prints both. Waits for an archiver that is about to store the time. */
    public static ArchivedMoment find(BackupStore named, String typed, TransferListener listener) throws IOException {
        Moments moments = Moments.now();
        Long wanted = typed.strip().equalsIgnoreCase("latest") ? null : moments.parse(typed);
        List<ArchivedMoment> all = candidates(named, wanted);
        if (wanted != null && all.stream().anyMatch(ArchivedMoment::isComing)) {
            listener.message("waiting until the archiver has stored " + moments.text(wanted));
            while (all.stream().anyMatch(ArchivedMoment::isComing)) {
                Poll.pauseIo(PAUSE);
                all = candidates(named, wanted);
            }
        }
        List<ArchivedMoment> covering =
                all.stream().filter(one -> one.catalog.covers(one.timeMs)).toList();
        if (covering.size() != 1) {
            throw refusal(
                    named, all, wanted == null ? "the latest time" : moments.describe(wanted), !covering.isEmpty());
        }
        ArchivedMoment found = covering.get(0);
        listener.result("the moment: " + Moments.now().describe(found.timeMs) + ", from " + found.archive.location(""));
        return found;
    }

    /** @param wanted null for the last time of each archive */
    private static List<ArchivedMoment> candidates(BackupStore named, @Nullable Long wanted) throws IOException {
        List<ArchivedMoment> all = new ArrayList<>();
        for (ArchiveFolder archive : ArchiveFolder.in(named)) {
            Catalog catalog = archive.catalog();
            all.add(new ArchivedMoment(archive, catalog, wanted == null ? latestMs(catalog) : wanted));
        }
        return all;
    }

    /** Returns a time that is not covered if the last writes follow a missing round. So they are not left out unnoticed. */
    private static long latestMs(Catalog catalog) {
        return catalog.missing().isEmpty() ? catalog.lastCoveredMs() : catalog.newestMs() - 1;
    }

    private boolean isComing() {
        long nowMs = System.currentTimeMillis();
        return catalog.lastCoveredMs() < timeMs && timeMs <= nowMs && nowMs - catalog.lastCoveredMs() < PATIENCE_MS;
    }

    private static IOException refusal(BackupStore named, List<ArchivedMoment> all, String time, boolean isAmbiguous) {
        if (all.isEmpty()) {
            return new IOException(named.location("") + " has no archive; --at needs one of: raftkv backup --follow");
        }
        StringBuilder text = new StringBuilder(
                isAmbiguous
                        ? "the archives of several clusters cover " + time + "; name one."
                        : "no archive covers " + time + ".");
        text.append(" Nothing was changed");
        for (ArchivedMoment one : all) {
            text.append("\n")
                    .append(one.archive.location(""))
                    .append(one.catalog.spans().isEmpty() ? " covers no time yet" : " covers");
            Moments moments = Moments.now();
            one.catalog
                    .spans()
                    .forEach(span ->
                            text.append("\n  " + moments.text(span.fromMs()) + "  to  " + moments.text(span.toMs())));
            one.catalog.missing().forEach(name -> text.append("\n  " + name + "-* is missing"));
            if (!isAmbiguous && one.timeMs > one.catalog.newestMs() && one.timeMs <= System.currentTimeMillis()) {
                text.append(
                        "\n  The servers may still have the later writes. To archive them, run: raftkv backup --follow");
            }
        }
        return new IOException(text.toString());
    }

    /** Returns whether {@link #save} accepts a folder: it is empty, or has only what an interrupted call has left. */
    public static boolean canSaveIn(BackupStore folder) throws IOException {
        Set<String> names = folder.files().keySet();
        return folder.children().isEmpty()
                && (names.isEmpty()
                        || names.contains(UNFINISHED) && names.stream().allMatch(ArchivedMoment::isSaved));
    }

    private static boolean isSaved(String name) {
        return Manifest.isData(name) || name.equals(Manifest.NAME) || name.equals(UNFINISHED);
    }

    /** Like {@link #saveTo}, for a folder of the user. It may be repeated after a failure or a kill. */
    public Manifest save(BackupStore folder, Path scratch, boolean hasOnlyKeys, TransferListener listener)
            throws IOException {
        folder.write(UNFINISHED, "repeat: raftkv restore --at " + Instant.ofEpochMilli(timeMs) + " --save\n");
        folder.delete(Manifest.NAME::equals);
        folder.delete(Manifest::isData);
        Manifest manifest;
        try {
            manifest = saveTo(folder, scratch, hasOnlyKeys, listener);
        } catch (IOException | UncheckedIOException e) {
            folder.delete(ArchivedMoment::isSaved);
            throw e;
        }
        folder.delete(UNFINISHED::equals);
        return manifest;
    }

    /**
     * Writes a complete backup into an empty folder on this machine.
     *
     * @param scratch an empty folder for temporary files
     */
    public Manifest saveTo(BackupStore folder, Path scratch, boolean hasOnlyKeys, TransferListener listener)
            throws IOException {
        Rebuild.Result result;
        PieceFiles files = new PieceFiles(folder, listener);
        try (files) {
            result = new Rebuild(archive, catalog, timeMs, scratch, files)
                    .run(Runtime.getRuntime().maxMemory() * 3 / 4);
        }
        String coordinator = null;
        if (!hasOnlyKeys && result.coordinator().length == 0) {
            listener.message("WARNING: the archive has no users, settings and services for this time");
        } else if (!hasOnlyKeys) {
            folder.write(CoordinatorBackup.NAME, new String(result.coordinator(), StandardCharsets.UTF_8));
            coordinator = CheckedFile.sha256(folder.draft(CoordinatorBackup.NAME));
        }
        Manifest manifest = new Manifest(
                archive.cluster(),
                Instant.ofEpochMilli(timeMs),
                result.founders(),
                DatabaseSet.NONE,
                result.sharedDatabase(),
                true,
                files.manifest.files(),
                coordinator);
        manifest.write(folder);
        return manifest;
    }

    /** Writes each piece into a file of a backup. */
    private static final class PieceFiles implements Rebuild.Listener, AutoCloseable {
        private final BackupStore folder;
        private final TransferListener listener;
        /** Only its files count. */
        private Manifest manifest = new Manifest(
                "", Instant.EPOCH, 0, DatabaseSet.NONE, ClusterServers.NONE_SHARED, false, List.of(), null);

        private String pass = "";
        private @Nullable TransferProgress progress;

        PieceFiles(BackupStore folder, TransferListener listener) {
            this.folder = folder;
            this.listener = listener;
        }

        @Override
        public void progress(String next, double part, long bytes) {
            if (progress == null || !next.equals(pass)) {
                close();
                pass = next;
                progress = new TransferProgress(listener, next);
            }
            progress.show(part, bytes);
        }

        @Override
        public void replaced(String loss) {
            close();
            listener.message("WARNING: " + loss + ". Other objects cover this time too, and are used");
        }

        @Override
        public void piece(Piece piece) throws IOException {
            String databases = piece.isPlain() ? ShardCopy.DATABASES : ShardCopy.KEYS;
            String name = manifest.newName(piece.shard(), databases);
            Path path = folder.draft(name);
            try (RdbFile file = new RdbFile(path)) {
                long keys = piece.writeTo(records -> {
                    try {
                        file.write(records);
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                });
                long length = file.finish();
                manifest = manifest.with(new Manifest.Part(
                        name,
                        piece.shard(),
                        databases,
                        piece.slots(),
                        piece.index(),
                        Instant.ofEpochMilli(piece.timeMs()),
                        keys,
                        length,
                        CheckedFile.sha256(path)));
            }
        }

        @Override
        public void close() {
            if (progress != null) {
                progress.end();
            }
        }
    }
}

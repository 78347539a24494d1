package io.raftkv.transfer.backup;

import io.raftkv.transfer.TransferListener;
import io.raftkv.transfer.archive.Catalog;
import io.raftkv.transfer.text.FailureText;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** A backup, or a span of time that an archive covers. Times are in ms since 1970; both are equal for a backup. */
public record Restorable(String kind, long fromMs, long toMs, long bytes, String location) {
    /** Lists a folder, oldest first. Reads only names, the lists of snapshots, and the manifests of backups. */
    public static List<Restorable> in(BackupStore named, TransferListener listener) throws IOException {
        List<Restorable> rows = new ArrayList<>();
        for (ArchiveFolder archive : ArchiveFolder.in(named)) {
            Catalog catalog = archive.catalog();
            catalog.spans()
                    .forEach(span -> rows.add(new Restorable(
                            "archive", span.fromMs(), span.toMs(), catalog.bytes(), archive.location(""))));
            catalog.faultsOfBases(archive).forEach(fault -> listener.message("WARNING: " + fault));
            catalog.missing().forEach(name -> listener.message("WARNING: " + archive.location(name) + "-* is missing"));
        }
        new BackupSeries(named, listener).complete().forEach((location, manifest) -> {
            long timeMs = manifest.created().toEpochMilli();
            rows.add(new Restorable("backup", timeMs, timeMs, manifest.bytes(), location));
        });
        rows.sort(Comparator.comparingLong(Restorable::fromMs));
        return rows;
    }

    /** Names the archives beside a backup that have later writes. A restore of the backup does not need them, so no failure ends it. */
    public static void warnOfNewerArchives(BackupStore named, Manifest backup, TransferListener listener) {
        try {
            for (ArchiveFolder archive : ArchiveFolder.in(named)) {
                long lastMs = archive.catalog().lastCoveredMs();
                if (lastMs > backup.created().toEpochMilli()) {
                    Moments moments = Moments.now();
                    listener.message("WARNING: this backup is of "
                            + moments.text(backup.created().toEpochMilli()) + ", and the archive "
                            + archive.location("") + " has the writes until " + moments.text(lastMs)
                            + ". To restore those, add --at latest");
                }
            }
        } catch (IOException e) {
            listener.message("WARNING: the folder may have a newer archive: " + FailureText.of(e));
        }
    }
}

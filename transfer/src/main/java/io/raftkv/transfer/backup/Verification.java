package io.raftkv.transfer.backup;

import io.raftkv.transfer.Inspection;
import io.raftkv.transfer.TransferListener;
import io.raftkv.transfer.TransferProgress;
import io.raftkv.transfer.archive.ArchiveCheck;
import io.raftkv.transfer.archive.Catalog;
import io.raftkv.transfer.text.FailureText;
import io.raftkv.transfer.text.Units;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Reads the archives and the newest backup of a folder as a restore does, without a cluster.
 *
 * <p>Threads: one.
 */
public final class Verification {
    private final TransferListener listener;
    private final @Nullable Path replaySpool;
    private final Moments moments = Moments.now();

    /** @param replaySpool the place for the temporary files of replays; null to replay nothing */
    public Verification(TransferListener listener, @Nullable Path replaySpool) {
        this.listener = listener;
        this.replaySpool = replaySpool;
    }

    /** Returns whether all archives are sound. Throws if the backup is not. */
    public boolean run(BackupStore named) throws IOException {
        List<ArchiveFolder> archives = ArchiveFolder.in(named);
        if (archives.isEmpty() && replaySpool != null) {
            throw new IllegalArgumentException(named.location("") + " has no archive; leave out --replay");
        }
        boolean isSound = true;
        for (ArchiveFolder archive : archives) {
            isSound &= verify(archive);
        }
        if (archives.isEmpty() || Manifest.read(named) != null) {
            verify(StoredBackup.open(named, listener));
        } else {
            BackupSeries series = new BackupSeries(named, listener);
            if (!series.isEmpty()) {
                verify(StoredBackup.open(series.newest(), listener));
            }
        }
        return isSound;
    }

    private void verify(StoredBackup backup) throws IOException {
        Manifest manifest = backup.manifest();
        listener.result(String.format(
                Locale.ROOT,
                "sound: %,d keys in %d files (%s)%s, begun at %s; %s",
                readKeys(backup),
                manifest.files().size(),
                Units.bytes(manifest.bytes()),
                manifest.omission(),
                manifest.created(),
                backup.coordinator() == null ? "without users, settings and services" : backup.coordinator()));
    }

    private long readKeys(StoredBackup backup) throws IOException {
        return Inspection.check(backup.source(false), listener) + Inspection.check(backup.source(true), listener);
    }

    private boolean verify(ArchiveFolder archive) throws IOException {
        List<String> faults = new ArrayList<>();
        ArchiveCheck check = new ArchiveCheck(archive, faults::add);
        try (TransferProgress progress = new TransferProgress(listener, "checking the archive")) {
            check.readAll(progress::show);
        }
        Catalog sound = check.sound();
        List<String> lines = new ArrayList<>();
        for (Catalog.Span span : sound.spans()) {
            lines.add("restorable: " + moments.text(span.fromMs()) + "  to  " + moments.text(span.toMs()));
        }
        if (sound.spans().isEmpty()) {
            faults.add("no time can be restored");
        } else if (sound.lastCoveredMs() < sound.newestMs() - 1) {
            faults.add("the last writes, up to " + moments.text(sound.newestMs()) + ", cannot be restored");
        }
        if (replaySpool != null) {
            for (long timeMs : sound.lastTimesOfBases()) {
                try {
                    long keys = replay(new ArchivedMoment(archive, sound, timeMs), replaySpool);
                    lines.add(String.format(Locale.ROOT, "replayed: %,d keys at %s", keys, moments.text(timeMs)));
                } catch (IOException e) {
                    faults.add("the replay up to " + moments.text(timeMs) + " has failed: " + FailureText.of(e));
                }
            }
        }
        String name = "the archive " + archive.location("");
        if (faults.isEmpty()) {
            listener.result("sound: " + name + ", up to " + moments.describe(sound.lastCoveredMs()));
            lines.add("if the archiver ran after that time, its last objects are lost; an archive cannot show that");
        } else {
            listener.result("NOT SOUND: " + name);
        }
        faults.forEach(fault -> listener.result("  " + fault));
        lines.forEach(line -> listener.result("  " + line));
        return faults.isEmpty();
    }

    /** Returns the number of keys. */
    private long replay(ArchivedMoment moment, Path spool) throws IOException {
        try (ScratchFolder scratch = new ScratchFolder(spool)) {
            BackupStore rebuilt = new LocalStore(scratch.child("backup"));
            moment.saveTo(rebuilt, scratch.child("replay"), false, listener);
            return readKeys(StoredBackup.open(rebuilt, listener));
        }
    }
}

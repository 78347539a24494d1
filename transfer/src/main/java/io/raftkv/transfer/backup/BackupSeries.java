package io.raftkv.transfer.backup;

import io.raftkv.config.DatabaseSet;
import io.raftkv.transfer.TransferListener;
import io.raftkv.transfer.text.FailureText;
import java.io.IOException;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A folder with several backups, each in a folder that is named after the time at which it began. */
public final class BackupSeries {
    private static final DateTimeFormatter NAME =
            DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH-mm-ss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);
    /** An older interrupted backup is not continued: its first files would be too old for a backup of today. */
    private static final Duration RECENT = Duration.ofHours(6);

    private final BackupStore folder;
    private final TransferListener listener;
    /** The names of the folders whose manifests cannot be read. They are left alone. */
    private final SortedSet<String> unreadable = new TreeSet<>();

    private record Member(String name, BackupStore folder, Manifest manifest) {}

    public BackupSeries(BackupStore folder, TransferListener listener) {
        this.folder = folder;
        this.listener = listener;
    }

    /** Returns the backups, the newest first. Folders with other names do not belong to the series. */
    private List<Member> members() throws IOException {
        List<Member> members = new ArrayList<>();
        for (String name : folder.children()) {
            Manifest manifest = isTime(name) && !unreadable.contains(name) ? manifestOf(name) : null;
            if (manifest != null) {
                members.add(0, new Member(name, folder.child(name), manifest));
            }
        }
        return members;
    }

    private static boolean isTime(String name) {
        try {
            return NAME.format(NAME.parse(name, Instant::from)).equals(name);
        } catch (DateTimeException other) {
            return false;
        }
    }

    private @Nullable Manifest manifestOf(String name) {
        try {
            return Manifest.read(folder.child(name));
        } catch (IOException e) {
            unreadable.add(name);
            listener.message("WARNING: a backup cannot be read, and is left alone: " + FailureText.of(e));
            return null;
        }
    }

    /** Returns the folder for the next backup: that of a recent interrupted one, or a new one. */
    public BackupStore next(String cluster, DatabaseSet leftOut, Instant now) throws IOException {
        if (Manifest.read(folder) != null) {
            throw new IllegalArgumentException(
                    folder.location("") + " has a single backup; --keep needs a folder for several");
        }
        List<Member> own = ofCluster(cluster);
        if (!own.isEmpty()
                && !own.get(0).manifest.isComplete()
                && own.get(0).manifest.leftOut().equals(leftOut)
                && Duration.between(own.get(0).manifest.created(), now).abs().compareTo(RECENT) < 0) {
            return own.get(0).folder;
        }
        Set<String> used = folder.children();
        // The name of a deleted backup is free again, but would make the new one look older than others.
        Instant newest = own.isEmpty() ? now : NAME.parse(own.get(0).name, Instant::from);
        if (newest.isAfter(now.plus(RECENT))) {
            listener.message("WARNING: " + own.get(0).folder.location("")
                    + " is dated in the future. Check the clock. New backups get"
                    + " later names, so that they count as newer");
        }
        return folder.child(Stream.iterate(newest.isAfter(now) ? newest : now, time -> time.plusSeconds(1))
                .map(NAME::format)
                .filter(name -> !used.contains(name))
                .findFirst()
                .orElseThrow());
    }

    private List<Member> ofCluster(String cluster) throws IOException {
        return members().stream()
                .filter(member -> member.manifest.cluster().equals(cluster))
                .toList();
    }

    /**
     * Deletes all but the newest complete backups of a cluster. Those of other clusters stay: otherwise the timer of a new, empty cluster would
     * delete the backups of the lost one. The newest backup with users and services stays too, and so does the newest one of each database.
     *
     * <p>A damaged backup does not count. Each of the newest ones above is read before an older one is deleted. Of the others, only the lengths
     * of the files are checked.
     *
     * @param made the backup of this run, which always stays
     * @throws IOException also if that backup is damaged. Then nothing is deleted
     */
    public void keep(int count, String cluster, BackupStore made) throws IOException {
        try {
            StoredBackup.open(made, listener).checkSums();
        } catch (IOException e) {
            throw new IOException(
                    "the new backup has failed its check, so no older one was deleted: " + FailureText.of(e), e);
        }
        int kept = 0;
        boolean keepsCoordinator = false;
        DatabaseSet unsaved = DatabaseSet.ALL;
        for (Member member : ofCluster(cluster)) {
            boolean isMade = member.folder.location("").equals(made.location(""));
            boolean hasCoordinator = member.manifest.coordinator() != null;
            DatabaseSet stillUnsaved = unsaved.intersection(member.manifest.leftOut());
            boolean isNewestCopy = !stillUnsaved.equals(unsaved) || hasCoordinator && !keepsCoordinator;
            if (isMade || member.manifest.isComplete() && (kept < count || isNewestCopy)) {
                if (isMade || isSound(member, isNewestCopy || kept == 0)) {
                    kept++;
                    unsaved = stillUnsaved;
                    keepsCoordinator |= hasCoordinator;
                }
            } else if (kept > 0) {
                delete(member);
            }
        }
    }

    private boolean isSound(Member member, boolean readsAll) {
        try {
            StoredBackup backup = StoredBackup.open(member.folder, listener);
            backup.checkLengths();
            if (readsAll) {
                backup.checkSums();
            }
            return true;
        } catch (IOException e) {
            listener.message("WARNING: a damaged backup does not count for --keep: " + FailureText.of(e));
            return false;
        }
    }

    /** The backup never looks complete while files are missing, and a later run finds the rest. */
    private void delete(Member member) throws IOException {
        member.folder.delete(Manifest.FINAL_NAME::equals);
        member.manifest.withFiles(List.of()).write(member.folder);
        member.folder.delete(Manifest::isData);
        member.folder.delete(Manifest.NAME::equals);
        listener.message("deleted " + member.folder.location(""));
    }

    /** Returns whether the series has no complete backup, and none that cannot be read. */
    boolean isEmpty() throws IOException {
        return members().stream().noneMatch(member -> member.manifest.isComplete()) && unreadable.isEmpty();
    }

    /** Returns the complete backups by their locations, also if the folder is a single one. */
    Map<String, Manifest> complete() throws IOException {
        Map<String, Manifest> all = new LinkedHashMap<>();
        Manifest single = Manifest.read(folder);
        if (single != null) {
            all.put(folder.location(""), single);
        }
        members().forEach(member -> all.put(member.folder.location(""), member.manifest));
        all.values().removeIf(manifest -> !manifest.isComplete());
        return all;
    }

    /** Returns the folder of the newest complete backup. */
    BackupStore newest() throws IOException {
        Map<String, Member> byCluster = new LinkedHashMap<>();
        members().stream()
                .filter(member -> member.manifest.isComplete())
                .forEach(member -> byCluster.putIfAbsent(member.manifest.cluster(), member));
        List<String> locations = byCluster.values().stream()
                .map(member -> member.folder.location(""))
                .toList();
        String chosen =
                byCluster.values().stream().map(Member::name).findFirst().orElse("");
        if (!unreadable.tailSet(chosen).isEmpty()) {
            throw new IOException("the newest backup, " + folder.location(unreadable.last()) + ", cannot be read"
                    + (locations.isEmpty() ? "" : "; to use an older one, name it: " + String.join(", ", locations)));
        } else if (locations.isEmpty() && !ArchiveFolder.in(folder).isEmpty()) {
            throw new IllegalArgumentException(folder.location("")
                    + " has an archive and no backup; name a moment: raftkv restore --at TIME, or --at latest");
        } else if (locations.isEmpty()) {
            throw new IOException(folder.location("") + " has no backup: the file " + Manifest.NAME + " is missing");
        } else if (locations.size() > 1) {
            throw new IllegalArgumentException(
                    folder.location("") + " has backups of several clusters; name one. The newest of each: "
                            + String.join(", ", locations));
        }
        listener.message("the newest backup is " + locations.get(0));
        return byCluster.values().iterator().next().folder;
    }
}

package io.raftkv.cli.log;

import io.raftkv.raft.firstformat.OldFolder;
import io.raftkv.raft.log.FileDisk;
import io.raftkv.raft.log.LogException;
import io.raftkv.raft.log.LogInspection;
import io.raftkv.raft.rollback.BootHistory;
import io.raftkv.raft.snapshot.SnapshotStore;
import io.raftkv.raft.snapshot.SnapshotStore.Checked;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The contents of the data folder of a stopped server.
 *
 * @param snapshots by group, newest first
 * @param recovering the ids of the groups whose replicas have lost data and have not recovered, in hex
 * @param boots the boot epochs of the server and its peers; empty if there is no such file or it is damaged
 * @param damageOfBoots describes the damage of that file
 */
record StoppedFolder(
        LogInspection log,
        SortedMap<Long, List<Checked>> snapshots,
        List<String> recovering,
        Optional<BootHistory> boots,
        Optional<String> damageOfBoots) {
    /**
     * Reads all files and changes none.
     *
     * @throws IllegalArgumentException if there is no such folder
     * @throws LogException if a server uses the folder
     */
    static StoppedFolder read(Path folder) throws IOException {
        FileDisk disk = disk(folder);
        LogInspection log = LogInspection.of(disk, "log");
        SnapshotStore store = new SnapshotStore(disk, "snapshots");
        SortedMap<Long, List<Checked>> snapshots = new TreeMap<>();
        for (long group : store.groups()) {
            snapshots.put(group, store.check(group));
        }
        List<String> recovering = disk.list("recovery").stream()
                .filter(name -> name.matches("[0-9a-f]{16}"))
                .toList();
        try {
            return new StoppedFolder(log, snapshots, recovering, BootHistory.read(disk), Optional.empty());
        } catch (LogException e) {
            return new StoppedFolder(
                    log, snapshots, recovering, Optional.empty(), Optional.of(String.valueOf(e.getMessage())));
        }
    }

    /**
     * Opens a data folder.
     *
     * @throws IllegalArgumentException if the folder does not exist or is not a data folder
     */
    static FileDisk disk(Path folder) throws IOException {
        FileDisk disk = anyDisk(folder);
        Optional<OldFolder> old = OldFolder.of(disk);
        if (old.isPresent()) {
            throw old.get().refusal(disk);
        }
        return disk;
    }

    /** Like {@link #disk}, but also accepts a folder of the first format. */
    static FileDisk anyDisk(Path folder) throws IOException {
        if (!Files.isDirectory(folder.resolve("log"))) {
            throw new IllegalArgumentException(
                    folder + " is not the data folder of a server: it has no sub-folder log");
        }
        return new FileDisk(folder);
    }

    /** Returns one text per damage, with the file, the offset and the remedy. */
    List<String> damages() {
        List<String> damages = new ArrayList<>();
        damageOfBoots.ifPresent(damages::add);
        log.damages().forEach(damage -> damages.add(damage.text()));
        snapshots.values().forEach(all -> all.stream()
                .filter(snapshot -> snapshot.problem() != null)
                .forEach(snapshot -> damages.add(String.valueOf(snapshot.problem()))));
        return damages;
    }
}

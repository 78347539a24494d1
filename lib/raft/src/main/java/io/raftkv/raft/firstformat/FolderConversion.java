package io.raftkv.raft.firstformat;

import static io.raftkv.raft.firstformat.OldFolder.LOG;
import static io.raftkv.raft.firstformat.OldFolder.SNAPSHOTS;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.log.AtomicFile;
import io.raftkv.raft.log.Disk;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import java.util.SortedSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Converts a folder of the first format in place. The machine may stop at any moment: the next start repeats the unfinished step.
 *
 * <ol>
 *   <li>Write a {@link ConvertedCopy}. The old release can still use the folder, so a repetition begins with a new copy.
 *   <li>Delete the old log and snapshots.
 *   <li>Move the copy into their place.
 *   <li>Turn the old file with the id of the server into the file {@code identity}.
 * </ol>
 *
 * <p>From step 2 on, that file contains the number of the step and the new identity. The old release refuses such a
 * file. So it never changes a folder whose copy counts.
 *
 * <p>Threads: the one that starts the server.
 */
public final class FolderConversion {

    private static final Logger LOGGER = LoggerFactory.getLogger(FolderConversion.class);

    private static final String DELETE = OldFolder.CONVERTING + "step 2\n";
    private static final String MOVE = OldFolder.CONVERTING + "step 3\n";

    private static final Pattern LIBRARY_IDENTITY = Pattern.compile("raft 1\nserver ([0-9a-f]{16})\ncluster (.+)\n");

    private final Disk disk;
    private final OldFolder kind;
    private final AtomicFile progress;

    private FolderConversion(Disk disk, OldFolder kind) {
        this.disk = disk;
        this.kind = kind;
        this.progress = new AtomicFile(disk, kind.idFile);
    }

    /**
     * Converts the folder if it is of this kind, and otherwise changes nothing.
     *
     * @throws IOException if the folder is in use or damaged, or the disk fails. Nothing is lost, and the call can be repeated
     */
    @SuppressWarnings({"try", "AlreadyChecked"}) // The locks are only kept, not used. Files can change.
    public static void run(Disk disk, OldFolder kind, OldProgram.Reader reader) throws IOException {
        if (!kind.matches(disk)) {
            return;
        }
        try (Closeable folder = disk.lock("LOCK")) {
            disk.createDirectory(LOG);
            try (Closeable log = disk.lock(OldFolder.LOG_LOCK)) {
                if (kind.matches(disk)) { // Another process may have been quicker.
                    new FolderConversion(disk, kind).run(reader);
                }
            }
        }
    }

    /** Converts the folder of a program with the Raft library. Its commands and states keep their bytes. */
    public static void ofLibrary(Disk disk, String program) throws IOException {
        record Library(String name, long serverId, String clusterId) implements OldProgram {}
        run(disk, OldFolder.LIBRARY, folder -> {
            Matcher fields = LIBRARY_IDENTITY.matcher(
                    OldFolder.read(folder, OldFolder.IDENTITY).toUtf8());
            if (!fields.matches()) {
                throw new IOException("the file '" + OldFolder.IDENTITY + "' is damaged");
            }
            return new Library(program, Long.parseUnsignedLong(fields.group(1), 16), fields.group(2));
        });
    }

    /**
     * Reads the log and the newest snapshots, and changes nothing.
     *
     * @return the number of groups
     * @throws LogException if the folder is damaged, in use, or partly converted
     */
    @SuppressWarnings("try") // The lock is only kept, not used.
    public static int verify(Disk disk, OldFolder kind) throws IOException {
        try (Closeable lock = disk.lock(OldFolder.LOG_LOCK)) {
            if (kind.isConverting(disk)) {
                throw kind.refusal(disk);
            }
            OldLog log = OldLog.read(disk);
            SortedSet<Long> groups = log.allGroups(disk);
            for (long group : groups) {
                try (OldSnapshot snapshot = OldSnapshot.newest(disk, group)) {
                    log.tail(group, snapshot == null ? null : snapshot.meta());
                    if (snapshot != null) {
                        snapshot.readToEnd();
                    }
                }
            }
            return groups.size();
        }
    }

    private void run(OldProgram.Reader reader) throws IOException {
        LOGGER.info("{} is a folder of release 2e5ee30; converting it", disk);
        if (!kind.isConverting(disk)) {
            progress.write(Bytes.utf8(DELETE + writeCopy(reader)));
        }
        // An earlier process may have ended before its last changes were durable. Each step syncs all that it concerns.
        disk.forceDirectory("");
        if (step().startsWith(DELETE)) {
            deleteOldFiles();
            progress.write(Bytes.utf8(MOVE + step().substring(DELETE.length())));
        }
        if (step().startsWith(MOVE)) {
            moveCopy();
            progress.write(Bytes.utf8(step().substring(MOVE.length())));
        }
        if (kind != OldFolder.LIBRARY) {
            disk.rename(kind.idFile, OldFolder.IDENTITY);
            disk.forceDirectory("");
        }
        LOGGER.info("{} is converted", disk);
    }

    private String step() throws IOException {
        return progress.read().orElseThrow().toUtf8();
    }

    /** Returns the new identity. */
    private String writeCopy(OldProgram.Reader reader) throws IOException {
        try {
            deleteCopy();
            OldProgram program = reader.read(disk);
            ConvertedCopy.write(disk, program);
            String cluster = program.clusterId() == null ? "" : "cluster " + program.clusterId() + "\n";
            return String.format("raft 1\nprogram %s\nserver %016x\n%s", program.name(), program.serverId(), cluster);
        } catch (Throwable e) {
            IOException failure = new IOException(
                    "could not convert " + disk + ": " + e
                            + ". Its data is unchanged, and release 2e5ee30 can still use it. If it is"
                            + " damaged, let that release repair it; if the disk is full, make room for a copy of the folder",
                    e);
            try {
                deleteCopy();
            } catch (IOException left) {
                failure.addSuppressed(left);
            }
            throw failure;
        }
    }

    private void deleteOldFiles() throws IOException {
        deleteAll(LOG, ".*\\.wal");
        for (String group : OldFolder.groupFolders(disk)) {
            deleteAll(SNAPSHOTS + "/" + group, ".*\\.(snap|tmp|part)");
        }
        deleteAll("", ConvertedCopy.LIVES);
    }

    private void moveCopy() throws IOException {
        for (String group : OldFolder.groupFolders(disk)) {
            moveAll(copyIn(SNAPSHOTS) + "/" + group, SNAPSHOTS + "/" + group);
        }
        disk.delete(copyIn(LOG) + "/LOCK");
        moveAll(copyIn(LOG), LOG);
        moveAll(copyIn(""), "");
        deleteCopy();
    }

    /** Each folder has its own part of the copy, because the log and the snapshots may be on other disks. */
    private static String copyIn(String folder) {
        return path(folder, ConvertedCopy.FOLDER);
    }

    private void deleteCopy() throws IOException {
        for (String folder : List.of("", LOG, SNAPSHOTS)) {
            if (disk.exists(copyIn(folder))) {
                deleteTree(copyIn(folder));
                disk.forceDirectory(folder);
            }
        }
    }

    private void deleteTree(String path) throws IOException {
        for (String name : disk.list(path)) {
            deleteTree(path(path, name));
        }
        disk.delete(path);
    }

    private void deleteAll(String folder, String names) throws IOException {
        for (String name : disk.list(folder)) {
            if (name.matches(names)) {
                disk.delete(path(folder, name));
            }
        }
        disk.forceDirectory(folder);
    }

    private void moveAll(String from, String to) throws IOException {
        for (String name : disk.list(from)) {
            disk.rename(path(from, name), path(to, name));
        }
        disk.forceDirectory(to);
    }

    private static String path(String folder, String name) {
        return folder.isEmpty() ? name : folder + "/" + name;
    }
}

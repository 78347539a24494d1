package io.raftkv.raft.firstformat;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.log.Disk;
import io.raftkv.raft.log.Disk.DiskFile;
import io.raftkv.raft.log.LogException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/**
 * The kinds of folders of the first format. Each has its own file for the id of the server.
 *
 * <p>Threads: any.
 */
public enum OldFolder {
    KV_SERVER("server-id", "a KV server"),
    COORDINATOR("node", "a coordinator"),
    LIBRARY("identity", "a program with the Raft library");

    static final String IDENTITY = "identity";
    static final String LOG = "log";
    static final String SNAPSHOTS = "snapshots";

    /** All servers of the first format lock this file while they have a log. */
    static final String LOG_LOCK = LOG + "/LOCK";

    /** The beginning of {@link #idFile} from the moment at which the converted copy is complete. */
    static final String CONVERTING = "conversion ";

    final String idFile;
    private final String owner;

    OldFolder(String idFile, String owner) {
        this.idFile = idFile;
        this.owner = owner;
    }

    /** Returns the kind of a folder that has the first format, or whose conversion is not finished. */
    public static Optional<OldFolder> of(Disk disk) throws IOException {
        for (OldFolder kind : values()) {
            if (kind.matches(disk)) {
                return Optional.of(kind);
            }
        }
        return Optional.empty();
    }

    boolean matches(Disk disk) throws IOException {
        if (!disk.exists(IDENTITY)) {
            return disk.exists(idFile);
        }
        String identity = read(disk, IDENTITY).toUtf8();
        return this == LIBRARY && (identity.startsWith("raft 1\nserver ") || identity.startsWith(CONVERTING));
    }

    /** Returns whether the copy is complete, in a folder that {@link #matches}. */
    boolean isConverting(Disk disk) throws IOException {
        String content = read(disk, idFile).toUtf8();
        return content.startsWith(CONVERTING) || content.startsWith("raft 1\nprogram ");
    }

    /** Returns the error for a program or tool that cannot use such a folder. */
    public LogException refusal(Disk disk) {
        return new LogException(
                disk.toString(),
                -1,
                "the folder belongs to " + owner + " of release 2e5ee30, and has not been converted",
                "start " + owner + " of this release with it, which converts it");
    }

    static List<String> groupFolders(Disk disk) throws IOException {
        return disk.list(SNAPSHOTS).stream()
                .filter(name -> name.matches("[0-9a-f]{16}"))
                .toList();
    }

    /** Returns the content of a file. */
    public static Bytes read(Disk disk, String path) throws IOException {
        try (DiskFile file = disk.open(path)) {
            ByteBuffer content = ByteBuffer.allocate(Math.toIntExact(file.size()));
            file.read(content, 0);
            return Bytes.wrap(content.array(), 0, content.position());
        }
    }
}

package io.raftkv.raft.firstformat;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.log.Disk;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What a program of the first format has stored in its folder, and how it is converted. Input that cannot be read causes an {@link
 * IOException} or an unchecked exception.
 *
 * <p>Threads: the one that starts the server.
 */
public interface OldProgram {
    /** Returns the name that {@link io.raftkv.raft.server.ServerFolder} expects. */
    String name();

    long serverId();

    /** Returns null if the server has not started in a cluster yet. */
    @Nullable
    String clusterId();

    /** Returns the program's own files in their new form, by name and without their checksums. They replace the old files. */
    default Map<String, Bytes> files() {
        return Map.of();
    }

    /** Begins the conversion of a group. */
    default Group group() throws IOException {
        return new Group() {};
    }

    /** Reads the program's own files, and changes nothing. */
    @FunctionalInterface
    interface Reader {
        OldProgram read(Disk disk) throws IOException;
    }

    /**
     * Receives the snapshot of a replica, if there is one, and then all later commands in their order. Replicas have taken their snapshots
     * at different entries, and must reach the same state nevertheless. By default, the bytes stay as they are.
     */
    interface Group {
        default void state(InputStream old, OutputStream converted) throws IOException {
            old.transferTo(converted);
        }

        /** Returns the commands that take the place of one. */
        default List<Bytes> command(long index, long logTimeMs, Bytes old) {
            return List.of(old);
        }
    }
}

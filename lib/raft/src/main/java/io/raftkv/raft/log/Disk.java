package io.raftkv.raft.log;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * The directory with the files of a server. Paths are relative and separated by {@code /}.
 *
 * <p>Written bytes are durable only after {@link DiskFile#force()}. Created, renamed and deleted names are durable only
 * after {@link #forceDirectory}.
 *
 * <p>Threads: any.
 */
public interface Disk {
    /**
     * Returns the names (not paths) of the files and directories in {@code directory}, sorted. Empty if the directory
     * does not exist.
     */
    List<String> list(String directory) throws IOException;

    boolean exists(String path) throws IOException;

    /** Creates the directory and its parents, if they do not exist. Durable on return. */
    void createDirectory(String directory) throws IOException;

    /**
     * Creates the directory, if it does not exist; its parent must exist. The name is durable only after
     * {@link #forceDirectory} of the parent, so that many new directories share one sync.
     */
    void createDirectoryUnsynced(String directory) throws IOException;

    /** Creates a file for reading and writing. Fails if it exists. */
    DiskFile create(String path) throws IOException;

    /** Opens an existing file for reading and writing. */
    DiskFile open(String path) throws IOException;

    /** Renames a file atomically, and replaces an existing one. */
    void rename(String from, String to) throws IOException;

    /** Deletes the file if it exists. */
    void delete(String path) throws IOException;

    /** Makes the names in {@code directory} durable: creations, renames and deletions. */
    void forceDirectory(String directory) throws IOException;

    /** Returns the free space of the disk in bytes. */
    long usableBytes() throws IOException;

    /**
     * Locks a file, and creates it if it does not exist. The lock is held until the result is closed. An implementation
     * whose files no other process can reach needs no lock.
     *
     * @throws LogException if another process holds the lock; the message names the directory and, if known, the
     *     process
     */
    default Closeable lock(String path) throws IOException {
        return () -> {};
    }

    /** An open file. */
    interface DiskFile extends Closeable {
        /**
         * Reads until {@code target} is full or the file ends. Returns the number of bytes read, 0 at the end of the
         * file.
         */
        int read(ByteBuffer target, long position) throws IOException;

        /** Writes all bytes of {@code source} at {@code position}. */
        void write(ByteBuffer source, long position) throws IOException;

        /** Makes all written bytes durable (fdatasync). */
        void force() throws IOException;

        long size() throws IOException;

        @Override
        void close() throws IOException;
    }
}

package io.raftkv.raft.log;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * Locks a folder by a file that holds the id of the process.
 *
 * <p>POSIX drops the lock of a file when the process closes any handle of that file, as a copy of the folder does. So the folder
 * also counts as locked while the recorded process has the file open. Only Linux shows that, and only inside one container.
 *
 * <p>Threads: any.
 */
final class FolderLock implements Closeable {
    private static final String SELF = Long.toString(ProcessHandle.current().pid());
    private static final int MAX_PID_BYTES = 20;

    /** The locks of this process, by file. A refused attempt must not open and close one of these files. Guarded by the class. */
    private static final Map<Object, FolderLock> HELD = new HashMap<>();

    private final Object key;
    private final UninterruptibleFile file;

    private FolderLock(Object key, UninterruptibleFile file) {
        this.key = key;
        this.file = file;
    }

    /**
     * Locks {@code path}, and creates the file if it does not exist.
     *
     * @throws LogException if the folder is in use
     */
    static synchronized FolderLock acquire(Path path) throws IOException {
        if (Files.exists(path) && HELD.containsKey(keyOf(path))) {
            throw inUse(path, SELF);
        }
        UninterruptibleFile file = new UninterruptibleFile(
                path, Set.of(StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE));
        try {
            boolean isLocked = file.tryLock();
            String recorded = recordedProcess(file);
            if (!isLocked || (hasOpen(recorded, path) && !isSelf(recorded))) {
                throw inUse(path, recorded);
            }
            file.truncate(0);
            file.write(StandardCharsets.US_ASCII.encode(SELF), 0);
            FolderLock lock = new FolderLock(keyOf(path), file);
            HELD.put(lock.key, lock);
            return lock;
        } catch (Throwable e) {
            file.close();
            throw e;
        }
    }

    private static Object keyOf(Path path) throws IOException {
        return Objects.requireNonNullElse(
                Files.readAttributes(path, BasicFileAttributes.class).fileKey(), path.toRealPath());
    }

    /** Returns a process id, or an empty text. */
    private static String recordedProcess(UninterruptibleFile file) throws IOException {
        byte[] text = new byte[MAX_PID_BYTES];
        String pid = new String(text, 0, file.read(ByteBuffer.wrap(text), 0), StandardCharsets.US_ASCII).trim();
        return pid.matches("[0-9]+") ? pid : "";
    }

    /** A thread can get the id of a process that has ended. Linux then shows the files of this process under that id. */
    private static boolean isSelf(String pid) {
        return Files.exists(Path.of("/proc/self/task", pid));
    }

    /**
     * Returns whether a process is known to have this very file open. That it lives would prove nothing: ids are reused, and the
     * file may be a copy.
     */
    private static boolean hasOpen(String pid, Path path) {
        if (pid.isEmpty()) {
            return false;
        }
        try (DirectoryStream<Path> handles = Files.newDirectoryStream(Path.of("/proc", pid, "fd"))) {
            for (Path handle : handles) {
                if (refersTo(handle, path)) {
                    return true;
                }
            }
            return false;
        } catch (IOException | DirectoryIteratorException e) {
            // The process has ended or belongs to another user, or this is not Linux.
            return false;
        }
    }

    private static boolean refersTo(Path handle, Path path) {
        try {
            // The name first, because other files can lie on a file system that hangs.
            return Files.readSymbolicLink(handle).endsWith(path.getFileName()) && Files.isSameFile(handle, path);
        } catch (IOException closedMeanwhile) {
            return false;
        }
    }

    private static LogException inUse(Path path, String pid) {
        return new LogException(
                String.valueOf(path.getParent()),
                -1,
                "the data folder is in use by " + (pid.isEmpty() ? "another process" : "process " + pid),
                "stop that process, or use another data folder");
    }

    @Override
    public void close() throws IOException {
        synchronized (FolderLock.class) {
            HELD.remove(key, this);
            file.close();
        }
    }
}

package io.raftkv.transfer.backup;

import io.raftkv.transfer.file.Folders;
import io.raftkv.transfer.file.WholeFile;
import io.raftkv.transfer.text.FailureText;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * A new folder for temporary files. It is deleted with them, also at a signal. The next process deletes the folder of a killed one, because
 * a repetition needs that room.
 */
public final class ScratchFolder implements Closeable {
    private static final String PREFIX = "raftkv-restore-";
    /** A file with this name is locked as long as its process lives. */
    private static final String LOCK = "lock";

    private final Path path;
    private final FileChannel lock;
    private final Thread hook = new Thread(this::deleteAtExit, "raftkv-scratch");

    public ScratchFolder(Path parent) throws IOException {
        path = Files.createTempDirectory(Files.createDirectories(parent), PREFIX);
        Runtime.getRuntime().addShutdownHook(hook);
        deleteAbandoned(parent);
        Path draft = WholeFile.temporary(path.resolve(LOCK));
        lock = FileChannel.open(draft, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
        lock.lock();
        Files.move(draft, path.resolve(LOCK));
    }

    private void deleteAbandoned(Path parent) throws IOException {
        try (DirectoryStream<Path> folders = Files.newDirectoryStream(parent, PREFIX + "*")) {
            for (Path folder : folders) {
                try (FileChannel other = FileChannel.open(folder.resolve(LOCK), StandardOpenOption.WRITE)) {
                    if (Files.getOwner(folder, LinkOption.NOFOLLOW_LINKS).equals(Files.getOwner(path))
                            && other.tryLock() != null) {
                        Folders.delete(folder);
                    }
                } catch (FileSystemException | OverlappingFileLockException notAbandoned) {
                    // The folder is new, was just deleted, or belongs to another user or to this process.
                }
            }
        }
    }

    /** Creates a folder within this one. */
    public Path child(String name) throws IOException {
        return Files.createDirectory(path.resolve(name));
    }

    private void deleteAtExit() {
        try {
            Folders.delete(path);
        } catch (IOException | UncheckedIOException e) {
            System.err.println("could not delete " + path + ": " + FailureText.of(e));
        }
    }

    @Override
    public void close() throws IOException {
        try (lock) {
            Folders.delete(path);
        }
        Runtime.getRuntime().removeShutdownHook(hook);
    }
}

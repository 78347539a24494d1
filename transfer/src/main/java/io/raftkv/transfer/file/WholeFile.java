package io.raftkv.transfer.file;

import io.raftkv.net.OwnerOnly;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.stream.Stream;

/**
 * Writes files under a temporary name. So a file with its final name is complete, also after a power failure.
 *
 * <p>Threads: any; no state.
 */
public final class WholeFile {
    private WholeFile() {}

    /** Returns the name under which to write a file. */
    public static Path temporary(Path file) {
        return file.resolveSibling(file.getFileName() + ".tmp");
    }

    /** Syncs the temporary file and gives it its final name. Replaces an older file. */
    public static void finish(Path file) throws IOException {
        finish(temporary(file), file);
    }

    /** Like {@link #finish(Path)}, for a file whose name was not known before. */
    public static void finish(Path temporary, Path file) throws IOException {
        try (FileChannel content = FileChannel.open(temporary, StandardOpenOption.WRITE)) {
            FileOutput.naming(file, () -> content.force(true));
        }
        Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
        syncFolderOf(file);
    }

    /** Creates a folder that only this user can read, with its parents, and syncs their names. */
    public static void createFolder(Path folder) throws IOException {
        List<Path> missing = Stream.iterate(
                        folder.toAbsolutePath(), path -> path != null && !Files.exists(path), Path::getParent)
                .toList();
        OwnerOnly.createFolder(folder);
        for (Path created : missing) {
            syncFolderOf(created);
        }
    }

    /** Deletes a folder, unless it has other files. */
    public static void deleteIfEmpty(Path folder) throws IOException {
        try {
            Files.deleteIfExists(folder);
        } catch (DirectoryNotEmptyException e) {
            // They belong to somebody else.
        }
    }

    /** Makes the name of a file durable. */
    public static void syncFolderOf(Path file) throws IOException {
        try (FileChannel folder =
                FileChannel.open(file.toAbsolutePath().resolve("..").normalize())) {
            folder.force(true);
        }
    }

    /** Writes a text file. */
    public static void write(Path file, String content) throws IOException {
        Path temporary = temporary(file);
        Files.deleteIfExists(temporary);
        OwnerOnly.createFile(temporary);
        FileOutput.naming(file, () -> Files.writeString(temporary, content));
        finish(file);
    }
}

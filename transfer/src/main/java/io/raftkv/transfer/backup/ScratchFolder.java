package io.raftkv.transfer.backup;

import io.raftkv.transfer.file.Folders;
import io.raftkv.transfer.text.FailureText;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** A new folder for temporary files. It is deleted with them, also at a signal. */
public final class ScratchFolder implements Closeable {
    private final Path path;
    private final Thread hook = new Thread(this::deleteAtExit, "raftkv-scratch");

    public ScratchFolder(Path parent) throws IOException {
        path = Files.createTempDirectory(Files.createDirectories(parent), "raftkv-restore-");
        Runtime.getRuntime().addShutdownHook(hook);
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
        Folders.delete(path);
        Runtime.getRuntime().removeShutdownHook(hook);
    }
}

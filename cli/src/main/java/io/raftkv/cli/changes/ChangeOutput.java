package io.raftkv.cli.changes;

import io.raftkv.transfer.file.FileOutput;
import io.raftkv.transfer.file.WholeFile;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Writes the lines of changes, and then their cursor. Lines for a file are first stored with the cursor, so the next run can complete them after
 * a crash. No byte of that file is ever removed.
 *
 * <p>Threads: one at a time.
 */
final class ChangeOutput implements AutoCloseable {

    private final PrintStream standard;
    private final @Nullable Path cursorFile;

    /** Null for standard output. */
    private final @Nullable FileChannel file;

    private final @Nullable Path path;

    private ChangeOutput(PrintStream standard, @Nullable Path cursorFile, @Nullable Path path) throws IOException {
        this.standard = standard;
        this.cursorFile = cursorFile;
        this.path = path;
        this.file = path == null ? null : FileChannel.open(path, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    }

    /**
     * @param path of the file to which the lines are added; null for standard output
     * @param stored the content of the cursor file, or null
     */
    static ChangeOutput open(
            PrintStream standard, @Nullable Path path, @Nullable Path cursorFile, @Nullable CursorFile stored)
            throws IOException {
        if (path != null && Files.exists(path) && !Files.isRegularFile(path)) {
            throw new IllegalArgumentException(path + " is no regular file; leave out --append, and use a pipe");
        } else if (path != null && cursorFile != null && absolute(path).equals(absolute(cursorFile))) {
            throw new IllegalArgumentException("--append and --cursor-file need two different files");
        }
        // Before the lock, which ends when this process closes any channel of the file.
        byte[] missing = stored == null ? new byte[0] : missingIn(path, stored);
        ChangeOutput out = new ChangeOutput(standard, cursorFile, path);
        try {
            out.begin(stored, missing);
            return out;
        } catch (IOException | RuntimeException e) {
            out.close();
            throw e;
        }
    }

    private static Path absolute(Path path) {
        return path.toAbsolutePath().normalize();
    }

    /** Returns all stored lines if the file does not have their beginning. */
    private static byte[] missingIn(@Nullable Path path, CursorFile stored) throws IOException {
        byte[] lines = stored.lines().getBytes(StandardCharsets.UTF_8);
        if (path == null || !Files.exists(path) || Files.size(path) < stored.offset()) {
            return lines;
        }
        try (InputStream in = Files.newInputStream(path)) {
            in.skipNBytes(stored.offset());
            byte[] found = in.readNBytes(lines.length);
            boolean isBeginning = Arrays.equals(found, 0, found.length, lines, 0, found.length);
            return isBeginning ? Arrays.copyOfRange(lines, found.length, lines.length) : lines;
        }
    }

    private void begin(@Nullable CursorFile stored, byte[] missing) throws IOException {
        if (file != null && path != null) {
            if (file.tryLock() == null) {
                throw new IOException("another process writes to " + path);
            }
            WholeFile.syncFolderOf(path);
        }
        if (stored != null && !stored.lines().isEmpty() && emit(missing)) {
            store(new CursorFile(stored.cursor()));
        }
    }

    /** Returns false if the reader of the lines has ended. */
    boolean write(String lines, String cursor) throws IOException {
        if (file != null && !lines.isEmpty()) {
            store(new CursorFile(cursor, file.size(), lines));
        }
        boolean isWritten = lines.isEmpty() || emit(lines.getBytes(StandardCharsets.UTF_8));
        if (isWritten) {
            store(new CursorFile(cursor));
        }
        return isWritten;
    }

    private boolean emit(byte[] lines) throws IOException {
        if (file == null || path == null) {
            standard.write(lines);
            return !standard.checkError();
        }
        FileOutput.of(path, file).write(lines);
        FileOutput.naming(path, () -> file.force(false));
        return true;
    }

    private void store(CursorFile content) throws IOException {
        if (cursorFile != null) {
            content.write(cursorFile);
        }
    }

    @Override
    public void close() throws IOException {
        if (file != null) {
            file.close();
        }
    }
}

package io.raftkv.cli.changes;

import io.raftkv.cli.transfer.WholeFile;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * Where the lines of changes go.
 *
 * <p>Threads: one at a time.
 */
interface ChangeOutput extends AutoCloseable {

    /** Writes whole lines. Returns false if their reader has ended. */
    boolean write(String lines) throws IOException;

    /** Returns what to store with the cursor, see {@link CursorFile#outputBytes}. */
    default long length() throws IOException {
        return CursorFile.NO_OUTPUT;
    }

    @Override
    default void close() throws IOException {}

    static ChangeOutput of(PrintStream out) {
        return lines -> {
            out.print(lines);
            return !out.checkError();
        };
    }

    /**
     * Opens a file to add lines. What an earlier run has written after its last cursor is removed, because it will be written again.
     *
     * @param knownBytes the length at that cursor, or {@link CursorFile#NO_OUTPUT}
     */
    static ChangeOutput appendingTo(Path path, long knownBytes) throws IOException {
        FileChannel file = FileChannel.open(path, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        try {
            if (file.tryLock() == null) {
                throw new IOException("another process writes to " + path);
            } else if (file.size() > 0 && file.size() < knownBytes) {
                throw new IOException(path + " has " + file.size() + " bytes, and had " + knownBytes
                        + " at the stored cursor; name the right file, or a new one");
            } else if (knownBytes != CursorFile.NO_OUTPUT) {
                file.truncate(knownBytes);
            }
            file.position(file.size());
            WholeFile.syncFolderOf(path);
        } catch (IOException | RuntimeException e) {
            file.close();
            throw e;
        }
        return new ChangeOutput() {
            @Override
            public boolean write(String lines) throws IOException {
                for (ByteBuffer rest = StandardCharsets.UTF_8.encode(lines); rest.hasRemaining(); ) {
                    file.write(rest);
                }
                file.force(false);
                return true;
            }

            @Override
            public long length() throws IOException {
                return file.position();
            }

            @Override
            public void close() throws IOException {
                file.close();
            }
        };
    }
}

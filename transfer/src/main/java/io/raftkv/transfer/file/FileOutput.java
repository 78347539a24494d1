package io.raftkv.transfer.file;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;

/**
 * Writes a file, and names it in each failure. For a full disk, Java has only the words of the system.
 *
 * <p>Threads: one.
 */
public final class FileOutput extends OutputStream {
    private final Path name;
    private final OutputStream out;

    /** Writes or syncs a file. */
    public interface Step {
        void run() throws IOException;
    }

    private FileOutput(Path name, OutputStream out) {
        this.name = name;
        this.out = out;
    }

    /** Takes the options of {@link Files#newOutputStream}. */
    public static OutputStream open(Path file, OpenOption... options) throws IOException {
        return new FileOutput(file, Files.newOutputStream(file, options));
    }

    public static OutputStream of(Path name, FileChannel channel) {
        return new FileOutput(name, Channels.newOutputStream(channel));
    }

    /** Runs a step. The subclasses of {@link IOException} stay as they are: they name their file, or stand for an interrupt. */
    public static void naming(Path name, Step step) throws IOException {
        try {
            step.run();
        } catch (IOException e) {
            throw e.getClass() == IOException.class
                    ? new IOException(name + " could not be written: " + e.getMessage(), e)
                    : e;
        }
    }

    @Override
    public void write(int value) throws IOException {
        naming(name, () -> out.write(value));
    }

    @Override
    public void write(byte[] bytes, int from, int length) throws IOException {
        naming(name, () -> out.write(bytes, from, length));
    }

    @Override
    public void close() throws IOException {
        naming(name, out::close);
    }
}

package io.raftkv.cli.node;

import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Path;

/**
 * Appends to a file, which it opens anew for each write, as Redis does. So the rotation of logs needs no signal.
 *
 * <p>Threads: any.
 */
final class LogFile extends OutputStream {
    private final Path file;

    /** Receives what the file does not take, as on a full disk. */
    private final PrintStream fallback;

    /** @throws IOException if the file cannot be written */
    LogFile(Path file, PrintStream fallback) throws IOException {
        this.file = file;
        this.fallback = fallback;
        open().close();
    }

    /** Not a channel, which would fail in an interrupted thread. */
    private OutputStream open() throws IOException {
        return new FileOutputStream(file.toFile(), true);
    }

    @Override
    public void write(int b) {
        write(new byte[] {(byte) b}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) {
        try (OutputStream out = open()) {
            out.write(bytes, offset, length);
        } catch (IOException e) {
            fallback.write(bytes, offset, length);
        }
    }
}

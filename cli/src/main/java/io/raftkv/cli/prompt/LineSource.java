package io.raftkv.cli.prompt;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads the lines of a shell, from a terminal or a pipe.
 *
 * <p>Threads: one.
 */
interface LineSource extends AutoCloseable {
    /** Above the largest command that a server accepts, including escapes. */
    int MAX_LINE_BYTES = 64 * 1024 * 1024;

    /** Returns the next line without its line end, or null at the end of the input. */
    byte @Nullable [] next() throws IOException;

    /** Runs a command and returns its exit code. On a terminal, CTRL+C interrupts the calling thread during the command. */
    default int run(IntSupplier command) {
        return command.getAsInt();
    }

    @Override
    default void close() throws IOException {}

    /** Returns the lines of a file or a pipe. They are bytes, because scripts may contain binary values. */
    static LineSource of(InputStream in) {
        BufferedInputStream buffered = new BufferedInputStream(in);
        AtomicBoolean isFirst = new AtomicBoolean(true);
        return () -> {
            int b = buffered.read();
            if (b < 0) {
                return null;
            }
            ByteArrayOutputStream line = new ByteArrayOutputStream();
            for (; b >= 0 && b != '\n'; b = buffered.read()) {
                line.write(b);
                if (line.size() > MAX_LINE_BYTES) {
                    throw new IOException("a line is longer than " + MAX_LINE_BYTES + " bytes");
                }
            }
            return isFirst.getAndSet(false) ? withoutByteOrderMark(line.toByteArray()) : line.toByteArray();
        };
    }

    private static byte[] withoutByteOrderMark(byte[] line) throws IOException {
        String start = HexFormat.of().formatHex(line, 0, Math.min(3, line.length));
        if (start.startsWith("fffe") || start.startsWith("feff")) {
            throw new IOException("the input begins with the byte order mark of UTF-16; save it as UTF-8");
        }
        return start.equals("efbbbf") ? Arrays.copyOfRange(line, 3, line.length) : line;
    }
}

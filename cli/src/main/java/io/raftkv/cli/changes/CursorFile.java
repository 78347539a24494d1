package io.raftkv.cli.changes;

import io.raftkv.cli.transfer.WholeFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The content of a cursor file: the cursor, and in a second line the length and the name of the output file at that cursor.
 *
 * @param outputBytes {@link #NO_OUTPUT} if the lines go to standard output
 * @param output empty then
 */
record CursorFile(String cursor, long outputBytes, String output) {

    static final long NO_OUTPUT = -1;

    /** Room for a position in each of 16,384 shards. */
    private static final int MAX_BYTES = 1 << 20;

    private static final Pattern TEXT =
            Pattern.compile("\\uFEFF?\\s*([\\w$-]+)\\s*(?:\\n(\\d{1,18}) (.+?)\\s*)?", Pattern.DOTALL);

    /** Returns null if the file does not exist. */
    static @Nullable CursorFile read(Path file) throws IOException {
        if (!Files.exists(file)) {
            return null;
        }
        boolean isShort = Files.isRegularFile(file) && Files.size(file) <= MAX_BYTES;
        Matcher fields = TEXT.matcher(isShort ? new String(Files.readAllBytes(file), StandardCharsets.UTF_8) : "");
        if (!fields.matches()) {
            throw new IOException(file + " has no cursor; delete it to begin again, or name another file");
        }
        return fields.group(2) == null
                ? new CursorFile(fields.group(1), NO_OUTPUT, "")
                : new CursorFile(fields.group(1), Long.parseLong(fields.group(2)), fields.group(3));
    }

    void write(Path file) throws IOException {
        WholeFile.write(file, cursor + "\n" + (outputBytes == NO_OUTPUT ? "" : outputBytes + " " + output + "\n"));
    }
}

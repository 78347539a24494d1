package io.raftkv.cli.changes;

import io.raftkv.transfer.file.WholeFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The content of a cursor file: one line with the cursor. While a page is being added to an output file, a line with {@code offset} and the
 * lines of that page follow.
 *
 * @param offset where these lines begin in the output
 * @param lines the changes before the cursor that the output may lack
 */
record CursorFile(String cursor, long offset, String lines) {

    /** Far above a page, whose characters JSON may write as escapes. */
    private static final int MAX_BYTES = 64 << 20;

    private static final Pattern HEAD = Pattern.compile("\\uFEFF?\\s*([\\w$-]+)(?:\\n(\\d{1,18})\\n(?=\\{)|\\s*\\z)");

    CursorFile(String cursor) {
        this(cursor, 0, "");
    }

    /** Returns null if the file does not exist. */
    static @Nullable CursorFile read(Path file) throws IOException {
        if (!Files.exists(file)) {
            return null;
        }
        boolean isShort = Files.isRegularFile(file) && Files.size(file) <= MAX_BYTES;
        String text = isShort ? new String(Files.readAllBytes(file), StandardCharsets.UTF_8) : "";
        Matcher head = HEAD.matcher(text);
        if (!head.lookingAt()) {
            throw new IOException(file + " has no cursor; delete it to begin again, or name another file");
        }
        return new CursorFile(
                head.group(1), head.group(2) == null ? 0 : Long.parseLong(head.group(2)), text.substring(head.end()));
    }

    void write(Path file) throws IOException {
        WholeFile.write(file, cursor + "\n" + (lines.isEmpty() ? "" : offset + "\n" + lines));
    }
}

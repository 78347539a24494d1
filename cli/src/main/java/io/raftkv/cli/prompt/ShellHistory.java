package io.raftkv.cli.prompt;

import io.raftkv.net.OwnerOnly;
import io.raftkv.protocol.PasswordArguments;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.stream.Stream;
import org.jline.reader.impl.history.DefaultHistory;

/**
 * The lines of earlier sessions, in a file that only its owner can read. Lines with passwords are not kept.
 *
 * <p>Threads: one.
 */
final class ShellHistory extends DefaultHistory {
    /** @param file is created unless it exists */
    ShellHistory(Path file) throws IOException {
        if (!Files.exists(file)) {
            OwnerOnly.createFile(file);
        }
    }

    @Override
    public void add(Instant time, String line) {
        if (!hasPassword(line)) {
            super.add(time, line);
        }
    }

    static boolean hasPassword(String line) {
        byte[][] words = Stream.of(line.replaceAll("[\"']", "").strip().split("\\s+"))
                .map(word -> word.getBytes(StandardCharsets.UTF_8))
                .toArray(byte[][]::new);
        return PasswordArguments.areIn(words);
    }
}

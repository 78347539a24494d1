package io.raftkv.cli.prompt;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.jline.reader.LineReader;
import org.jline.reader.LineReaderBuilder;
import org.jline.terminal.impl.DumbTerminal;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ShellHistoryTest {
    @Test
    void keepsNoPasswords(@TempDir Path folder) throws Exception {
        Path file = folder.resolve("history");
        List<String> lines = List.of(
                "set a 1",
                "auth secret",
                "AUTH ada 'secret'",
                "hello 3 auth ada secret",
                " acl setuser ada on >secret",
                "\"config\" set maxmemory 1 requirepass secret",
                "config get maxmemory");
        InputStream typed =
                new ByteArrayInputStream((String.join("\n", lines) + "\n").getBytes(StandardCharsets.UTF_8));
        try (DumbTerminal terminal = new DumbTerminal(typed, OutputStream.nullOutputStream())) {
            LineReader reader = LineReaderBuilder.builder()
                    .terminal(terminal)
                    .history(new ShellHistory(file))
                    .variable(LineReader.HISTORY_FILE, file)
                    .build();
            for (String line : lines) {
                assertThat(reader.readLine()).isEqualTo(line);
            }
            reader.getHistory().save();
        }
        assertThat(Files.readString(file))
                .contains("set a 1", "config get maxmemory")
                .doesNotContain("secret");
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
                .isEqualTo("rw-------");
    }
}

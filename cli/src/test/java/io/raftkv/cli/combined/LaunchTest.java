package io.raftkv.cli.combined;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftkv.cli.Run;
import io.raftkv.cli.conf.ConfArguments;
import io.raftkv.cli.conf.Directive;
import io.raftkv.cli.console.Console;
import io.raftkv.cli.options.LocalNode;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LaunchTest {
    @TempDir
    Path dir;

    private final Map<String, String> variables = new HashMap<>();
    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final Launch launch = new Launch(new Console(
            InputStream.nullInputStream(),
            new PrintStream(out, true, StandardCharsets.UTF_8),
            System.err,
            false,
            false,
            0,
            variables::get));

    private Map<String, String> printed(String... arguments) throws IOException {
        out.reset();
        launch.printVariables(List.of(arguments));
        return out.toString(StandardCharsets.UTF_8)
                .lines()
                .map(line -> line.split("=", 2))
                .collect(Collectors.toMap(pair -> pair[0], pair -> pair[1]));
    }

    @Test
    void theNodeGetsAllDirectivesWithoutTheirSources() throws IOException {
        byte[] noise = new byte[100_000];
        new Random(1).nextBytes(noise);
        Path file = Files.writeString(
                dir.resolve("a b.conf"),
                "\nrequirepass \"ä \\n$x\"\nuser a >" + HexFormat.of().formatHex(noise));
        String[] line = {file.toString(), "--logfile", ""};
        List<Directive> expected = ConfArguments.read(List.of(line));

        variables.putAll(printed(line));
        Files.delete(file);

        assertThat(variables).containsKey("raftkv_directives_1");
        assertThat(launch.directives(List.of(line))).isEqualTo(expected);
    }

    @Test
    void aConfigurationThatNoEnvironmentHoldsIsRefused() throws IOException {
        byte[] noise = new byte[1_600_000];
        new Random(1).nextBytes(noise);
        Path file = Files.writeString(
                dir.resolve("conf"), "user a >" + Base64.getEncoder().encodeToString(noise));
        assertThatThrownBy(() -> printed(file.toString())).hasMessageContaining("aclfile");
    }

    @Test
    void onlyARedisServerWithoutASupervisorBecomesADaemon() throws IOException {
        String[] line = {"--daemonize", "yes", "--supervised", "auto", "--dir", "a", "--logfile", "log"};
        assertThat(printed(line)).doesNotContainKey("raftkv_daemon_output");
        variables.put("raftkv_as_redis", "yes");
        assertThat(printed(line)).containsEntry("raftkv_daemon_output", "a/log");
        variables.put("NOTIFY_SOCKET", dir.resolve("notify").toString());
        assertThat(printed(line)).doesNotContainKey("raftkv_daemon_output");
    }

    @Test
    void aStartOnAFullDiskNamesTheFolder() throws IOException {
        Path full = Path.of("/dev/full");
        Files.createSymbolicLink(dir.resolve(LocalNode.LOCK), full);
        assertThat(Run.with("", "node", "--data", dir.toString()).err())
                .contains("cannot write to " + dir, "free some space");
    }
}

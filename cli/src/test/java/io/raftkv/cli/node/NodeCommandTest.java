package io.raftkv.cli.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftkv.cli.console.Console;
import io.raftkv.cli.options.ClusterOptions;
import io.raftkv.config.HostPort;
import io.raftkv.config.ServerConfig;
import java.io.ByteArrayInputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

class NodeCommandTest {
    private static final Map<String, String> VARIABLE = Map.of(ClusterOptions.VARIABLE, "10.0.0.1:1,10.0.0.2:1");

    @TempDir
    Path folder;

    private static ServerConfig config(Map<String, String> environment, String... args) {
        ServerCommand command = new ServerCommand(new Console(
                new ByteArrayInputStream(new byte[0]), System.out, System.err, false, false, 0, environment::get));
        new CommandLine(command.spec()).parseArgs(args);
        return command.config();
    }

    @Test
    void optionsOverrideTheFile() throws Exception {
        String file = Files.writeString(folder.resolve("s.yaml"), "ip: :7001\ncoordinator: [a:1]\nmaxKeyBytes: 10\n")
                .toString();
        ServerConfig config = config(VARIABLE, file, "--listen", ":7002", "--max-value-bytes=20", "--insecure");
        assertThat(config)
                .isEqualTo(ServerConfig.builder()
                        .set("ip", ":7002")
                        .set("coordinator", "a:1")
                        .set("maxKeyBytes", 10)
                        .set("maxValueBytes", 20)
                        .set("insecure", true)
                        .build());
        assertThat(config(Map.of(), file, "--coordinators", "b:1, c:1").coordinators())
                .isEqualTo(HostPort.parseList("b:1,c:1"));
    }

    @Test
    void theVariableNamesTheCoordinatorsIfThereIsNoFile() {
        assertThat(config(VARIABLE, "--listen", ":1").coordinators()).hasSize(2);
        assertThat(config(VARIABLE, "--listen", ":1", "--coordinators", ":2").coordinators())
                .hasSize(1);
        assertThat(config(Map.of(ClusterOptions.VARIABLE, "x"), "--listen", ":1", "--coordinators", ":2")
                        .coordinators())
                .hasSize(1);
        assertThatThrownBy(() -> config(Map.of(ClusterOptions.VARIABLE, "x"), "--listen", ":1"))
                .hasMessageStartingWith("$" + ClusterOptions.VARIABLE + ": 'x' is not an address");
    }

    @Test
    void optionsHaveTheNamesAndValuesOfFiles() throws Exception {
        String file = Files.writeString(folder.resolve("s.yaml"), "ip: :7001\nfollower-reads: yes\n")
                .toString();
        assertThat(config(Map.of(), file).followerReads()).isTrue();
        assertThat(config(Map.of(), file, "--follower-reads=no").followerReads())
                .isFalse();
        assertThat(config(Map.of(), "--follower-reads", "--listen", ":1").followerReads())
                .isTrue();
        assertThat(config(Map.of(), "--insecure", file).insecure()).isTrue();
        assertThatThrownBy(() -> config(Map.of(), file, "--follower-reads=maybe"))
                .hasMessageContaining("yes, no, true or false");
        assertThat(config(Map.of(), file, "--maxmemory", "1gb", "--notify-keyspace-events", "Ex", "--maxclients", "5"))
                .isEqualTo(config(
                        Map.of(), file, "--max-memory", "1gb", "--keyspace-events", "Ex", "--max-connections", "5"));
    }

    @Test
    void errorsNameTheOption() {
        assertThatThrownBy(() -> config(Map.of())).hasMessageStartingWith("--listen: is missing; allowed: host:port");
        assertThatThrownBy(() -> config(Map.of(), "--listen", ":1", "--election-min-ms", "100"))
                .hasMessageStartingWith("--election-min-ms: 100 is too short");
    }
}

package io.raftkv.callback;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.raftkv.config.ConfigException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

class ClientConfigTest {
    private final Logger logger = (Logger) LoggerFactory.getLogger(ClientConfig.class);
    private final ListAppender<ILoggingEvent> lines = new ListAppender<>();

    @TempDir
    Path folder;

    @BeforeEach
    void listen() {
        lines.start();
        logger.addAppender(lines);
        logger.setLevel(Level.INFO);
    }

    @AfterEach
    void stopListening() {
        logger.setLevel(null);
        logger.detachAppender(lines);
    }

    @Test
    void takesTheFirstSourceAndLogsItOnce() throws IOException {
        String first = Files.writeString(folder.resolve("a.yaml"), "ip: a:1\n").toString();
        String second = Files.writeString(folder.resolve("b.yaml"), "ip: b:2\nservice: shop\n")
                .toString();
        Map<String, String> both = Map.of("RAFTKV_CONFIG", " " + second + "\n", "RAFTKV_COORDINATORS", "c:3");

        assertThat(fromEnvironment(first, both)).isEqualTo(ClientConfig.of("a:1"));
        for (int client = 0; client < 3; client++) {
            assertThat(fromEnvironment("", both))
                    .isEqualTo(ClientConfig.of("b:2").withService("shop"));
        }
        assertThat(fromEnvironment("", Map.of("RAFTKV_CONFIG", " ", "RAFTKV_COORDINATORS", "c:3")))
                .isEqualTo(ClientConfig.of("c:3"));
        assertThat(fromEnvironment("", Map.of())).isEqualTo(ClientConfig.of(":50000,:50001,:50002"));

        assertThat(lines.list)
                .map(line -> line.getFormattedMessage().replace("the client takes the addresses ", ""))
                .containsExactly(
                        "[a:1] from " + first + ", which the system property raftkv.config names",
                        "[b:2] from " + second + ", which RAFTKV_CONFIG names",
                        "[c:3] from RAFTKV_COORDINATORS",
                        "[127.0.0.1:50000, 127.0.0.1:50001, 127.0.0.1:50002] from the defaults;"
                                + " set RAFTKV_CONFIG or RAFTKV_COORDINATORS for others");
    }

    @Test
    void aMissingFileDoesNotLeadToAnotherCluster() {
        String missing = folder.resolve("missing.yaml").toString();
        assertThatThrownBy(() -> fromEnvironment("", Map.of("RAFTKV_CONFIG", missing, "RAFTKV_COORDINATORS", "c:3")))
                .isInstanceOf(ConfigException.class)
                .hasMessageStartingWith(missing + ": cannot be read");
    }

    @ParameterizedTest
    @CsvSource({"8379, 8379, 1, 0", "50002, 50000, 3, 0", "8379 50001, 50000, 3, 1", "none, 50000, 3, 1"})
    void theDefaultsNameOneCluster(String open, int port, int addresses, int warnings) {
        List<String> said = new ArrayList<>();
        LocalCoordinator local = new LocalCoordinator(address -> open.contains(String.valueOf(address.port())));

        assertThat(local.find(said::add)).hasSize(addresses).first().hasToString("127.0.0.1:" + port);
        assertThat(said).hasSize(warnings).allMatch(line -> line.contains("8379") && line.contains("50000"));
    }

    @Test
    void aProcessStaysWithTheClusterThatItHasFound() {
        AtomicInteger open = new AtomicInteger();
        LocalCoordinator local = new LocalCoordinator(address -> address.port() == open.get());
        local.find(warning -> {});
        for (int port : List.of(8379, 50000)) {
            open.set(port);
            assertThat(ClientConfig.fromEnvironment("", Map.of(), local)).isEqualTo(ClientConfig.of(":8379"));
        }
    }

    private static ClientConfig fromEnvironment(String property, Map<String, String> variables) {
        return ClientConfig.fromEnvironment(
                property, variables, new LocalCoordinator(address -> address.port() == 50000));
    }
}

package io.raftkv.system.pressure;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.system.harness.Build;
import io.raftkv.system.harness.NodeProcess;
import io.raftkv.system.harness.Processes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Thousands of clients each keep a little memory outside the heap of a small node. Together they would need more than it has. */
@Tag("full")
@Tag("soak")
class ManyStuckClientsIT {
    private static final int CLIENTS = 2_500;

    @TempDir
    Path folder;

    private final List<Connection> clients = new ArrayList<>();
    private NodeProcess node;
    private Connection operator;

    @BeforeEach
    void start() throws IOException {
        node = new NodeProcess(folder.resolve(NodeProcess.DEFAULT_FOLDER));
        node.launchWith("-Xmx128m", Build.PRESENT);
        node.awaitStart();
        operator = new Connection(node.plainPort);
        for (int i = 0; i < CLIENTS; i++) {
            clients.add(new Connection(node.plainPort));
        }
    }

    @AfterEach
    void stop() {
        clients.forEach(Connection::close);
        operator.close();
        node.close();
    }

    @Test
    void invalidationsOfLongKeysThatNoClientReads() throws IOException {
        for (Connection client : clients) {
            client.require("HELLO", 3);
            client.require("CLIENT", "TRACKING", "ON", "BCAST");
        }
        Processes.patiently().failFast(node::assertHealthy).until(() -> {
            operator.require("SET", "k".repeat(65_000), "value");
            return Files.readString(node.log).contains("WARN  ServerConnection");
        });
        assertServes();
    }

    @Test
    void unfinishedInlineCommands() throws IOException {
        for (Connection client : clients) {
            client.write("ECHO " + "x".repeat(60_000));
            client.flush();
        }
        Processes.patiently()
                .failFast(node::assertHealthy)
                .until(() -> Files.readString(node.log).contains("bytes of its commands wait"));
        assertServes();
    }

    private void assertServes() throws IOException {
        operator.require("SET", "after", "yes");
        assertThat(operator.require("GET", "after").asText()).isEqualTo("yes");
        assertThat(node.log).content().doesNotContain(" ERROR ");
    }
}

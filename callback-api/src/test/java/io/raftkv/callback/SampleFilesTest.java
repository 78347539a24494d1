package io.raftkv.callback;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.config.CoordinatorConfig;
import io.raftkv.config.HostPort;
import io.raftkv.config.ServerConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks the sample files in {@code config/}, and that the reference page is current. */
class SampleFilesTest {
    private static final Path CONFIG = Path.of("..", "config");
    private static final List<HostPort> NODES = HostPort.parseList(":50000,:50001,:50002");

    @Test
    void coordinatorSamplesDifferOnlyInTheMemberList() {
        CoordinatorConfig xml = CoordinatorConfig.SETTINGS.load(CONFIG.resolve("coordinator.xml"));
        CoordinatorConfig yaml = CoordinatorConfig.SETTINGS.load(CONFIG.resolve("coordinator.yaml"));
        assertThat(xml.members()).isEmpty();
        assertThat(yaml.members()).isEqualTo(NODES);
        assertThat(xml.toBuilder().set("member", NODES).build()).isEqualTo(yaml);
    }

    @Test
    void clientSamplesAreEqual() {
        ClientConfig xml = ClientConfig.load(CONFIG.resolve("clients.xml"));
        assertThat(xml).isEqualTo(ClientConfig.load(CONFIG.resolve("client.yaml")));
        assertThat(xml.coordinators()).isEqualTo(NODES);
    }

    @Test
    void serverSamplesAreEqual() {
        ServerConfig xml = ServerConfig.SETTINGS.load(CONFIG.resolve("server.xml"));
        assertThat(xml).isEqualTo(ServerConfig.SETTINGS.load(CONFIG.resolve("server.yaml")));
        assertThat(xml.coordinators()).isEqualTo(NODES);
    }

    @Test
    void everySampleIsTested() throws IOException {
        try (Stream<Path> files = Files.list(CONFIG)) {
            assertThat(files.map(file -> file.getFileName().toString()))
                    .containsExactlyInAnyOrder(
                            "REFERENCE.md",
                            "client.yaml",
                            "clients.xml",
                            "coordinator.xml",
                            "coordinator.yaml",
                            "server.xml",
                            "server.yaml");
        }
    }

    /** With {@code -Draftkv.rewrite=true} this test writes the page. Review the difference like code. */
    @Test
    void theReferenceIsCurrent() throws IOException {
        Path file = CONFIG.resolve("REFERENCE.md");
        String text = String.join(
                "\n",
                "# Settings",
                "",
                "Files that end with `.yaml` or `.yml` are YAML, all others XML. The names are the same in both. A repeated"
                        + " setting is a",
                "repeated element in XML and a list in YAML. In YAML the settings stand at the top level. Unknown settings"
                        + " are errors.",
                "Relative folders start at the working directory of the process.",
                "A password that is named without a value is an error, and spaces around it are dropped. In YAML, put it in single quotes; `''` means none.",
                "",
                "Each setting of the coordinator and of the server is also an option of `raftkv coordinator` and `raftkv"
                        + " server`: see `--help`.",
                "A running server returns its settings: `CONFIG GET *`.",
                "",
                "This page is generated from the code by `SampleFilesTest`.",
                "",
                CoordinatorConfig.SETTINGS.reference(),
                ServerConfig.SETTINGS.reference(),
                ClientConfig.SETTINGS.reference());
        if (Boolean.getBoolean("raftkv.rewrite")) {
            Files.writeString(file, text);
        }
        assertThat(file).hasContent(text);
    }
}

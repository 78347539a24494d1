package io.raftkv.callback;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.config.CoordinatorConfig;
import io.raftkv.config.HostPort;
import io.raftkv.config.ServerConfig;
import io.raftkv.testkit.GeneratedPage;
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

    private static final String HEAD = """
            # Settings

            Files that end with `.yaml` or `.yml` are YAML, all others XML. The names are the same in both. A repeated setting is a
            repeated element in XML and a list in YAML. In YAML the settings stand at the top level. Unknown settings are errors,
            and so are two names of one setting with different values.

            Each setting of the coordinator and of the server, except a password, is also an option of `raftkv coordinator` and
            `raftkv server`: see `--help`. An option wins over the file. A running server returns its settings: `CONFIG GET *`.

            This page is generated from the code by `SampleFilesTest`.

            ## Values

            | value | form |
            |---|---|
            | size | A whole number, or with a unit as in Redis: `k`, `m`, `g` are powers of 1000, and `kb`, `mb`, `gb` powers of 1024 |
            | time | A whole number, or with a unit: `us`, `ms`, `s`, `m`, `h`, `d`, as in `1.5s` |
            | flag | `true` or `yes`, `false` or `no` |
            | address | `host:port`, `:port` for 127.0.0.1, or `[IPv6 address]:port` |
            | name | 1 to 64 letters, digits, `.`, `-`, `_`, the first a letter or digit |
            | folder, file | A relative path starts at the working directory of the process |
            | password | Spaces around it are dropped, and a missing value is an error. In YAML, put it in single quotes; `''` means none |

            A size or time without a unit has the unit that its row names. So `timeout: 300` and `timeout: 5m` are the same.

            ## Scopes

            | scope | `CONFIG SET` changes |
            |---|---|
            | start | Nothing: restart the process. This holds for all settings of the coordinator. But `CONFIG SET requirepass` changes the default user of the cluster |
            | server | One server, until its restart |
            | servers | The same. From the plain port: all running servers, until their restarts |
            | cluster | All servers, also after restarts. The value **wins over files and options**, until a [node](../docs/start/node.md#change-settings-and-users) starts with an edited line |

            Without a stored value, each `raftkv server` uses its own one. `raftkv ctl status` names the differences.
            """;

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

    @Test
    void theReferenceIsCurrent() throws IOException {
        String text = String.join(
                "\n",
                HEAD,
                CoordinatorConfig.SETTINGS.reference(),
                ServerConfig.SETTINGS.reference(),
                ClientConfig.SETTINGS.reference());
        GeneratedPage.check("config/REFERENCE.md", text);
    }
}

package io.raftkv.kvserver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftkv.config.ConfigException;
import io.raftkv.config.CoordinatorConfig;
import io.raftkv.config.HostPort;
import io.raftkv.config.ServerConfig;
import io.raftkv.coordinator.Coordinator;
import io.raftkv.testkit.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A typing error in a unit file can start a process on the data folder of another one. */
@Timeout(180)
class DataFolderTest {
    @TempDir
    private Path folder;

    private static ServerConfig server(Path data) {
        return ServerConfig.builder()
                .set("ip", new HostPort("127.0.0.1", FreePorts.next()))
                .set("data", data)
                .set("coordinator", List.of(new HostPort("127.0.0.1", 1)))
                .build();
    }

    private static CoordinatorConfig coordinator(Path data) {
        int port = FreePorts.next();
        return CoordinatorConfig.builder()
                .set("ip", new HostPort("127.0.0.1", port))
                .set("clusterSize", 1)
                .set("clusterName", "folders-" + port)
                .set("data", data)
                .build();
    }

    private List<String> files() throws IOException {
        try (Stream<Path> files = Files.walk(folder)) {
            return files.map(Path::toString).sorted().toList();
        }
    }

    @Test
    void aCoordinatorRefusesTheFolderOfAKvServerAndWritesNothingIntoIt() throws Exception {
        KvServer.start(server(folder)).close();
        List<String> before = files();
        assertThatThrownBy(() -> Coordinator.start(coordinator(folder)))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("belongs to program \"KV server\", not to \"coordinator\"");
        assertThat(files()).isEqualTo(before);
    }

    @Test
    void aKvServerRefusesTheFolderOfACoordinatorAndWritesNothingIntoIt() throws Exception {
        Coordinator.start(coordinator(folder)).close();
        List<String> before = files();
        assertThatThrownBy(() -> KvServer.start(server(folder)))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("belongs to program \"coordinator\", not to \"KV server\"");
        assertThat(files()).isEqualTo(before);
    }

    /** Otherwise the folder would stay locked. */
    @Test
    void wrongSettingsAreReportedBeforeTheFolderIsOpened() {
        ServerConfig valid = server(folder.resolve("new"));
        ServerConfig wrong = valid.toBuilder().set("ip", "0.0.0.0:7001").build();
        assertThatThrownBy(() -> KvServer.start(wrong))
                .isInstanceOf(ConfigException.class)
                .hasMessageContaining("other hosts can reach 0.0.0.0:7001");
        assertThat(valid.data()).doesNotExist();
    }

    /** Otherwise both servers would have the same id. */
    @Test
    void twoServersCannotStartOnOneNewFolder() throws Exception {
        try (KvServer first = KvServer.start(server(folder))) {
            assertThat(first.failure()).isNotDone();
            assertThatThrownBy(() -> KvServer.start(server(folder)))
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("the data folder is in use by process");
        }
        KvServer.start(server(folder)).close();
    }
}

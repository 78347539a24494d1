package io.raftkv.examples.kv;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.callback.ClientConfig;
import io.raftkv.callback.CoordinatorClient;
import io.raftkv.config.CoordinatorConfig;
import io.raftkv.config.HostPort;
import io.raftkv.config.ServerConfig;
import io.raftkv.coordinator.Coordinator;
import io.raftkv.kvclient.KvClient;
import io.raftkv.kvserver.KvServer;
import io.raftkv.testkit.FreePorts;
import io.raftkv.testkit.Project;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(180)
class KeyValueTest {
    @TempDir
    Path folder;

    /** The second run uses only the address of a KV server, while all coordinators are stopped. */
    @Test
    void runsWithTheAddressOfAnyNode() throws Exception {
        HostPort address = new HostPort("127.0.0.1", FreePorts.next());
        Coordinator coordinator = Coordinator.start(CoordinatorConfig.builder()
                .set("ip", new HostPort("127.0.0.1", 0))
                .set("clusterSize", 1)
                .set("clusterName", "test-" + UUID.randomUUID())
                .set("jgroupsPort", 0)
                .set("shards", 2)
                .set("data", folder.resolve("coordinator"))
                .build());
        try (KvServer server = KvServer.start(ServerConfig.builder()
                .set("ip", address)
                .set("coordinator", List.of(coordinator.address()))
                .set("data", folder.resolve("server"))
                .build())) {
            try (CoordinatorClient client = CoordinatorClient.open(ClientConfig.of(List.of(coordinator.address())))) {
                client.join(new TreeMap<>(Map.of(1, List.of(address.toString()))));
            }
            assertThat(run(coordinator.address())).isEqualTo(printed(1));
            followTheManual(coordinator.address().toString());
            coordinator.close();
            assertThat(run(address)).isEqualTo(printed(2));
            assertThat(server.failure()).isNotDone();
        } finally {
            coordinator.close();
        }
    }

    private static void followTheManual(String addresses) {
        ClientRecipes.hello(addresses);
        try (KvClient client = ClientRecipes.connectWithSettings(addresses)) {
            assertThat(client.get("hello")).isEqualTo("world");
            assertThat(ClientRecipes.useAnyCommand(client)).isEqualTo("Ada");
            assertThat(ClientRecipes.countWithoutBlocking(client)).isEqualTo(1);
            assertThat(ClientRecipes.pay(client)).isEqualTo("paid");
            client.put("balance", "no number");
            assertThat(ClientRecipes.pay(client)).isEqualTo("not paid: ERR");
        }
    }

    @Test
    void theManualAndTheReadmeShowCodeThatIsCompiled() throws IOException {
        String compiled = Files.readString(Path.of("src/main/java/io/raftkv/examples/kv/ClientRecipes.java"));
        assertThat(javaBlocks("docs/java-client.md")).hasSize(6).allSatisfy(code -> assertThat(compiled)
                .containsIgnoringWhitespaces(code));
        assertThat(javaBlocks("README.md"))
                .filteredOn(code -> code.contains("KvClient"))
                .hasSize(1)
                .allSatisfy(code -> assertThat(compiled).containsIgnoringWhitespaces(code));
    }

    private static List<String> javaBlocks(String page) throws IOException {
        return Pattern.compile("(?s)```java(.*?)```")
                .matcher(Files.readString(Project.ROOT.resolve(page)))
                .results()
                .map(block -> block.group(1))
                .toList();
    }

    private static String run(HostPort address) {
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        PrintStream stream = new PrintStream(printed, true, StandardCharsets.UTF_8);
        KeyValue.run(new String[] {address.toString()}, stream, stream);
        return printed.toString(StandardCharsets.UTF_8);
    }

    private static String printed(int visits) {
        return """
                greeting: hello world
                missing: null
                visits: %d
                found: greeting
                deleted: true
                """.formatted(visits);
    }
}

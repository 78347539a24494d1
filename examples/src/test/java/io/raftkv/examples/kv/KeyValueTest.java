package io.raftkv.examples.kv;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.kvclient.KvClient;
import io.raftkv.testing.RaftKvExtension;
import io.raftkv.testing.TestingCluster;
import io.raftkv.testkit.Project;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

@Timeout(180)
@ExtendWith(RaftKvExtension.class)
class KeyValueTest {
    /** The second run uses only the address of a KV server, while the coordinator is stopped. */
    @Test
    void runsWithTheAddressOfAnyNode(TestingCluster cluster) {
        String coordinator = cluster.coordinator().addresses();
        assertThat(run(coordinator)).isEqualTo(printed(1));
        System.setProperty("raftkv.config", cluster.coordinator().configFile().toString());
        try {
            ClientRecipes.hello();
        } finally {
            System.clearProperty("raftkv.config");
        }
        followTheManual(coordinator);
        cluster.coordinator().stopLeader();
        assertThat(run(cluster.serverAddresses().get(0).toString())).isEqualTo(printed(2));
    }

    private static void followTheManual(String addresses) {
        try (KvClient client = ClientRecipes.connectWithSettings(addresses)) {
            assertThat(client.get("hello")).isEqualTo("world");
            assertThat(ClientRecipes.useAnyCommand(client)).isEqualTo("Ada");
            assertThat(ClientRecipes.countWithoutBlocking(client)).isEqualTo(1);
            assertThat(ClientRecipes.openAccounts(client)).containsExactly("15", "0");
            assertThat(ClientRecipes.transfer(client)).isTrue();
            assertThat(ClientRecipes.transfer(client)).isFalse();
            assertThat(client.getAll("ada", "bob")).containsExactly("5", "10");
            assertThat(ClientRecipes.pay(client)).isEqualTo("paid");
            client.put("balance", "no number");
            assertThat(ClientRecipes.pay(client)).isEqualTo("not paid: ERR");
        }
    }

    @Test
    void theManualAndTheReadmeShowCodeThatIsCompiled() throws IOException {
        String compiled = Files.readString(Path.of("src/main/java/io/raftkv/examples/kv/ClientRecipes.java"));
        assertThat(javaBlocks("docs/use/java-client.md")).hasSize(8).allSatisfy(code -> assertThat(compiled)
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

    private static String run(String address) {
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        PrintStream stream = new PrintStream(printed, true, StandardCharsets.UTF_8);
        KeyValue.run(new String[] {address}, stream, stream);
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

package io.raftkv.system.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.system.harness.Build;
import io.raftkv.system.harness.NodeProcess;
import io.raftkv.system.harness.Processes;
import io.raftkv.system.harness.Run;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("full")
@Tag("soak")
class CopiedFolderIT {
    @TempDir
    Path folder;

    private final List<NodeProcess> all = new ArrayList<>();

    private NodeProcess node() {
        NodeProcess node = new NodeProcess(folder.resolve("node" + all.size()));
        all.add(node);
        return node;
    }

    @AfterEach
    void stop() {
        all.forEach(NodeProcess::close);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void aCopyStartsOnlyWhenItsOriginalHasEnded(int count) throws Exception {
        List<NodeProcess> nodes = Stream.generate(this::node).limit(count).toList();
        Path key = folder.resolve("cluster.key");
        Run.with("", "node", "key", key.toString(), "--dir", folder.toString()).succeeded();
        String peers = nodes.stream().map(NodeProcess::address).collect(Collectors.joining(","));
        for (NodeProcess node : nodes) {
            node.launch(Build.PRESENT, count == 1 ? new Object[0] : new Object[] {"--key-file", key, "--peers", peers});
        }
        nodes.forEach(NodeProcess::awaitStart);
        NodeProcess original = nodes.get(0);
        assertThat(Processes.ask(original.plainPort, "SET", "k", "v").asText()).isEqualTo("OK");

        NodeProcess copy = node();
        String whilePaused = "kill -STOP $0; cp -a \"$1\" \"$2\"; kill -CONT $0";
        Build.output(
                folder,
                List.of(
                        "sh",
                        "-c",
                        whilePaused,
                        "" + original.process.pid(),
                        original.data.toString(),
                        copy.data.toString()));
        assertRefused(copy, original);

        original.close();
        copy.launch(Build.PRESENT);
        Processes.patiently()
                .ignoreExceptions()
                .until(() -> Processes.ask(copy.plainPort, "GET", "k").asText().equals("v"));
        if (count > 1) {
            for (NodeProcess other : nodes.subList(1, count)) {
                Processes.patiently().until(() -> Processes.ask(other.clusterPort, "CLUSTER", "NODES")
                        .asText()
                        .contains(copy.address()));
            }
            assertRefused(original, copy);
        }
    }

    private static void assertRefused(NodeProcess second, NodeProcess running) throws IOException {
        second.launch(Build.PRESENT);
        Processes.patiently()
                .until(() -> !second.process.isAlive()
                        || Files.readString(second.log).contains("listening"));
        assertThat(second.log)
                .content()
                .contains("is a copy", running.address())
                .doesNotContain("listening");
        assertThat(second.process.exitValue()).isEqualTo(2);
        assertThat(second.data.resolve("client.yaml")).doesNotExist();
    }
}

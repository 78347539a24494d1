package io.raftkv.system.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.system.harness.Build;
import io.raftkv.system.harness.JavaOptions;
import io.raftkv.system.harness.NodeProcess;
import io.raftkv.system.harness.Processes;
import io.raftkv.system.harness.Run;
import io.raftkv.system.procedures.Manual;
import io.raftkv.testkit.Peer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The drill of docs/operate/mirror.md for a lost cluster, with processes. {@code -Dlost.keys} sets the size. */
@Timeout(value = 20, unit = TimeUnit.MINUTES)
@Tag("full")
@Tag("soak")
class LostClusterIT {
    private static final int KEYS = Integer.getInteger("lost.keys", 20_000);

    @TempDir
    Path folder;

    private final ArrayDeque<AutoCloseable> opened = new ArrayDeque<>();
    private NodeProcess node;

    @AfterEach
    void close() throws Exception {
        while (!opened.isEmpty()) {
            opened.pop().close();
        }
    }

    private <T extends AutoCloseable> T open(T resource) {
        opened.push(resource);
        return resource;
    }

    private List<String[]> commands(String heading, String address, String... more) throws IOException {
        return Manual.blocks("operate/mirror.md", heading)
                .get(0)
                .lines()
                .map(line ->
                        line.replace("raftkv ", "").replace("10.0.0.9:6379", address) + " " + String.join(" ", more))
                .map(line -> line.split(" "))
                .toList();
    }

    private Process startMirror(Build build, String name, String address) throws IOException {
        String[] line = commands("Start a mirror", address, node.config()).get(1);
        Process mirror = build.start(folder.resolve(name), JavaOptions.ofThisTest(), line);
        open(mirror::destroyForcibly);
        return mirror;
    }

    private void startNode() throws IOException {
        node.launch(Build.PRESENT);
        node.awaitStart();
    }

    @Test
    void aStandbyThatIsPromotedDuringANewCopyKeepsAllKeys() throws Exception {
        RedisServer valkey = open(new RedisServer(Peer.VALKEY_9, folder.resolve("valkey")));
        node = open(new NodeProcess(folder.resolve("node")));
        startNode();
        Keys source = open(new Keys(node.plainPort));
        for (int i = 0; i < KEYS; i++) {
            source.send("SET", "key" + i, "old");
        }
        source.finish();
        Run.with("", "ctl", node.config(), "feed", "on").succeeded();
        Process first = startMirror(Build.PRESENT, "first.log", valkey.address());
        Processes.patiently()
                .until(() -> Files.readString(folder.resolve("first.log")).contains("has caught up"));
        first.destroyForcibly().waitFor();

        // More than the feed holds. The new copy stops at the key in the middle.
        source.call("SET", "key" + KEYS / 2, "delayed");
        source.call("SET", "session", "old", "EX", 15);
        source.call("HSET", "hash", "text", "x".repeat(3_000));
        for (int i = 0; i < 30_000; i++) {
            source.send("HINCRBY", "hash", "count", 1);
        }
        source.finish();
        Run.with("", "ctl", node.config(), "feed", "on", "--max-bytes", "1mb").succeeded();
        Processes.patiently().until(() -> !source.call("RKV.CHANGES", 0, "MATCH", "key*")
                .toString()
                .contains("delayed"));
        SlowRoute route = open(new SlowRoute(valkey.port, "delayed"));
        Process second = startMirror(Build.PRESENT, "second.log", route.address());
        route.awaitDelay();
        node.close();
        second.destroyForcibly().waitFor();

        List<String> output = new ArrayList<>();
        for (String[] line : commands("When the cluster is lost", valkey.address())) {
            output.add(Build.PRESENT.run(line));
        }
        assertThat(output.get(0)).contains("it has all changes before", "a new copy has not ended");
        assertThat(output.get(1)).contains("is live");
        route.deliver();
        assertThat(valkey.keys.call("GET", "key" + KEYS / 2)).isEqualTo("old");
        assertThat((Long) valkey.keys.call("DBSIZE")).isGreaterThan(KEYS);
        valkey.keys.call("SET", "session", "live");
        Object changes = changes(valkey);

        startNode();
        for (Map.Entry<String, Build> build : Map.of("present.log", Build.PRESENT, "0.4.log", Build.of("15e494da"))
                .entrySet()) {
            assertThat(startMirror(build.getValue(), build.getKey(), valkey.address())
                            .waitFor())
                    .isEqualTo(2);
            assertThat(folder.resolve(build.getKey())).content().contains("its data are live");
        }
        assertThat(changes(valkey)).isEqualTo(changes);
        assertThat(valkey.keys.call("GET", "session")).isEqualTo("live");
    }

    private static Object changes(RedisServer server) {
        return server.keys
                .call("INFO", "persistence")
                .toString()
                .replaceAll("(?s).*rdb_changes_since_last_save:(\\d+).*", "$1");
    }
}

package io.raftkv.system.released;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.protocol.FeatureLevel;
import io.raftkv.resp.RespValue;
import io.raftkv.system.harness.Build;
import io.raftkv.system.harness.Run;
import io.raftkv.system.released.SmallCluster.Kind;
import io.raftkv.testkit.FreePorts;
import io.raftkv.testkit.Releases;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the data folders, the client jars and the examples of release 2e5ee30 with this build. */
class FirstReleaseIT {
    @TempDir
    Path folder;

    @Test
    @Tag("full")
    void aClusterOpensWholeAndCanBeUpgraded() throws Exception {
        try (SmallCluster cluster = new SmallCluster(Build.PRESENT, unpack("one-replica"), Kind.DEFAULT)) {
            cluster.start();
            assertRepliesAsBefore(cluster);
            try (Connection server = cluster.connect(cluster.serverPort);
                    Connection coordinator = cluster.connect(cluster.coordinatorPort)) {
                assertThat(server.call("INCR {a}early:once").asLong()).isEqualTo(2);
                // The server serves before it has reported its level.
                await().untilAsserted(() ->
                        assertThat(coordinator.call("UPGRADE.FINISH").asLong()).isEqualTo(FeatureLevel.NEWEST));
                await().untilAsserted(() -> server.call("HSET {a}hash field value"));
            }
            cluster.assertHealthy();
        }
    }

    @Test
    @Tag("full")
    @Tag("soak")
    void aClusterOpensWholeWithShardsOnDiskAlsoAfterACrash() throws Exception {
        try (SmallCluster cluster =
                new SmallCluster(Build.PRESENT, unpack("one-replica"), new Kind("rocksdb", "together"))) {
            cluster.start();
            assertRepliesAsBefore(cluster);
            cluster.kill();
            cluster.start();
            assertRepliesAsBefore(cluster);
            cluster.assertHealthy();
        }
    }

    /** Each line has the receiver, a command, and the reply of the old release. Writes are repetitions, or are refused. */
    private void assertRepliesAsBefore(SmallCluster cluster) throws Exception {
        List<String> lines = Files.readAllLines(folder.resolve("one-replica/replies.txt"));
        assertThat(lines).isNotEmpty();
        try (Connection server = cluster.connect(cluster.serverPort);
                Connection coordinator = cluster.connect(cluster.coordinatorPort)) {
            for (String line : lines) {
                String[] fields = line.split("\t", 3);
                RespValue reply = (fields[0].equals("server") ? server : coordinator).ask(fields[1]);
                assertThat(text(reply)).as(fields[1]).isEqualTo(fields[2]);
            }
        }
    }

    private static String text(RespValue reply) {
        if (reply instanceof RespValue.Error error) {
            return "!" + error.code();
        } else if (reply instanceof RespValue.Int number) {
            return Long.toString(number.value());
        } else if (reply instanceof RespValue.Array || reply instanceof RespValue.MapValue) {
            List<RespValue> items = reply instanceof RespValue.MapValue map ? map.keysAndValues() : reply.asList();
            return items.stream().map(FirstReleaseIT::text).toList().toString();
        }
        return reply.isNull() ? "nil" : reply.asText();
    }

    @Test
    @Tag("full")
    void oldClientsAndStartScriptsUseANewCluster() throws Exception {
        try (SmallCluster cluster = new SmallCluster(Build.PRESENT, folder.resolve("new"), Kind.DEFAULT)) {
            cluster.start();
            String program = Releases.file(Releases.FIRST, "Client.java").toString();
            assertThat(Jars.run(Jars.released(Releases.FIRST), program, cluster.coordinator())
                            .lines()
                            .filter(line -> line.startsWith("> ")))
                    .containsExactly(
                            "> append: 6",
                            "> get: hello!",
                            "> increment: 5",
                            "> scan: [{a}text, {b}number]",
                            "> delete: true",
                            "> second: 10.0.0.1:9000 joined at 0",
                            "> first: leads",
                            "> second: is not elected",
                            "> second: [10.0.0.1:9000 left, leader of epoch 1 failed]",
                            "> second: leads",
                            "> slots: [first, second]",
                            "> version after a move: 2",
                            "> genesis records: 2",
                            "> coordinator nodes: 1",
                            "> has a leader: true");

            String server = "127.0.0.1:" + cluster.serverPort;
            assertThat(setUp(cluster, "2", "1", server).out().lines())
                    .containsExactly("leader " + cluster.coordinator(), "joined", "ready " + List.of(server, server));
            assertThat(setUp(cluster, "3", "1", server).err()).contains("has 2 shards and not 3");
            assertThat(setUp(cluster, "2", "2", server).err()).contains("has group 1 with the servers");
            cluster.assertHealthy();
        }
    }

    private static Run setUp(SmallCluster cluster, String shards, String gid, String server) {
        return Run.with("", "ctl", "--coordinators", cluster.coordinator(), "setup", "--shards", shards, gid, server);
    }

    @Test
    @Tag("full")
    void theExamplesCompileAndTheCounterRuns() throws Exception {
        Path sources = unpack("examples");
        List<Path> classPath = new ArrayList<>(Jars.own(Build.PRESENT));
        List<String> arguments = new ArrayList<>(List.of("-proc:none", "-nowarn", "-cp", Jars.classPath(classPath)));
        try (Stream<Path> files = Files.walk(sources)) {
            files.map(Path::toString).filter(file -> file.endsWith(".java")).forEach(arguments::add);
        }
        ByteArrayOutputStream messages = new ByteArrayOutputStream();
        int code = ToolProvider.getSystemJavaCompiler().run(null, messages, messages, arguments.toArray(String[]::new));
        assertThat(code).as(messages.toString(StandardCharsets.UTF_8)).isZero();

        classPath.add(sources);
        assertThat(Jars.run(
                        classPath,
                        "counter.CounterExample",
                        folder.resolve("data").toString(),
                        address(),
                        address(),
                        address()))
                .contains("counted 1000", "without the leader, 1001", "the one that was closed caught up");
    }

    private static String address() {
        return "127.0.0.1:" + FreePorts.next();
    }

    @Test
    void theLogToolsRecogniseAnOldFolder() throws Exception {
        Path server = unpack("library").resolve("server-2");

        Run sound = Run.with("", "log", "verify", server.toString());
        assertThat(sound.code()).as(sound.err()).isZero();
        assertThat(sound.out().lines()).containsExactly("release 2e5ee30", "groups 3", "sound");
        assertThat(Run.with("", "log", "inspect", server.toString()).err())
                .contains("of release 2e5ee30, and has not been converted")
                .doesNotContainIgnoringCase("damage");
    }

    @Test
    void devRefusesAFolderWithOtherContent() throws Exception {
        Path data = unpack("start-script");
        String coordinator = "--coordinator-port=" + FreePorts.next();

        Run result = Run.with("", "dev", "-n1", "--data=" + data, coordinator, "--server-port=" + FreePorts.next());

        assertThat(result.code()).isNotZero();
        assertThat(result.err()).contains("or an empty folder");
    }

    private Path unpack(String name) throws IOException {
        return Zip.unpack(Releases.file(Releases.FIRST, name + ".zip"), folder.resolve(name));
    }
}

package io.raftkv.system.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftkv.callback.ClientConfig;
import io.raftkv.callback.ServiceClient;
import io.raftkv.config.CoordinatorConfig;
import io.raftkv.kvclient.KvClient;
import io.raftkv.system.harness.Build;
import io.raftkv.system.harness.NodeProcess;
import io.raftkv.system.harness.Processes;
import io.raftkv.system.harness.Run;
import io.raftkv.testkit.FreePorts;
import io.raftkv.testkit.OwnThread;
import io.raftkv.testkit.Peer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code raftkv node} as a user would. */
@Tag("full")
class NodeIT {
    @TempDir
    Path folder;

    private final List<Node> all = new ArrayList<>();

    private final class Node extends NodeProcess {
        final Path dir = data.getParent();

        Node() throws IOException {
            super(Files.createTempDirectory(folder, "node").resolve(DEFAULT_FOLDER));
            all.add(this);
        }

        /** @param first a file and options */
        Node begin(Object... first) throws IOException {
            launch(Build.PRESENT, first);
            return this;
        }

        Node says(String text) {
            Processes.patiently()
                    .until(() -> !process.isAlive() || Files.readString(log).contains(text));
            assertThat(log).content().contains(text);
            return this;
        }

        Node start(Object... first) throws IOException {
            return begin(first).says("dashboard at");
        }

        Object call(Object... command) {
            try (Keys keys = new Keys(plainPort)) {
                return keys.call(command);
            }
        }

        Run ctl(String line) {
            return Run.with(line + "\n", "ctl", config());
        }
    }

    @AfterEach
    void stop() {
        all.forEach(Node::close);
    }

    @Test
    void oneNodeServesAndHasUsers() throws IOException {
        Node node = new Node().start();

        assertThat(node.call("SET", "k", "v")).isEqualTo("OK");
        assertThat(node.call("ACL", "SETUSER", "ada", "on", ">x", "+@all")).isEqualTo("OK");
        assertThat(node.ctl("status").succeeded()).contains("2 shards");
        assertThat(Files.readAllLines(node.log))
                .satisfiesExactly(
                        line -> assertThat(line)
                                .startsWith("listening on 127.0.0.1:" + node.plainPort)
                                .endsWith(node.coordinator()),
                        line -> assertThat(line).contains(node.data.toString(), "no copy"),
                        line -> assertThat(line)
                                .isEqualTo("dashboard at http://127.0.0.1:" + (node.clusterPort + 2_000) + "/"));
        assertWrongPortsNameTheRightOne(node);
    }

    @Test
    void theUsersAndTheTlsPortOfAFileCountFromTheFirstClientOn() throws Exception {
        Node node = new Node();
        int tlsPort = FreePorts.next();
        Path file = Files.writeString(
                node.dir.resolve("redis.conf"),
                "USER default off\r\nuser ada on >\"a b\" ~* +@all\r\ntls-port " + tlsPort + "\r\n");
        node.start(file);
        assertThatThrownBy(() -> node.call("GET", "k")).hasMessageStartingWith("NOAUTH");
        assertThat(node.call("AUTH", "ada", "a b")).isEqualTo("OK");
        assertThat(Processes.ask(tlsPort, "AUTH", "ada", "a b").errorMessage()).contains("TLS");

        node.close();
        node.start("--requirepass", "x", "--user", "default", "on", "nopass", "+@all");
        assertThatThrownBy(() -> node.call("AUTH", "ada", "a b")).hasMessageStartingWith("WRONGPASS");
        assertThat(node.call("AUTH", "x")).isEqualTo("OK");
    }

    @Test
    void theFilesOfPackagesStartUnchanged() throws IOException {
        List<Path> files = List.of(
                Path.of("/etc/redis/redis.conf"),
                Path.of(Peer.REDIS_8.program()).resolve("../../etc/redis.conf").normalize());
        for (Path file : files) {
            Node node = new Node().start(file).says("stays in the foreground");
            assertThat(node.call("PING")).isEqualTo("PONG");
            node.close();
        }
    }

    @Test
    @Tag("soak")
    void anInterruptedImportServesNothingAndBeginsAgain() throws IOException {
        int count = Integer.getInteger("node.keys", 100_000);
        Node node = new Node();
        try (RedisServer redis = new RedisServer(Peer.REDIS_8, node.dir, "--enable-debug-command", "yes")) {
            redis.keys.call("DEBUG", "POPULATE", count, "key", 100);
            redis.keys.call("SELECT", 3);
            redis.keys.call("RPUSH", "list", "a", "b");
            redis.keys.call("SAVE");
        }
        byte[] saved = Files.readAllBytes(node.dir.resolve("dump.rdb"));

        node.begin("--loglevel", "verbose").says("decided to form group 1");
        Processes.patiently().until(() -> Processes.ask(node.clusterPort + 2_000, "DBSIZE")
                .errorMessage()
                .startsWith("NOAUTH"));
        assertThatThrownBy(() -> node.call("PING")).hasMessageContaining("Failed to connect");
        node.close();

        node.start().says("importing");
        assertThat(node.call("DBSIZE")).isEqualTo((long) count);
        assertThat(node.call("INFO", "keyspace").toString()).contains("db3:keys=1");
        assertThat(node.call("DEL", "key:0")).isEqualTo(1L);
        node.close();

        assertThat(node.start().call("DBSIZE")).isEqualTo(count - 1L);
        assertThat(node.dir.resolve("dump.rdb")).hasBinaryContent(saved);
    }

    @Test
    @Tag("soak")
    void aNodeWithAClusterOfItsOwnJoinsNoOther() throws IOException {
        Node first = new Node().start("--insecure");
        Node second = new Node().start("--insecure");
        second.close();

        second.begin("--insecure", "--join", first.address()).says("name an empty folder");
        assertThat(second.process.onExit().join().exitValue()).isEqualTo(2);
        assertThat(second.log).content().doesNotContain("listening");

        // As if it had been killed while it founded its cluster, before its first client.
        Files.deleteIfExists(second.data.resolve("server/cluster"));
        Files.writeString(second.data.resolve("node"), "node 1\nstage FOUNDER\naddress \ncoordinators \n");
        assertThat(first.call("SET", "k", "v")).isEqualTo("OK");
        assertThat(second.start("--insecure", "--join", first.address()).call("GET", "k"))
                .isEqualTo("v");
        // Its coordinator node is no member.
        Run.with("", "ctl", "--coordinators", "127.0.0.1:" + (second.clusterPort + 1_000), "wait")
                .succeeded();
    }

    @Test
    @Tag("soak")
    void threePeersSurviveALostFolder() throws IOException {
        List<Node> nodes = List.of(new Node(), new Node(), new Node());
        Path key = folder.resolve("cluster.key");
        Run.with("", "node", "key", key.toString(), "--dir", folder.toString()).succeeded();
        Object[] line = {
            "--key-file",
            key,
            "--peers",
            nodes.stream().map(node -> node.address()).collect(Collectors.joining(","))
        };
        Node first = nodes.get(0);
        nodes.get(2)
                .begin(line)
                .says("waiting for " + first.address() + " and " + nodes.get(1).address());
        nodes.get(1).begin(line);
        first.start(line).says("survives the loss of one node");
        assertThat(first.call("SET", "k", "v")).isEqualTo("OK");
        assertThat(first.ctl("retire " + first.address()).failed(1)).contains("--force");

        first.close();
        Files.move(first.data, first.dir.resolve("lost"));
        Run.with("", "node", "init", "--dir", first.dir.toString()).succeeded();
        first.begin(line).says("has a cluster already").close();
        first.start(line);
        Processes.patiently()
                .until(() -> first.ctl("wait --for 1s").code() == 0
                        && first.ctl("can-stop " + nodes.get(1).address()).code() == 0);

        nodes.get(1).close();
        assertThat(first.call("GET", "k")).isEqualTo("v");
        Processes.patiently().until(() -> first.call("ACL", "SETUSER", "ada").equals("OK"));
    }

    private static void assertWrongPortsNameTheRightOne(Node node) {
        String right = "at port " + (node.clusterPort + 1_000);
        List<Runnable> checks = new ArrayList<>();
        for (int port : List.of(node.plainPort, node.clusterPort, node.clusterPort + 2_000)) {
            ClientConfig wrong = ClientConfig.of(":" + port).withRequestTimeoutMs(60_000);
            checks.add(() -> assertThatThrownBy(() -> ServiceClient.connect(wrong))
                    .hasMessageContaining(right)
                    .hasMessageNotContaining("60000 ms"));
            for (String line :
                    port == node.clusterPort ? List.of("ctl status") : List.of("ctl status", "shell DBSIZE")) {
                String[] words = line.split(" ", 2);
                checks.add(() -> assertThat(
                                Run.with(words[1] + "\n", words[0], "--coordinators", ":" + port, "--timeout", "60s")
                                        .err())
                        .contains(right)
                        .doesNotContain("60000 ms"));
            }
        }
        ClientConfig ofMembers = ClientConfig.of(":" + CoordinatorConfig.jgroupsPortOf(node.clusterPort + 1_000))
                .withRequestTimeoutMs(1_000);
        for (ThrowingCallable connect :
                List.<ThrowingCallable>of(() -> ServiceClient.connect(ofMembers), () -> KvClient.connect(ofMembers))) {
            checks.add(() -> Processes.patiently()
                    .untilAsserted(() -> assertThatThrownBy(connect).hasMessageContaining("8379 in place of 18379")));
        }
        // Side by side, because a client gives the node a second to start.
        CompletableFuture.allOf(checks.stream()
                        .map(check -> CompletableFuture.runAsync(check, OwnThread::start))
                        .toArray(CompletableFuture<?>[]::new))
                .join();
    }
}

package io.raftkv.system.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.callback.ClientConfig;
import io.raftkv.callback.FencedLock;
import io.raftkv.callback.ServiceClient;
import io.raftkv.kvclient.KvClient;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.resp.RespValue;
import io.raftkv.system.harness.Build;
import io.raftkv.system.harness.NodeProcess;
import io.raftkv.system.harness.Processes;
import io.raftkv.system.harness.Run;
import io.raftkv.testkit.Releases;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Upgrades a cluster of processes, server by server, as docs/operate/operations.md describes it. */
@Tag("full")
@Tag("soak")
class UpgradeIT {
    private static final int SHARDS = 4;
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    @TempDir
    Path folder;

    private Processes cluster;
    private int calls;

    @BeforeEach
    void create() {
        cluster = new Processes(folder, 3, 3, SHARDS);
    }

    private void start() {
        cluster.startCoordinators();
        cluster.awaitCoordinator();
        cluster.ctl("join 1 " + Processes.addresses(cluster.serverPorts()));
        cluster.startServers();
        cluster.awaitShards();
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void losesNothingAndCanGoBackUntilTheEnd() throws Exception {
        cluster.setLevel(FeatureLevel.FIRST);
        start();
        List<Integer> servers = cluster.serverPorts();
        List<Integer> coordinators = cluster.coordinatorPorts();
        try (CountingLoad load = new CountingLoad(cluster.coordinators())) {
            cluster.setLevel(FeatureLevel.NEWEST);
            restart(coordinators.get(0), servers.get(0));
            restart(coordinators.get(1), servers.get(1));
            Run early = finish();
            assertThat(early.err()).contains("REFUSED", "127.0.0.1:" + servers.get(2) + " still run an older release");
            assertThat(cluster.ctl("upgrade")).contains("to be restarted with the new release: ");

            cluster.setLevel(FeatureLevel.FIRST);
            restart(servers.get(0));
            load.await(100);
            cluster.setLevel(FeatureLevel.NEWEST);
            restart(coordinators.get(2), servers.get(0));
            restart(servers.get(2));
            assertThat(hset()).asString().contains("raftkv ctl upgrade");
            await().atMost(PATIENCE).until(() -> finish().code() == 0);
            assertThat(cluster.ctl("upgrade"))
                    .startsWith("the cluster has feature level " + FeatureLevel.NEWEST + "; no upgrade is in progress");
            await().atMost(PATIENCE).until(() -> hset().equals(RespValue.integer(1)));

            cluster.setLevel(FeatureLevel.FIRST);
            refuses(coordinators.get(0), servers.get(0));
            load.await(100);
            load.stopAndCheck();
            assertThat(load.failures()).isEmpty();
        }
    }

    /** The old processes are a real build of the newest release. */
    @Test
    void theReleaseAndThisBuildServeOneClusterUnderLoadWithScripts() throws Exception {
        Build release = Build.of(Releases.newest());
        cluster.setBuild(release);
        start();
        List<Integer> servers = cluster.serverPorts();
        List<Integer> coordinators = cluster.coordinatorPorts();
        try (CountingLoad load = new CountingLoad(cluster.coordinators());
                ScriptLoad scripts = new ScriptLoad(cluster.coordinators())) {
            useTriesAndPeriods("release");
            scripts.await();
            restartWith(Build.PRESENT, scripts, coordinators.get(0), servers.get(0));
            restartWith(Build.PRESENT, scripts, coordinators.get(1), servers.get(1));

            // The version is a part of the metrics, and the first metrics of a busy process can come too late.
            String report =
                    await().atMost(PATIENCE).until(() -> cluster.ctl("upgrade"), t -> t.contains("versions are mixed"));
            assertThat(report).doesNotContain("no upgrade is in progress");

            // With each engine, the release opens snapshots and logs of this build.
            takeSnapshots();
            restartWith(release, scripts, coordinators.get(0), servers.get(0));
            restartWith(release, scripts, servers.get(1));

            restartWith(Build.PRESENT, scripts, coordinators.get(0), servers.get(0));
            restartWith(Build.PRESENT, scripts, servers.get(1));
            restartWith(Build.PRESENT, scripts, coordinators.get(2), servers.get(2));
            useTriesAndPeriods("unfinished");
            await().atMost(PATIENCE).until(() -> finish().code() == 0);
            assertThat(cluster.ctl("upgrade")).startsWith("the cluster has feature level " + FeatureLevel.NEWEST + ";");
            useScriptsAtEachPlainPort();
            useTriesAndPeriods("finished");
            scripts.await();
            load.await(100);
            load.stopAndCheck();
            assertThat(load.failures()).isEmpty();
        }
        assertThat(release.run("shell", "--coordinators", cluster.coordinators(), "INCRBY", "after", "7"))
                .contains("7");
        assertThat(release.run("ctl", "--coordinators", cluster.coordinators(), "query"))
                .isEqualTo(cluster.ctl("query"));
        assertThat(servers).allSatisfy(port -> assertThat(cluster.output(port)).doesNotContain(" ERROR "));
    }

    private void useTriesAndPeriods(String service) throws Exception {
        ClientConfig config =
                ClientConfig.of(cluster.coordinators()).withService(service).withSessionTimeoutMs(60_000);
        try (ServiceClient client = ServiceClient.connect(config)) {
            FencedLock held = client.tryLock("l", Duration.ZERO).orElseThrow();
            assertThat(client.tryAcquire("l", 2, Duration.ZERO)).isEmpty();
            held.close();
            assertThat(client.tryLock("l", PATIENCE)).isPresent();

            CompletableFuture<Long> run = new CompletableFuture<>();
            client.every("job", Duration.ofDays(1), run::complete);
            assertThat(run).succeedsWithin(PATIENCE);
            for (Duration period : List.of(Duration.ZERO, PATIENCE)) {
                client.jobs().tryBegin("for " + period, period).orElseThrow().end();
            }
        }
    }

    /** While the second node restarts, the majority consists of both builds. */
    @Test
    void threeNodesOfTheReleaseAreUpgradedUnderLoad() throws Exception {
        Build release = Build.of(Releases.newest());
        Path key = folder.resolve("cluster.key");
        release.run("node", "key", key.toString(), "--dir", folder.toString());
        try (NodeProcess first = new NodeProcess(folder.resolve("first"));
                NodeProcess second = new NodeProcess(folder.resolve("second"));
                NodeProcess third = new NodeProcess(folder.resolve("third"))) {
            List<NodeProcess> nodes = List.of(first, second, third);
            String peers = nodes.stream().map(NodeProcess::address).collect(Collectors.joining(","));
            for (NodeProcess node : nodes) {
                node.launch(release, "--peers", peers, "--key-file", key, "--shared-database", 0);
            }
            nodes.forEach(NodeProcess::awaitStart);
            try (CountingLoad load = new CountingLoad(
                    nodes.stream().map(NodeProcess::coordinator).collect(Collectors.joining(",")))) {
                for (NodeProcess node : nodes) {
                    awaitCtl(node, "can-stop " + node.address());
                    node.terminate();
                    node.launch(Build.PRESENT, "--peers", peers); // With the keys that the release has stored.
                    node.awaitStart();
                    nodes.forEach(this::incrementInBothShards);
                    load.await(100);
                }
                awaitCtl(first, "upgrade finish");
                load.stopAndCheck();
                assertThat(load.failures()).isEmpty();
            }
            assertThat(Run.with("", "ctl", first.config(), "upgrade").succeeded())
                    .startsWith("the cluster has feature level " + FeatureLevel.NEWEST + ";");
            assertThat(Run.with("", "shell", first.config(), "GET", "{b}calls").succeeded())
                    .as("a key of the shared database")
                    .contains(Integer.toString(calls));
            for (NodeProcess node : nodes) {
                node.assertHealthy();
            }
        }
    }

    private static void awaitCtl(NodeProcess node, String line) {
        Processes.patiently()
                .untilAsserted(() -> Run.with(line + "\n", "ctl", node.config()).succeeded());
    }

    private void incrementInBothShards(NodeProcess node) {
        try (Keys plain = new Keys(node.plainPort)) {
            plain.call("MULTI");
            plain.call("INCR", "{a}calls");
            plain.call("INCR", "{b}calls");
            long expected = ++calls;
            assertThat(plain.call("EXEC")).isEqualTo(List.of(expected, expected));
        }
    }

    private void restartWith(Build build, ScriptLoad scripts, Integer... ports) throws Exception {
        cluster.setBuild(build);
        restart(ports);
        useScriptsAtEachPlainPort();
        scripts.await();
    }

    /** Servers of both builds store scripts in all shards, and forward calls to the leader of the databases. */
    private void useScriptsAtEachPlainPort() throws Exception {
        for (int server : cluster.serverPorts()) {
            int port = Processes.plainPort(server);
            String count = "return redis.call('incr', 'calls') -- " + calls + "\n";
            String library = "#!lua name=calls\nredis.register_function('count', function() " + count + " end)";
            assertThat(Processes.ask(port, "FUNCTION", "LOAD", "REPLACE", library))
                    .isEqualTo(RespValue.bulk("calls"));
            String digest = Processes.ask(port, "SCRIPT", "LOAD", count).asText();
            assertThat(Processes.ask(port, "EVALSHA", digest, "0")).isEqualTo(RespValue.integer(++calls));
            assertThat(Processes.ask(port, "FCALL", "count", "0")).isEqualTo(RespValue.integer(++calls));
        }
    }

    /** Writes to shard 0 until each of its replicas has a snapshot. */
    private void takeSnapshots() throws Exception {
        String filler = "x".repeat(1 << 20);
        try (KvClient client = KvClient.connect(ClientConfig.of(cluster.coordinators()))) {
            for (int port : cluster.serverPorts()) {
                await().atMost(PATIENCE).until(() -> {
                    client.put("{b}filler", filler);
                    return Processes.ask(port, "RKV.STATUS").asList(RespValue::asMap).stream()
                            .anyMatch(row -> row.get("snapshot").asLong() > 0);
                });
            }
        }
    }

    private void stopAndStart(Integer... ports) {
        for (int port : ports) {
            assertThat(cluster.isRunning(port)).as(cluster.output(port)).isTrue();
            cluster.terminate(port);
            cluster.startAgain(port);
        }
    }

    private void restart(Integer... ports) {
        stopAndStart(ports);
        List.of(ports).forEach(cluster::awaitAnswer);
        Run ready = ctl("wait");
        assertThat(ready.code()).as(ready.err()).isZero();
    }

    /** The processes continue to run, without shards. */
    private void refuses(int coordinator, int server) throws Exception {
        stopAndStart(coordinator, server);
        String reason = " has feature level " + FeatureLevel.FIRST + ", and the cluster has " + FeatureLevel.NEWEST
                + "; start it with the release of the other servers";
        await().atMost(PATIENCE)
                .until(() -> cluster.output(coordinator).contains("this coordinator node" + reason)
                        && cluster.output(server).contains("REFUSED 127.0.0.1:" + server + reason));
        assertThat(cluster.isRunning(coordinator)).isTrue();
        assertThat(cluster.isRunning(server)).isTrue();
        assertThat(Processes.ask(server, "RKV.STATUS")).isEqualTo(RespValue.array(List.of()));
    }

    private Run finish() {
        return ctl("upgrade", "finish");
    }

    private Run ctl(String... command) {
        String[] arguments = new String[command.length + 3];
        System.arraycopy(new String[] {"ctl", "--coordinators", cluster.coordinators()}, 0, arguments, 0, 3);
        System.arraycopy(command, 0, arguments, 3, command.length);
        return Run.with("", arguments);
    }

    private RespValue hset() {
        try (KvClient client = KvClient.connect(ClientConfig.of(cluster.coordinators()))) {
            return client.command("HSET", "hash", "field", "value");
        }
    }
}

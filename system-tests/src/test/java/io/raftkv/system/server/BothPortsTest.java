package io.raftkv.system.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.callback.CoordinatorClient;
import io.raftkv.config.HostPort;
import io.raftkv.protocol.KeySlot;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import io.raftkv.system.harness.RoutingClient;
import io.raftkv.system.harness.TestCluster;
import io.raftkv.testkit.Patience;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The commands of tools at both ports and across them. Server 0 has the only shard, and server 1 forwards its plain clients there. */
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class BothPortsTest {
    private final RoutingClient client = new RoutingClient();
    private TestCluster servers;
    private List<HostPort> cluster;
    private List<HostPort> plain;

    @BeforeAll
    void start(@TempDir Path folder) throws Exception {
        servers = new TestCluster(folder, 2)
                .startCoordinator(1)
                .set("engine", "memory")
                .set("timeout", "1h")
                .set("acllog-max-len", 55)
                .startAll();
        cluster = servers.addresses();
        plain = List.of(servers.plain(0), servers.plain(1));
        CoordinatorClient operator = servers.control();
        operator.join(new TreeMap<>(Map.of(1, List.of(cluster.get(0).toString()))));
        await().until(() -> operator.slots("kv").contains(cluster.get(0).toString()));
        operator.join(new TreeMap<>(Map.of(2, List.of(cluster.get(1).toString()))));
        for (HostPort port : cluster) {
            await().untilAsserted(() -> assertThat(text(port, "CLUSTER NODES")).hasLineCount(2));
        }
        await().until(() -> ask(plain.get(1), "SET ready 1").equals(RespValue.ok()));
    }

    @AfterAll
    void stop() {
        client.close();
        servers.close();
    }

    private RespValue ask(HostPort port, String command) throws Exception {
        return client.ask(port, command.split(" "));
    }

    private String text(HostPort port, String command) throws Exception {
        return ask(port, command).asText();
    }

    private String setting(HostPort port, String name) throws Exception {
        return ask(port, "CONFIG GET " + name).asList().get(1).asText();
    }

    private HostPort port(String name) {
        return (name.equals("plain") ? plain : cluster).get(0);
    }

    private void resetStatistics() throws Exception {
        for (HostPort port : cluster) {
            assertThat(ask(port, "CONFIG RESETSTAT")).isEqualTo(RespValue.ok());
        }
    }

    @ParameterizedTest
    @CsvSource({"plain,plain", "plain,cluster", "cluster,plain", "cluster,cluster"})
    void statisticsCountTheCommandsOfBothPortsAlsoInTransactionsAndScripts(String used, String asked) throws Exception {
        resetStatistics();
        for (String command :
                List.of("SET k text", "GET k", "GET none", "MULTI", "INCR {k}n", "INCR k", "GET k", "EXEC")) {
            assertThat(ask(port(used), command).isError()).as(command).isFalse();
        }
        String script = "redis.call('incr', KEYS[2]) redis.pcall('lpop', KEYS[1]) return redis.call('lpop', KEYS[1])";
        assertThat(client.ask(port(used), "EVAL", script, "2", "k", "{k}n").errorMessage())
                .startsWith("WRONGTYPE");
        assertThat(text(port(asked), "INFO all"))
                .contains(
                        "keyspace_hits:2\r",
                        "keyspace_misses:1\r",
                        "errorstat_ERR:count=1\r",
                        "errorstat_WRONGTYPE:count=2\r")
                .containsPattern("cmdstat_incr:calls=3,.*failed_calls=1\r")
                .containsPattern("cmdstat_lpop:calls=2,.*failed_calls=2\r");
    }

    @Test
    void aScriptThatStartsAgainAsALongWriteCountsOnce() throws Exception {
        resetStatistics();
        assertThat(client.ask(plain.get(0), "EVAL", "for i = 1, 50000 do redis.call('exists', 'none') end", "0"))
                .isEqualTo(RespValue.nil());
        assertThat(text(plain.get(0), "INFO all")).contains("cmdstat_exists:calls=50000,", "keyspace_misses:50000\r");
    }

    @Test
    void theMetricsCountAForwardedWriteOnce() throws Exception {
        resetStatistics();
        for (int i = 0; i < 10; i++) {
            assertThat(ask(plain.get(1), "SET forwarded " + i)).isEqualTo(RespValue.ok());
        }
        double writes = 0;
        for (HostPort port : plain) {
            Matcher count = Pattern.compile("command_duration_seconds_count\\{kind=\"write\"} (\\S+)")
                    .matcher(text(port, "RKV.METRICS"));
            assertThat(count.find()).isTrue();
            writes += Double.parseDouble(count.group(1));
        }
        assertThat(writes).isEqualTo(10);
    }

    @ParameterizedTest
    @CsvSource({"plain,cluster", "cluster,plain"})
    void monitorPauseAndSlowLogSeeTheOtherPort(String used, String asked) throws Exception {
        try (Socket monitor = new Socket(port(asked).host(), port(asked).port())) {
            monitor.getOutputStream().write("MONITOR\r\n".getBytes(StandardCharsets.US_ASCII));
            BufferedReader lines =
                    new BufferedReader(new InputStreamReader(monitor.getInputStream(), StandardCharsets.US_ASCII));
            assertThat(lines.readLine()).isEqualTo("+OK");
            assertThat(client.ask(port(used), "EVAL", "return redis.call('incr', KEYS[1])", "1", "hits")
                            .asLong())
                    .isPositive();
            assertThat(lines.readLine()).contains("\"EVAL\"");
            assertThat(lines.readLine()).endsWith("[0 lua] \"incr\" \"hits\"");
            for (String command : List.of("MULTI", "SET dropped 1", "DISCARD", "MULTI", "SET kept 1", "EXEC")) {
                ask(port(used), command);
            }
            for (String line : List.of("\"MULTI\"", "\"DISCARD\"", "\"MULTI\"", "\"SET\" \"kept\" \"1\"", "\"EXEC\"")) {
                assertThat(lines.readLine()).endsWith(line);
            }
            ask(plain.get(1), "SET forwarded 1");
            ask(cluster.get(0), "RKV.PLAIN 4 SET byTool 1");
            assertThat(lines.readLine()).contains("[4 ", "byTool");
        }
        assertThat(ask(port(asked), "CONFIG SET slowlog-log-slower-than 0")).isEqualTo(RespValue.ok());
        assertThat(ask(port(asked), "CLIENT PAUSE 600000 WRITE")).isEqualTo(RespValue.ok());
        CompletableFuture<RespValue> paused = client.client(port(used)).send("SET", "paused", used);
        try (RoutingClient watcher = new RoutingClient()) {
            await().untilAsserted(() -> assertThat(
                            watcher.ask(cluster.get(0), "CLIENT", "LIST").asText())
                    .contains("flags=b"));
        }
        assertThat(ask(plain.get(1), "GET ready").asText()).isEqualTo("1");
        try (RoutingClient tool = new RoutingClient()) {
            assertThat(tool.ask(cluster.get(0), "RKV.PLAIN", "0", "GET", "ready")
                            .asText())
                    .isEqualTo("1");
        }
        assertThat(paused).isNotDone();
        assertThat(ask(port(asked), "CLIENT UNPAUSE")).isEqualTo(RespValue.ok());
        assertThat(Patience.get(paused)).isEqualTo(RespValue.ok());
        assertThat(ask(port(asked), "SLOWLOG GET 10")
                        .asList(entry -> entry.asList().get(3).asList(RespValue::asText)))
                .contains(List.of("SET", "paused", used));
        assertThat(ask(port(asked), "CONFIG SET slowlog-log-slower-than 10000")).isEqualTo(RespValue.ok());
    }

    @Test
    void theLimitOfClientsCountsBothPorts() throws Exception {
        assertThat(ask(plain.get(1), "CONFIG SET maxclients 1")).isEqualTo(RespValue.ok());
        try (RoutingClient further = new RoutingClient()) {
            assertThat(further.tryAsk(cluster.get(1), "PING").isError()).isTrue();
            assertThat(setting(plain.get(0), "maxclients")).isNotEqualTo("1");
        } finally {
            assertThat(ask(plain.get(1), "CONFIG SET maxclients 1000")).isEqualTo(RespValue.ok());
        }
    }

    @Test
    void thePlainPortListsAndClosesThePlainClientsOfAllServers() throws Exception {
        try (RoutingClient other = new RoutingClient()) {
            assertThat(other.ask(plain.get(1), "CLIENT", "SETNAME", "worker")).isEqualTo(RespValue.ok());
            assertThat(other.ask(cluster.get(0), "CLIENT", "SETNAME", "tool")).isEqualTo(RespValue.ok());
            RespClient worker = other.client(plain.get(1));
            long id = other.ask(plain.get(1), "CLIENT", "ID").asLong();
            await().untilAsserted(() -> assertThat(text(plain.get(0), "CLIENT LIST"))
                    .contains("name=worker")
                    .doesNotContain("name=tool"));
            assertThat(text(cluster.get(1), "CLIENT LIST")).contains("name=worker");
            assertThat(text(plain.get(0), "CLIENT LIST ID " + id)).hasLineCount(1);
            CompletableFuture<RespValue> waiting = worker.send("BLPOP", "nothing", "0");
            await().until(() -> ask(plain.get(0), "CLIENT UNBLOCK " + id).asLong() == 1);
            assertThat(Patience.get(waiting).isNull()).isTrue();
            assertThat(ask(plain.get(0), "CLIENT KILL no:1").errorMessage()).isEqualTo("ERR No such client");
            assertThat(ask(plain.get(0), "CLIENT KILL ID " + id)).isEqualTo(RespValue.integer(1));
            await().until(() -> !worker.isOpen());
        }
    }

    @Test
    void toolsSeeTheKeysOfThePlainPortAtTheClusterPort() throws Exception {
        assertThat(ask(cluster.get(1), "RKV.PLAIN 5 SETRANGE large 99999 x")).isEqualTo(RespValue.integer(100_000));
        assertThat(text(cluster.get(1), "RKV.PLAIN 0 INFO keyspace")).contains("db5:keys=1,");
        assertThat(ask(cluster.get(1), "RKV.PLAIN 5 RKV.BIGKEYS 1")
                        .asList()
                        .get(0)
                        .asList())
                .startsWith(RespValue.bulk("large"));
        assertThat(ask(cluster.get(0), "EXISTS large")).isEqualTo(RespValue.integer(0));
        for (String refused : List.of("5 BLPOP list 0", "5 SELECT 1", "5 MULTI", "16 GET large", "5 GET")) {
            assertThat(ask(cluster.get(1), "RKV.PLAIN " + refused).errorMessage())
                    .startsWith("ERR");
        }
        RespClient busy = client.client(plain.get(1));
        busy.send("SELECT", "7");
        CompletableFuture<?> reads = CompletableFuture.allOf(
                IntStream.range(0, 1_000).mapToObj(i -> busy.send("GET", "hot")).toArray(CompletableFuture[]::new));
        Patience.get(CompletableFuture.allOf(busy.send("SELECT", "0"), reads));
        assertThat(ask(cluster.get(1), "RKV.HOTKEYS 1 ALL").asList().get(0).asList())
                .startsWith(RespValue.bulk("hot"))
                .endsWith(RespValue.integer(7));
        assertThat(ask(cluster.get(1), "RKV.HOTKEYS").asList()).isEmpty();
        assertThat(ask(cluster.get(1), "RKV.TRAFFIC")
                        .asList(row -> row.asList().get(0).asInt()))
                .contains(KeySlot.of("hot"));
    }

    @Test
    @Tag("full")
    void settingsOfTheClusterOutlastRestartsAlsoWithoutTheCoordinator() throws Exception {
        servers.stop(0);
        assertThat(ask(plain.get(1), "CONFIG SET notify-keyspace-events KEA timeout 7777"))
                .isEqualTo(RespValue.ok());
        servers.start(0);
        await().untilAsserted(() ->
                assertThat(setting(cluster.get(0), "notify-keyspace-events")).isEqualTo("AKE"));

        servers.coordinator().close();
        try {
            servers.stop(0);
            servers.start(0);
            assertThat(setting(plain.get(0), "timeout"))
                    .as("the stored value wins")
                    .isEqualTo("7777");
            assertThat(setting(plain.get(0), "acllog-max-len"))
                    .as("none is stored")
                    .isEqualTo("55");
            assertThat(ask(plain.get(0), "CONFIG SET timeout 8888")).isEqualTo(RespValue.ok());
            assertThat(setting(plain.get(1), "timeout")).isEqualTo("8888");
        } finally {
            servers.startCoordinatorAgain();
        }
        await().until(() -> ask(plain.get(1), "SET ready 1").equals(RespValue.ok()));
        await().untilAsserted(
                        () -> assertThat(text(plain.get(1), "CLIENT LIST")).contains("laddr=" + plain.get(0)));
        try (CoordinatorClient operator = CoordinatorClient.open(servers.clientConfig())) {
            await().untilAsserted(() -> assertThat(operator.settings().values()).containsEntry("timeout", "8888"));
        }
    }

    @Test
    void aSettingReachesAllServersAndBothPorts() throws Exception {
        assertThat(ask(cluster.get(0), "CONFIG SET SLOWLOG-MAX-LEN 77")).isEqualTo(RespValue.ok());
        for (HostPort port : List.of(plain.get(0), plain.get(1), cluster.get(1))) {
            await().untilAsserted(
                            () -> assertThat(setting(port, "slowlog-max-len")).isEqualTo("77"));
        }
        assertThat(setting(plain.get(0), "databases")).isEqualTo("16");
        assertThat(setting(cluster.get(0), "databases")).isEqualTo("1");
    }

    @Test
    void aPipelinedCommandFollowsAChangeOfSettingsAtItsLeader() throws Exception {
        try (Socket subscriber = new Socket(plain.get(0).host(), plain.get(0).port())) {
            subscriber
                    .getOutputStream()
                    .write("SUBSCRIBE __keyspace@0__:moved __keyspace@2__:moved\r\n"
                            .getBytes(StandardCharsets.US_ASCII));
            BufferedReader lines =
                    new BufferedReader(new InputStreamReader(subscriber.getInputStream(), StandardCharsets.US_ASCII));
            assertThat(lines.lines().filter(":2"::equals).findFirst()).isPresent();
            assertThat(ask(plain.get(1), "CONFIG SET notify-keyspace-events Kz"))
                    .isEqualTo(RespValue.ok());
            RespClient pipeline = client.client(plain.get(1));
            Patience.get(CompletableFuture.allOf(
                    pipeline.send("CONFIG", "SET", "notify-keyspace-events", "KA"),
                    pipeline.send("SET", "moved", "1"),
                    pipeline.send("MOVE", "moved", "2")));
            Stream<String> events = lines.lines().filter(line -> line.matches("set|del|move_.*"));
            assertThat(events.takeWhile(event -> !event.equals("move_to"))).containsExactly("set", "move_from");
        }
    }
}

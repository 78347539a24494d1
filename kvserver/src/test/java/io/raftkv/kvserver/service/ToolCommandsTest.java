package io.raftkv.kvserver.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.protocol.KeySlot;
import io.raftkv.raft.RaftException;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import io.raftkv.testkit.Patience;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The commands by which tools observe a server, with several clients. */
class ToolCommandsTest {
    private FakeServer server;

    @BeforeEach
    void start() throws Exception {
        server = new FakeServer(4);
        call("PING"); // Opens the connection that observes the others.
    }

    @AfterEach
    void stop() {
        server.close();
    }

    private RespValue call(String command) throws Exception {
        return server.call(command.split(" "));
    }

    private String info(String section, String field) throws Exception {
        return call("INFO " + section)
                .asText()
                .lines()
                .filter(line -> line.startsWith(field + ":"))
                .map(line -> line.substring(field.length() + 1))
                .findFirst()
                .orElse("");
    }

    @Test
    void infoShowsTheStateOfBgsave() throws Exception {
        server.groups.get(0).keepBack();
        assertThat(call("BGSAVE").asText()).isEqualTo("Background saving started");
        assertThat(info("persistence", "rdb_bgsave_in_progress")).isEqualTo("1");
        assertThat(Patience.get(server.plainClient().send("BGSAVE")).errorMessage())
                .contains("in progress");

        server.groups.get(0).release();
        await().until(() -> info("persistence", "rdb_bgsave_in_progress").equals("0"));
        assertThat(info("persistence", "rdb_last_bgsave_status")).isEqualTo("ok");

        server.groups.get(0).failWith(() -> new RaftException.Busy("the disk is full", 0));
        assertThat(call("BGSAVE").asText()).isEqualTo("Background saving started");
        await().until(() -> info("persistence", "rdb_last_bgsave_status").equals("err"));
    }

    @Test
    void countsCommandsErrorsAndKeys() throws Exception {
        call("SET a 1");
        call("GET a");
        call("GET nosuch");
        call("MGET {a}b a");
        call("HGET a f");
        call("GET");
        call("NOSUCH");
        call("CONFIG GET save");
        assertThat(info("commandstats", "cmdstat_get"))
                .startsWith("calls=2,")
                .endsWith(",rejected_calls=1,failed_calls=0");
        assertThat(info("commandstats", "cmdstat_hget")).endsWith(",rejected_calls=0,failed_calls=1");
        assertThat(info("commandstats", "cmdstat_config|get")).startsWith("calls=1,");
        assertThat(info("errorstats", "errorstat_ERR")).isEqualTo("count=2");
        assertThat(info("errorstats", "errorstat_WRONGTYPE")).isEqualTo("count=1");
        assertThat(info("stats", "keyspace_hits")).isEqualTo("3");
        assertThat(info("stats", "keyspace_misses")).isEqualTo("2");
        assertThat(info("latencystats", "latency_percentiles_usec_get"))
                .matches("p50=\\d+.000,p99=\\d+.000,p99.9=\\d+.000");

        call("CONFIG RESETSTAT");
        assertThat(info("commandstats", "cmdstat_get")).isEmpty();
        assertThat(info("stats", "keyspace_hits")).isEqualTo("0");
    }

    @Test
    void infoEstimatesTheMeanTimeToLive() throws Exception {
        call("SET lasting value");
        for (int i = 1; i <= 100; i++) {
            call("SET key" + i + " value EX " + 1_000 * i);
        }

        await().untilAsserted(
                        () -> assertThat(Long.parseLong(info("keyspace", "db0").replaceFirst(".*avg_ttl=", "")))
                                .isBetween(48_000_000L, 53_000_000L));
    }

    @Test
    void anotherServerIsNoClient() throws Exception {
        RespClient peer = server.client();
        Patience.get(peer.send("PING"));
        assertThat(info("clients", "connected_clients")).isEqualTo("2");

        assertThat(Patience.get(peer.send("RKV.CLIENTS", "NOSUCH")).isError()).isTrue();
        assertThat(Patience.get(peer.send("RKV.CLIENTS", "LIST")).isError()).isFalse();
        assertThat(info("clients", "connected_clients")).isEqualTo("1");
        assertThat(info("stats", "total_error_replies")).isEqualTo("0");
        assertThat(info("errorstats", "errorstat_ERR")).isEmpty();
        assertThat(info("commandstats", "cmdstat_rkv.clients")).endsWith(",failed_calls=1");

        RespClient starting = server.client();
        Patience.get(starting.send("RKV.CONFIG"));
        assertThat(info("clients", "connected_clients")).isEqualTo("1");

        starting.close();
        peer.close();
        await().until(() -> call("CLIENT LIST").asText().lines().count() == 1);
        await().until(() -> info("clients", "connected_clients").equals("1"));
    }

    @Test
    void theUsedMemoryIsTheDataAndTheOverhead() throws Exception {
        call("SET a " + "x".repeat(1_000));
        await().untilAsserted(() -> {
            long overhead = Long.parseLong(info("memory", "used_memory_overhead"));
            assertThat(overhead).isPositive();
            assertThat(overhead + Long.parseLong(info("memory", "used_memory_dataset")))
                    .hasToString(info("memory", "used_memory"));
        });
    }

    @Test
    void infoReturnsTheSectionsThatAreAskedFor() throws Exception {
        assertThat(call("INFO server KEYSPACE nosuch").asText())
                .startsWith("# Server\r\n")
                .contains("# Keyspace\r\n");
        assertThat(call("INFO").asText()).contains("# Errorstats").doesNotContain("# Commandstats");
        assertThat(call("INFO everything").asText()).contains("# Commandstats").contains("# Latencystats");
    }

    @Test
    void changesAllSettingsOrNone() throws Exception {
        assertThat(call("CONFIG SET timeout 7 maxclients x").errorMessage())
                .isEqualTo("ERR CONFIG SET failed (possibly related to argument 'maxclients')"
                        + " - argument couldn't be parsed into an integer");
        assertThat(call("CONFIG GET timeout").asMap().get("timeout")).hasToString("Bulk[0]");
        assertThat(call("CONFIG SET timeout 7 maxmemory 2mb")).isEqualTo(RespValue.ok());
        assertThat(call("CONFIG GET timeout").asMap().get("timeout")).hasToString("Bulk[7]");
        assertThat(server.memory.maxBytes()).isEqualTo(2 << 20);
    }

    private String setting(String name) throws Exception {
        return call("CONFIG GET " + name).asList().get(1).asText();
    }

    @Test
    void theClusterStoresTheFormThatEarlierReleasesRead() throws Exception {
        assertThat(
                        call(
                                "CONFIG SET TIMEOUT 5m follower-reads true leaders TOGETHER slowlog-log-slower-than 1.5ms"
                                        + " notify-keyspace-events off maxmemory-policy ALLKEYS-LRU maxclients 99 maxdisk-mb 1gb hz 20"))
                .isEqualTo(RespValue.ok());
        assertThat(server.settings.stored)
                .isEqualTo(Map.of(
                        "timeout", "300",
                        "follower-reads", "yes",
                        "leaders", "together",
                        "slowlog-log-slower-than", "1500",
                        "notify-keyspace-events", "",
                        "maxmemory-policy", "allkeys-lru"));
        assertThat(setting("maxdisk-mb")).isEqualTo("1024");
        assertThat(setting("hz")).isEqualTo("20");
    }

    @Test
    void theClusterStoresTheEventClassThatConfigGetHides() throws Exception {
        call("CONFIG SET notify-keyspace-events KAn");
        assertThat(setting("notify-keyspace-events")).isEqualTo("AK");
        assertThat(server.settings.stored.get("notify-keyspace-events")).contains("n");
    }

    @Test
    void bothNamesChangeOneSetting() throws Exception {
        call("CONFIG SET maxConnections 77");
        assertThat(setting("maxclients")).isEqualTo("77");
        assertThat(call("CONFIG SET maxclients 5 maxConnections 6").errorMessage())
                .endsWith("duplicate parameter");
        assertThat(call("CONFIG SET proto-max-bulk-len 1mb").errorMessage()).endsWith("can't set immutable config");
    }

    @Test
    void maxmemoryIsASizeOrAPartOfTheHeap() throws Exception {
        long percent = server.memory.heapBytes() / 100;
        call("CONFIG SET maxmemory 2m");
        assertThat(setting("maxmemory")).isEqualTo("2000000");
        call("CONFIG SET maxmemory 10%");
        assertThat(server.memory.maxBytes()).isEqualTo(10 * percent);
        assertThat(call("CONFIG SET maxmemory 9999gb").errorMessage()).contains("argument must be between");
        call("CONFIG SET maxmemory 0");
        assertThat(server.memory.maxBytes()).isEqualTo(70 * percent);
    }

    @Test
    void slowCommandsAreInTheLogWithoutPasswords() throws Exception {
        call("CONFIG SET slowlog-log-slower-than 0 slowlog-max-len 9 latency-monitor-threshold 1");
        call("AUTH secret");
        call("HELLO 3 AUTH default secret");
        call("CONFIG SET requirepass secret");
        call("ACL SETUSER u >secret");
        call("SET k " + "x".repeat(200));
        String log = call("SLOWLOG GET").toString();
        assertThat(log)
                .contains("Bulk[(redacted)]", "x".repeat(128) + "... (72 more bytes)")
                .doesNotContain("secret");
        call("PING");
        call("PING");
        assertThat(call("SLOWLOG LEN")).isEqualTo(RespValue.integer(9));
    }

    @Test
    void aPauseHoldsCommandsUntilItsEnd() throws Exception {
        RespClient client = server.client();
        call("CLIENT PAUSE 100000 WRITE");
        CompletableFuture<RespValue> write = client.send("SET", "a", "1");
        final CompletableFuture<RespValue> later = client.send("PING");
        assertThat(call("GET a").isNull()).isTrue();
        assertThat(write).isNotDone();
        assertThat(call("CLIENT UNPAUSE")).isEqualTo(RespValue.ok());
        assertThat(Patience.get(write)).isEqualTo(RespValue.ok());
        assertThat(Patience.get(later)).isEqualTo(RespValue.simple("PONG"));
    }

    @Test
    void aClientThatHasGoneDuringAPauseKeepsNoMemory() throws Exception {
        call("CLIENT PAUSE 100000");
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
            socket.getOutputStream().write("SET a 1\r\n".getBytes(StandardCharsets.UTF_8));
            await().until(() -> call("CLIENT LIST").asText().lines().count() == 2);
        }
        await().until(() -> call("CLIENT LIST").asText().lines().count() == 1);
        call("CLIENT UNPAUSE");
        assertThat(call("GET a").isNull()).isTrue();
    }

    @Test
    void aSecondPauseWaitsForThatOfAllCommands() throws Exception {
        call("CLIENT PAUSE 20 ALL");
        call("CLIENT PAUSE 100000 WRITE");
        CompletableFuture<RespValue> message = server.client().send("PUBLISH", "a", "1");
        await().until(() -> info("clients", "blocked_clients").equals("1"));
        call("MULTI");
        call("GET a");
        assertThat(call("EXEC")).isEqualTo(RespValue.array(RespValue.nil()));
        call("CLIENT UNPAUSE");
        assertThat(Patience.get(message)).isEqualTo(RespValue.integer(0));
    }

    @Test
    void aPauseEndsByItself() throws Exception {
        call("CLIENT PAUSE 20");
        assertThat(call("SET a 1")).isEqualTo(RespValue.ok());
    }

    @Test
    void closesTheClientsThatAFilterSelects() throws Exception {
        RespClient client = server.client();
        long id = Patience.get(client.send("CLIENT", "ID")).asLong();
        Patience.get(client.send("CLIENT", "SETINFO", "lib-name", "test"));
        assertThat(call("CLIENT LIST ID " + id).asText())
                .startsWith("id=" + id + " addr=")
                .contains(" lib-name=test ");
        assertThat(call("CLIENT KILL TYPE pubsub")).isEqualTo(RespValue.integer(0));
        assertThat(call("CLIENT KILL ID " + id + " TYPE normal")).isEqualTo(RespValue.integer(1));
        await().until(() -> call("CLIENT LIST ID " + id).asText().isEmpty());
    }

    @Test
    void aMonitorReceivesCommandsWithoutSecrets() throws Exception {
        try (RawClient monitor = new RawClient("raftkv", server.port(), 2)) {
            assertThat(monitor.call("MONITOR").text()).isEqualTo("OK");
            call("AUTH secret");
            call("CONFIG GET save");
            call("SET a \"\n\0");
            assertThat(monitor.receive(2))
                    .extracting(line -> line.text().replaceFirst("^\\d+\\.\\d{6} \\[0 127.0.0.1:\\d+] ", ""))
                    .containsExactly("\"AUTH\" \"(redacted)\"", "\"SET\" \"a\" \"\\\"\\n\\x00\"");
            assertThat(call("CLIENT LIST").asText()).contains(" flags=O ");
        }
    }

    @Test
    @Tag("full")
    void aMonitorThatDoesNotReadIsClosed() throws Exception {
        try (RawClient monitor = new RawClient("raftkv", server.port(), 2)) {
            monitor.send(List.<byte[][]>of(new byte[][] {CommandGrammar.bytes("MONITOR")}));
            await().until(() -> call("CLIENT LIST").asText().contains(" flags=O "));
            String[] command = Stream.concat(
                            Stream.of("EXISTS"),
                            Stream.generate(() -> "x".repeat(1_000)).limit(100))
                    .toArray(String[]::new);
            await().until(() -> {
                for (int i = 0; i < 50; i++) {
                    server.call(command);
                }
                return !call("CLIENT LIST").asText().contains(" flags=O ");
            });
        }
    }

    /** Creates a value of each type, among small keys. The order is that of their sizes. */
    private static void fill(RespClient client) throws Exception {
        String value = "x".repeat(3_000);
        List<List<String>> commands = List.of(
                List.of("SET", "string", value + value + value + value + value + value),
                List.of("RPUSH", "list", value, value, value, value, value),
                List.of("HSET", "hash", "a", value, "b", value, "c", value, "d", value),
                List.of("SADD", "set", value + "1", value + "2", value + "3"),
                List.of("ZADD", "zset", "1", value),
                List.of("XADD", "stream", "1-1", "a", value));
        for (List<String> command : commands) {
            assertThat(Patience.get(client.send(command.toArray(String[]::new))).isError())
                    .isFalse();
        }
        // So many in one slot that they are looked at in the background.
        String[] small = Stream.concat(
                        Stream.of("MSET"), IntStream.range(0, 2_000).boxed().flatMap(i -> Stream.of("{hash}" + i, "x")))
                .toArray(String[]::new);
        assertThat(Patience.get(client.send(small))).isEqualTo(RespValue.ok());
    }

    private static List<String> bigKeys(RespClient client, String... args) throws Exception {
        String[] command =
                Stream.concat(Stream.of("RKV.BIGKEYS"), Stream.of(args)).toArray(String[]::new);
        return Patience.get(client.send(command)).asList(row -> {
            List<RespValue> fields = row.asList();
            return fields.get(0).asText() + " " + fields.get(1).asText() + " "
                    + fields.get(3).asLong();
        });
    }

    @Test
    void findsBigKeysAtBothPorts() throws Exception {
        RespClient cluster = server.client();
        RespClient plain = server.plainClient();
        fill(cluster);
        assertThat(bigKeys(plain)).isEmpty();
        fill(plain);
        for (RespClient client : List.of(cluster, plain)) {
            assertThat(bigKeys(client, "4"))
                    .containsExactly("string string 1", "list list 5", "hash hash 4", "set set 3");
            assertThat(bigKeys(client, "6").subList(4, 6)).containsExactlyInAnyOrder("zset zset 1", "stream stream 1");
            assertThat(bigKeys(client)).hasSize(16);
            String slot = Integer.toString(KeySlot.of("hash"));
            assertThat(bigKeys(client, "1", slot, slot)).containsExactly("hash hash 4");
        }
        Patience.get(plain.send("SELECT", "1"));
        assertThat(bigKeys(plain)).isEmpty();
        assertThat(call("RKV.BIGKEYS 1 2 1").errorMessage())
                .isEqualTo("ERR the hash slots must be 0 to 16383, the lower one first");
        assertThat(call("RKV.BIGKEYS 101").errorMessage()).isEqualTo("ERR count must be 1 to 100");
    }

    @Test
    void findsHotKeysOfClientsWithoutClusterSupport() throws Exception {
        RespClient plain = server.plainClient();
        for (int i = 0; i < 2_000; i++) {
            Patience.get(plain.send("GET", "hot"));
        }
        assertThat(Patience.get(plain.send("RKV.HOTKEYS", "1")).toString()).contains("Bulk[hot]");
    }

    @Test
    void findsHotKeysAndFullSlots() throws Exception {
        for (int i = 0; i < 2_000; i++) {
            call("GET hot");
        }
        call("SET {a}1 x");
        call("SET {a}2 x");
        call("SET b x");
        List<RespValue> hot = call("RKV.HOTKEYS 1").asList();
        assertThat(hot.get(0).asList().get(0).asText()).isEqualTo("hot");
        assertThat(call("CLUSTER SLOT-STATS ORDERBY KEY-COUNT LIMIT 2").toString())
                .contains("Int[value=15495]")
                .contains("Int[value=2]");
        assertThat(call("CLUSTER SLOT-STATS SLOTSRANGE 0 16383").asList()).hasSize(16384);
        assertThat(call("CLUSTER SLOT-STATS SLOTSRANGE 2 1").errorMessage())
                .isEqualTo("ERR Start slot number 2 is greater than end slot number 1");
    }

    @Test
    void theTimeoutClosesIdleClientsButNoSubscriber() throws Exception {
        RespClient subscriber = server.plainClient();
        assertThat(Patience.get(subscriber.send("SUBSCRIBE", "news")).isError()).isFalse();
        RespClient idle = server.client();
        assertThat(Patience.get(idle.send("CONFIG", "SET", "timeout", "1"))).isEqualTo(RespValue.ok());
        await().until(() -> !idle.isOpen());
        assertThat(Patience.get(server.client().send("PUBLISH", "news", "x"))).isEqualTo(RespValue.integer(1));
    }
}

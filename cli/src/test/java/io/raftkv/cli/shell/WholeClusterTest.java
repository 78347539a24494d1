package io.raftkv.cli.shell;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.callback.ClientConfig;
import io.raftkv.callback.CoordinatorClient;
import io.raftkv.cli.Run;
import io.raftkv.config.CoordinatorConfig;
import io.raftkv.config.HostPort;
import io.raftkv.config.ServerConfig;
import io.raftkv.coordinator.Coordinator;
import io.raftkv.kvserver.KvServer;
import io.raftkv.testkit.FreePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the shell's commands on all keys, against two servers that have different shards. */
class WholeClusterTest {
    private static final List<String> KEYS =
            IntStream.range(0, 40).mapToObj(i -> "key" + i).toList();

    private static final List<KvServer> servers = new ArrayList<>();
    private static Coordinator coordinator;

    @BeforeAll
    static void start(@TempDir Path folder) throws Exception {
        coordinator = Coordinator.start(CoordinatorConfig.builder()
                .set("ip", new HostPort("127.0.0.1", 0))
                .set("clusterSize", 1)
                .set("clusterName", "test-" + UUID.randomUUID())
                .set("jgroupsPort", 0)
                .set("shards", 4)
                .set("data", folder.resolve("coordinator"))
                .build());
        TreeMap<Integer, List<String>> groups = new TreeMap<>();
        for (int group = 1; group <= 2; group++) {
            HostPort address = new HostPort("127.0.0.1", FreePorts.next());
            servers.add(KvServer.start(ServerConfig.builder()
                    .set("ip", address)
                    .set("coordinator", List.of(coordinator.address()))
                    .set("data", folder.resolve("server-" + group))
                    .build()));
            groups.put(group, List.of(address.toString()));
        }
        try (CoordinatorClient client = CoordinatorClient.open(ClientConfig.of(List.of(coordinator.address())))) {
            client.join(groups);
        }
        String writes = KEYS.stream().map(key -> "PUT " + key + " v\n").collect(Collectors.joining());
        assertThat(shell(writes + "RPUSH list a").err()).isEmpty();
    }

    @AfterAll
    static void stop() throws IOException {
        for (KvServer server : servers) {
            server.close();
        }
        coordinator.close();
    }

    @Test
    void dbsizeCountsAllShards() {
        assertThat(shell("dbsize")).isEqualTo(new Run(0, "(integer) 41\n", ""));
    }

    @Test
    void keysListsAllShards() {
        assertThat(texts(shell("keys key*"))).containsExactlyInAnyOrderElementsOf(KEYS);
        assertThat(shell("KEYS none*").out()).isEqualTo("(empty array)\n");
    }

    @Test
    void aLargePageContainsAllShards() {
        List<String> reply = texts(shell("scan 0 match key* count 1000"));
        assertThat(reply.get(0)).isEqualTo("0");
        assertThat(reply.subList(1, reply.size())).containsExactlyInAnyOrderElementsOf(KEYS);
        assertThat(texts(shell("SCAN 0 TYPE list"))).containsExactly("0", "list");
    }

    @Test
    void cursorsLeadThroughAllShards() {
        List<String> found = new ArrayList<>();
        String cursor = "0";
        int pages = 0;
        do {
            List<String> reply = texts(shell("SCAN " + cursor + " COUNT 8 TYPE string"));
            cursor = reply.get(0);
            found.addAll(reply.subList(1, reply.size()));
            pages++;
        } while (!cursor.equals("0"));
        assertThat(found).containsExactlyInAnyOrderElementsOf(KEYS);
        assertThat(pages).isGreaterThan(2);
    }

    @Test
    void reportsWrongArguments() {
        assertThat(shell("KEYS\nDBSIZE 1\nSCAN 0 COUNT\nSCAN -1 COUNT 5\nSCAN x COUNT 5"))
                .isEqualTo(new Run(1, "", """
                        invalid command: wrong number of arguments; write KEYS pattern
                        invalid command: wrong number of arguments; write DBSIZE
                        (error) ERR syntax error
                        (error) ERR invalid cursor
                        (error) ERR invalid cursor
                        """));
    }

    /** Returns the texts of a reply, which the shell prints in quotes. */
    private static List<String> texts(Run run) {
        assertThat(run.err()).isEmpty();
        return Pattern.compile("\"(.*)\"")
                .matcher(run.out())
                .results()
                .map(text -> text.group(1))
                .toList();
    }

    private static Run shell(String lines) {
        return Run.with(lines, "shell", "--coordinators", coordinator.address().toString(), "--timeout", "60s");
    }
}

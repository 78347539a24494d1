package io.raftkv.system.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.config.DatabaseLayout;
import io.raftkv.config.HostPort;
import io.raftkv.config.ReadPolicy;
import io.raftkv.rdb.RdbReader;
import io.raftkv.rdb.RdbRecord;
import io.raftkv.resp.RespValue;
import io.raftkv.system.harness.FixedShards;
import io.raftkv.system.harness.RoutingClient;
import io.raftkv.system.harness.TestCluster;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The file that {@code redis-cli --rdb} gets. {@code ImportIT} has the real program, and lets Redis load the file. */
@Tag("full")
class SyncTest {
    private static final String LIBRARY = "#!lua name=l\nredis.register_function('f', function() return 1 end)";

    @TempDir
    Path folder;

    /** Returns the keys as {@code database/key}, and {@code library} for each library. */
    private static List<String> download(HostPort server, String before) throws IOException {
        try (Socket socket = new Socket("127.0.0.1", server.port())) {
            socket.setSoTimeout(60_000);
            socket.getOutputStream().write((before + "SYNC\r\n").getBytes(StandardCharsets.US_ASCII));
            String all = new String(socket.getInputStream().readAllBytes(), StandardCharsets.ISO_8859_1);
            Matcher file = Pattern.compile("(?s)(?:\\+OK\r\n)*\\$EOF:(\\w{40})\r\n(.*)\\1")
                    .matcher(all);
            assertThat(file.matches()).as("%.200s", all).isTrue();
            List<String> found = new ArrayList<>();
            int[] database = {0};
            RdbReader.read(
                    new ByteArrayInputStream(file.group(2).getBytes(StandardCharsets.ISO_8859_1)), 1 << 30, next -> {
                        if (next instanceof RdbRecord.Database selected) {
                            database[0] = selected.number();
                        } else if (next instanceof RdbRecord.Value value) {
                            found.add(database[0] + "/" + new String(value.key(), StandardCharsets.UTF_8));
                        } else if (next instanceof RdbRecord.Library) {
                            found.add("library");
                        }
                    });
            return found;
        }
    }

    /** The last server has no replica. */
    @Test
    void eachServerSendsAllDatabasesAndItsOwnShards() throws Exception {
        try (TestCluster cluster = FixedShards.cluster(folder, 3, 1, 4, ReadPolicy.STRICT, DatabaseLayout.SPREAD)
                        .startAll();
                RoutingClient clients = new RoutingClient()) {
            List<String> ofDatabases = new ArrayList<>(List.of("library"));
            List<String> ofCluster = new ArrayList<>();
            for (int i = 0; i < 16; i++) {
                assertThat(clients.call(cluster.plain(0), "SELECT", "" + i)).isEqualTo(RespValue.ok());
                assertThat(clients.call(cluster.plain(0), "SET", "k" + i, "v".repeat(i * i * 10_000)))
                        .isEqualTo(RespValue.ok());
                assertThat(clients.call(cluster.address(0), "SET", "c" + i, "v"))
                        .isEqualTo(RespValue.ok());
                ofDatabases.add(i + "/k" + i);
                ofCluster.add("0/c" + i);
            }
            assertThat(clients.call(cluster.plain(0), "FUNCTION", "LOAD", "REPLACE", LIBRARY)
                            .asText())
                    .isEqualTo("l");

            for (int server = 0; server < 4; server++) {
                assertThat(download(cluster.plain(server), "")).containsExactlyInAnyOrderElementsOf(ofDatabases);
            }
            assertThat(download(cluster.plain(3), "REPLCONF rdb-filter-only functions\r\n"))
                    .containsExactly("library");
            // Leaders may still change.
            await().ignoreExceptions().untilAsserted(() -> {
                List<String> found = new ArrayList<>();
                for (int server = 0; server < 4; server++) {
                    found.addAll(download(cluster.address(server), ""));
                }
                assertThat(found)
                        .filteredOn(name -> !name.equals("library"))
                        .containsExactlyInAnyOrderElementsOf(ofCluster);
            });
        }
    }

    @Test
    void aReplicaOfRedisIsRefused() throws Exception {
        try (TestCluster cluster = FixedShards.cluster(folder, 1, 1).startAll();
                RoutingClient clients = new RoutingClient()) {
            assertThat(clients.ask(cluster.plain(0), "REPLCONF", "listening-port", "6380")
                            .isError())
                    .isTrue();
            assertThat(clients.ask(cluster.plain(0), "SYNC").errorMessage()).contains("cannot replicate");
        }
    }
}

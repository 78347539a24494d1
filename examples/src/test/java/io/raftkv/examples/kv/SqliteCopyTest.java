package io.raftkv.examples.kv;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.kvclient.KvClient;
import io.raftkv.testing.RaftKvExtension;
import io.raftkv.testing.TestingCluster;
import io.raftkv.testkit.Patience;
import io.raftkv.testkit.Project;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

@Timeout(180)
@Tag("full")
@ExtendWith(RaftKvExtension.class)
class SqliteCopyTest {

    @TempDir
    Path folder;

    @Test
    void theTableFollowsTheHashesThroughRestartsAndGaps(TestingCluster cluster) throws Exception {
        try (KvClient client = KvClient.connect(cluster.clientConfig())) {
            send(client, "HSET user:1 name ada", "HSET other name x", "RKV.FEED ON PREFIX user:");
            copyUntil(cluster, "user:1 name 3");

            send(client, "HSET user:2 bio " + "x".repeat(5_000), "HSET user:1 city rome", "HDEL user:1 name");
            copyUntil(cluster, "user:1 city 4", "user:2 bio 5000");

            send(client, "FLUSHALL", "HSET user:3 a b", "HSET user:4 a b", "SET user:4 text");
            copyUntil(cluster, "user:3 a 1");

            send(client, "DEL user:3", "HSET user:5 a bc", "RKV.FEED ON RESTART");
            copyUntil(cluster, "user:5 a 2");
        }
    }

    @Test
    void theManualShowsCodeThatIsCompiled() throws IOException {
        String shown =
                Files.readString(Project.ROOT.resolve("docs/use/changes.md")).split("```java", -1)[1];

        assertThat(Files.readString(Path.of("src/main/java/io/raftkv/examples/kv/SqliteCopy.java")))
                .containsIgnoringWhitespaces(shown.substring(0, shown.indexOf("```")));
    }

    private static void send(KvClient client, String... lines) {
        for (String line : lines) {
            assertThat(client.command(line.split(" ")).isError()).as(line).isFalse();
        }
    }

    /** Runs the example until the table has these rows, each with the length of its value. */
    private void copyUntil(TestingCluster cluster, String... rows) throws Exception {
        String file = folder.resolve("users.db").toString();
        KvClient client = KvClient.connect(cluster.clientConfig());
        try (SqliteCopy copy = new SqliteCopy(client, file)) {
            CompletableFuture<Void> run = new CompletableFuture<>();
            new Thread(() -> {
                        try {
                            copy.run();
                            run.complete(null);
                        } catch (SQLException | RuntimeException e) {
                            run.completeExceptionally(e);
                        }
                    })
                    .start();
            try (client) {
                await().untilAsserted(() -> assertThat(rowsIn(file)).containsExactly(rows));
            }
            // The client may have been closed between two calls of the example.
            assertThat(Patience.<String>get(
                            run.handle((done, failure) -> failure == null ? "closed" : failure.getMessage())))
                    .contains("closed");
        }
    }

    private static List<String> rowsIn(String file) throws SQLException {
        List<String> rows = new ArrayList<>();
        try (Connection sql = DriverManager.getConnection("jdbc:sqlite:" + file);
                Statement query = sql.createStatement();
                ResultSet found = query.executeQuery(
                        "SELECT key || ' ' || field || ' ' || length(value) FROM users ORDER BY key, field")) {
            while (found.next()) {
                rows.add(found.getString(1));
            }
        }
        return rows;
    }
}

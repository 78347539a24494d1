package io.raftkv.system.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.config.HostPort;
import io.raftkv.system.harness.FixedShards;
import io.raftkv.system.harness.TestCluster;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Reads the pages for operators of real servers. */
@Tag("full")
class AdminPagesTest {
    private static final HttpClient HTTP = HttpClient.newHttpClient();

    @TempDir
    Path folder;

    static String get(HostPort address, String page) {
        try {
            URI uri = URI.create("http://" + address + page);
            return HTTP.send(HttpRequest.newBuilder(uri).build(), BodyHandlers.ofString())
                    .body();
        } catch (IOException e) {
            throw new AssertionError(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError(e);
        }
    }

    @Test
    void aServerIsReadyWhileItsShardsHaveLeaders() throws IOException {
        List<HostPort> admin = List.of(TestCluster.freeAddress(), TestCluster.freeAddress(), TestCluster.freeAddress());
        try (TestCluster cluster = FixedShards.cluster(folder, 3, 2)) {
            for (int i = 0; i < 3; i++) {
                cluster.start(
                        i,
                        cluster.config(i).toBuilder().set("admin", admin.get(i)).build());
            }
            for (HostPort server : admin) {
                await().until(() -> get(server, "/readyz").equals("ok\n"));
                await().until(() -> get(server, "/readyz/plain").equals("ok\n"));
            }
            await().until(() -> get(admin.get(0), "/readyz?verbose").equals("[+]2 shards ok\n"));
            cluster.stop(1);
            cluster.stop(2);
            await().until(() -> get(admin.get(0), "/readyz")
                    .equals("[-]shard 0: no leader\n[-]shard 1: no leader\n[+]0 shards ok\n"));
            assertThat(get(admin.get(0), "/metrics"))
                    .contains("\nraftkv_server_has_leader 0.0\n", "\nraftkv_replicas{state=\"leaderless\"} 2.0\n");
            assertThat(get(admin.get(0), "/readyz/server")).startsWith("[-]shard 0: no leader");
            assertThat(get(admin.get(0), "/readyz/plain")).startsWith("[-]plain port");
            assertThat(get(admin.get(0), "/livez")).isEqualTo("ok\n"); // A restart would not help.
        }
    }
}

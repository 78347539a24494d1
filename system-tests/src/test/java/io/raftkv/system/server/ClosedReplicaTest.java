package io.raftkv.system.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.config.HostPort;
import io.raftkv.protocol.KeySlot;
import io.raftkv.resp.RespValue;
import io.raftkv.system.harness.FixedShards;
import io.raftkv.system.harness.RoutingClient;
import io.raftkv.system.harness.TestCluster;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Servers with two shards restart with a heap that is too small for their data. */
@Timeout(180)
class ClosedReplicaTest {
    private static final long LARGE = 256 << 20;
    private static final long SMALL = 16 << 20;
    private static final String VALUE = "x".repeat(250_000);
    private static final String LARGE_SCRIPT = """
            local parts = {}
            for i = 1, 100 do parts[i] = string.rep('x', 250000) end
            return redis.call('append', KEYS[1], parts[1])
            """;

    private final RoutingClient client = new RoutingClient();

    @TempDir
    Path folder;

    @AfterEach
    void closeClient() {
        client.close();
    }

    @Test
    @Tag("full")
    void aServerStartsWithoutAReplicaAndOpensItWhenThereIsRoom() throws Exception {
        try (TestCluster cluster = FixedShards.cluster(folder, 1, 2)) {
            HostPort server = cluster.address(0);
            cluster.startWithHeap(0, LARGE);
            fill(server, 0, 24);
            fill(server, 1, 24);
            client.ask(server, "BGSAVE");
            await().until(() -> row(server, 0).get("snapshot").asLong() > 0
                    && row(server, 1).get("snapshot").asLong() > 0);
            cluster.stop(0);

            cluster.startWithHeap(0, SMALL);

            assertThat(state(server, 1)).matches("closed: the replica needs at least .* are free; raise -Xmx.*");
            assertThat(client.ask(server, "GET", key(1, 0)).errorMessage())
                    .startsWith("CLUSTERDOWN ")
                    .contains("raise -Xmx");
            assertThat(client.ask(server, "RKV.METRICS").asText()).contains("raftkv_replicas{state=\"closed\"} 1");
            empty(server, 0, 24);
            await().until(() -> state(server, 1).equals("serving"));
            assertAllIsThere(server, 1, 24);
        }
    }

    /** The script needs more than maxmemory, and the server must run it again. */
    @Test
    @Tag("full")
    void aBusyCacheMakesRoomForALongWriteOfAShardThatIsDown() throws Exception {
        try (TestCluster cluster = FixedShards.cluster(folder, 1, 2)) {
            HostPort server = cluster.address(0);
            cluster.startWithHeap(0, 2 * LARGE); // With less, a snapshot would follow the script.
            cache(server, 120);
            fill(server, 1, 2);
            // With a key that may be evicted, the other shard would wait for this one.
            assertThat(client.call(server, "SET", key(1, 3), VALUE, "EX", "3600"))
                    .isEqualTo(RespValue.ok());
            client.ask(server, "BGSAVE");
            await().until(() -> row(server, 0).get("snapshot").asLong() > 0
                    && row(server, 1).get("snapshot").asLong() > 0);
            assertThat(client.call(server, "EVAL", LARGE_SCRIPT, "1", key(1, 2)))
                    .isEqualTo(RespValue.integer(VALUE.length()));
            restart(cluster, 0, 4 * SMALL);
            await().until(() -> state(server, 1).startsWith("closed: "));

            assertThat(client.ask(server, "CONFIG", "SET", "maxmemory", "30mb", "maxmemory-policy", "volatile-lru"))
                    .isEqualTo(RespValue.ok());

            await().until(() -> {
                cache(server, 120);
                return state(server, 1).equals("serving");
            });
            assertAllIsThere(server, 1, 3);
        }
    }

    @Test
    @Tag("full")
    @Tag("soak")
    void aReplicaThatCanNeverFitTakesTheSmallerStateOfItsLeader() throws Exception {
        try (TestCluster cluster = filled()) {
            restart(cluster, 2, SMALL);
            awaitClosed(cluster.address(2));

            empty(cluster.address(0), 0, 60);
            fill(cluster.address(0), 0, 2);

            await().until(() -> row(cluster.address(2), 0).get("keys").asLong() == 2
                    && row(cluster.address(2), 0).get("recovering").asLong() == 0);
            cluster.stop(0);
            assertAllIsThere(cluster.address(1), 0, 2);
        }
    }

    @Test
    @Tag("full")
    @Tag("soak")
    void aServerWithAClosedReplicaRedirectsOnlyWhileThereIsALeader() throws Exception {
        try (TestCluster cluster = new TestCluster(folder, 3).startCoordinator(2)) {
            for (int server = 0; server < 3; server++) {
                cluster.startWithHeap(server, LARGE);
            }
            cluster.joinInGroupsOf(3);
            fill(cluster.address(0), 0, 60);
            HostPort closed = cluster.address(2);
            restart(cluster, 2, SMALL);
            awaitClosed(closed);

            await().untilAsserted(() -> assertThat(
                            client.ask(closed, "STRLEN", key(0, 0)).errorMessage())
                    .startsWith("MOVED "));
            assertAllIsThere(closed, 0, 60);

            int follower = state(cluster.address(0), 0).equals("serving") ? 1 : 0;
            restart(cluster, follower, SMALL);
            awaitClosed(cluster.address(follower));

            await().untilAsserted(() -> assertThat(
                            client.ask(closed, "STRLEN", key(0, 0)).errorMessage())
                    .startsWith("CLUSTERDOWN ")
                    .contains("raise -Xmx"));
        }
    }

    @Test
    @Tag("full")
    @Tag("soak")
    void largerHeapsBringBackAShardThatTwoServersHaveClosed() throws Exception {
        try (TestCluster cluster = filled()) {
            restart(cluster, 1, SMALL);
            restart(cluster, 2, SMALL);
            awaitClosed(cluster.address(1));
            awaitClosed(cluster.address(2));
            cluster.stop(0);
            restart(cluster, 1, LARGE);
            restart(cluster, 2, LARGE);

            assertAllIsThere(cluster.address(1), 0, 60);
        }
    }

    @Test
    @Tag("full")
    void bothPortsNameTheRemedyIfNoReplicaFits() throws Exception {
        try (TestCluster cluster = new TestCluster(folder, 2).startCoordinator(2)) {
            cluster.startWithHeap(0, LARGE);
            cluster.startWithHeap(1, LARGE);
            cluster.joinInGroupsOf(2);
            fill(cluster.address(0), 0, 60);
            // Without a snapshot, a replica grows only when a leader has committed its log.
            for (HostPort server : cluster.addresses()) {
                await().until(() -> row(server, 0).get("keys").asLong() == 60);
                long applied = row(server, 0).get("applied").asLong();
                assertThat(client.ask(server, "BGSAVE").isError()).isFalse();
                await().until(() -> row(server, 0).get("snapshot").asLong() >= applied);
            }
            restart(cluster, 0, SMALL);
            restart(cluster, 1, SMALL);

            for (HostPort server : cluster.addresses()) {
                await().untilAsserted(() -> assertThat(
                                client.ask(server, "STRLEN", key(0, 0)).toString())
                        .contains("CLUSTERDOWN ", "raise -Xmx"));
            }
            assertThat(client.ask(cluster.plain(1), "FLUSHALL").errorMessage())
                    .startsWith("CLUSTERDOWN ")
                    .contains("raise -Xmx");
        }
    }

    private TestCluster filled() throws Exception {
        TestCluster cluster = FixedShards.cluster(folder, 3, 2);
        for (int server = 0; server < 3; server++) {
            cluster.startWithHeap(server, LARGE);
        }
        fill(cluster.address(0), 0, 60);
        for (int server = 0; server < 3; server++) {
            HostPort address = cluster.address(server);
            await().until(() -> row(address, 0).get("keys").asLong() == 60);
        }
        return cluster;
    }

    private static void restart(TestCluster cluster, int server, long heapBytes) throws Exception {
        cluster.stop(server);
        cluster.startWithHeap(server, heapBytes);
    }

    private void awaitClosed(HostPort server) {
        await().until(() -> state(server, 0).startsWith("closed: "));
    }

    private void fill(HostPort server, int shard, int keys) throws Exception {
        for (int i = 0; i < keys; i++) {
            assertThat(client.call(server, "SET", key(shard, i), VALUE)).isEqualTo(RespValue.ok());
        }
    }

    /** Writes keys with a deadline to shard 0. A cache may refuse them while it evicts. */
    private void cache(HostPort server, int keys) throws Exception {
        for (int i = 0; i < keys; i++) {
            assertThat(client.call(server, "SET", key(0, i), VALUE, "EX", "3600"))
                    .matches(reply -> !reply.isError() || reply.errorMessage().startsWith("OOM "));
        }
    }

    private void empty(HostPort server, int shard, int keys) throws Exception {
        for (int i = 0; i < keys; i++) {
            assertThat(client.call(server, "DEL", key(shard, i)).isError()).isFalse();
        }
    }

    private void assertAllIsThere(HostPort server, int shard, int keys) throws Exception {
        for (int i = 0; i < keys; i++) {
            assertThat(client.call(server, "STRLEN", key(shard, i))).isEqualTo(RespValue.integer(VALUE.length()));
        }
    }

    private static String key(int shard, int number) {
        for (char tag = 'a'; ; tag++) {
            if (KeySlot.shardOf(KeySlot.of(String.valueOf(tag)), 2) == shard) {
                return "{" + tag + "}" + number;
            }
        }
    }

    private Map<String, RespValue> row(HostPort server, int shard) throws Exception {
        return client.ask(server, "RKV.STATUS").asList().get(shard).asMap();
    }

    private String state(HostPort server, int shard) throws Exception {
        return row(server, shard).get("state").asText();
    }
}

package io.raftkv.system.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.callback.CoordinatorClient;
import io.raftkv.net.SocketIo;
import io.raftkv.overview.ClusterView;
import io.raftkv.overview.ReplicaReader;
import io.raftkv.protocol.Plan;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import io.raftkv.system.harness.RoutingClient;
import io.raftkv.system.harness.TestCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Zones and spare servers with a real coordinator. */
@Tag("full")
class SpareServersTest {
    @TempDir
    Path root;

    private TestCluster cluster;

    @BeforeEach
    void startCoordinator() throws Exception {
        cluster = new TestCluster(root, 4).startCoordinator(2).set("spare", true);
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    /** The last server has the zone of the first one. */
    private void start(int server, String folder) throws IOException {
        cluster.start(
                server,
                cluster.config(server).toBuilder()
                        .set("data", root.resolve(folder))
                        .set("zone", "zone-" + server % 3)
                        .build());
    }

    private SortedMap<Integer, List<String>> group(Integer... servers) {
        return new TreeMap<>(Map.of(
                1,
                Stream.of(servers)
                        .map(server -> cluster.address(server).toString())
                        .toList()));
    }

    private void awaitVoters(CoordinatorClient client, Integer... servers) {
        await().untilAsserted(() -> {
            List<Long> ids =
                    group(servers).get(1).stream().map(client.servers()::get).toList();
            assertThat(client.placements()).hasSize(2).allSatisfy(shard -> assertThat(shard.voters())
                    .containsOnlyKeys(ids));
        });
    }

    /** Otherwise a rolling restart would wait for a server that was replaced. */
    private static Set<String> serversOfStatus(CoordinatorClient client) {
        EventLoopGroup loops = SocketIo.newLoops(1, new DefaultThreadFactory("test-loop", true));
        try (ReplicaReader reader = new ReplicaReader(loops, RespClient.Options.DEFAULT)) {
            ClusterView view = ClusterView.read(client, reader);
            return Stream.concat(view.replicas().keySet().stream(), view.silent().keySet().stream())
                    .collect(Collectors.toSet());
        } finally {
            loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
        }
    }

    @Test
    void serversTakeThePlacesOfDeadOnesAndAFalseAlarmCostsOnlyACopy() throws Exception {
        try (CoordinatorClient client = CoordinatorClient.open(cluster.clientConfig());
                RoutingClient clients = new RoutingClient()) {
            for (int server = 0; server < 4; server++) {
                start(server, "folder-" + server);
            }
            await().until(() -> client.alive("kv").size() == 4);
            assertThat(clients.ask(cluster.address(1), "INFO", "server").asText())
                    .contains("availability_zone:zone-1\r\n");
            assertThat(clients.ask(cluster.address(1), "HELLO").asMap())
                    .containsEntry("availability_zone", RespValue.bulk("zone-1"));
            assertThatThrownBy(() -> client.join(group(0, 1, 3))).hasMessageContaining("loss of zone zone-0");
            client.join(group(0, 1, 2));
            assertThat(clients.call(cluster.address(0), "SET", "a", "1")).isEqualTo(RespValue.ok());

            client.setReplaceAfterMs(1_000);
            cluster.stop(0);
            awaitVoters(client, 3, 1, 2);

            assertThat(serversOfStatus(client))
                    .doesNotContain(cluster.address(0).toString());

            start(0, "folder-0");
            await().until(() -> client.plan().servers().stream().anyMatch(Plan.Server::isSpare));
            await().until(() ->
                    clients.ask(cluster.address(0), "RKV.STATUS").asList().isEmpty());

            // The spare server has the wrong zone for this place.
            long lost = client.servers().get(cluster.address(1).toString());
            client.setReplaceAfterMs(0);
            cluster.stop(1);
            start(1, "empty");
            await().until(() -> clients.ask(cluster.address(1), "RKV.STATUS").isError());
            client.setReplaceAfterMs(1_000);
            await().until(() -> client.servers().getOrDefault(cluster.address(1).toString(), lost) != lost);
            awaitVoters(client, 3, 1, 2);
            assertThat(client.plan().done())
                    .extracting(Plan.Done::action)
                    .containsExactly(
                            "replace " + cluster.address(0) + " by " + cluster.address(3),
                            "replace " + cluster.address(1) + " by the empty server at its address");

            client.setReplaceAfterMs(0);
            cluster.stop(2);
            assertThat(clients.call(cluster.address(1), "GET", "a")).isEqualTo(RespValue.bulk("1"));
        }
    }
}

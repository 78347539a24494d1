package io.raftkv.kvserver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.callback.ClientConfig;
import io.raftkv.callback.CoordinatorClient;
import io.raftkv.config.CoordinatorConfig;
import io.raftkv.config.HostPort;
import io.raftkv.config.ServerConfig;
import io.raftkv.coordinator.Coordinator;
import io.raftkv.net.SocketIo;
import io.raftkv.overview.ClusterView;
import io.raftkv.overview.ReplicaReader;
import io.raftkv.protocol.Plan;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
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

    private final List<HostPort> addresses =
            Stream.generate(FreePorts::nextAddress).limit(4).toList();
    private final Map<Integer, KvServer> running = new TreeMap<>();
    private Coordinator coordinator;

    @BeforeEach
    void startCoordinator() throws Exception {
        HostPort address = FreePorts.nextAddress();
        coordinator = Coordinator.start(CoordinatorConfig.builder()
                .set("ip", address)
                .set("clusterSize", 1)
                .set("clusterName", "spares-" + address.port())
                .set("shards", 2)
                .set("data", root.resolve("coordinator"))
                .build());
    }

    @AfterEach
    void stop() {
        running.values().forEach(KvServer::close);
        coordinator.close();
    }

    /** The last server has the zone of the first one. */
    private void start(int server, String folder) throws IOException {
        running.put(
                server,
                KvServer.start(ServerConfig.builder()
                        .set("ip", addresses.get(server))
                        .set("data", root.resolve(folder))
                        .set("engine", TestEngine.of(server))
                        .set("coordinator", List.of(coordinator.address()))
                        .set("zone", "zone-" + server % 3)
                        .set("spare", true)
                        .build()));
    }

    private SortedMap<Integer, List<String>> group(Integer... servers) {
        return new TreeMap<>(Map.of(
                1,
                Stream.of(servers)
                        .map(server -> addresses.get(server).toString())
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
        try (CoordinatorClient client = CoordinatorClient.open(ClientConfig.of(List.of(coordinator.address())));
                RoutingClient clients = new RoutingClient()) {
            for (int server = 0; server < 4; server++) {
                start(server, "folder-" + server);
            }
            await().until(() -> client.alive("kv").size() == 4);
            assertThat(clients.ask(addresses.get(1), "INFO", "server").asText())
                    .contains("availability_zone:zone-1\r\n");
            assertThat(clients.ask(addresses.get(1), "HELLO").asMap())
                    .containsEntry("availability_zone", RespValue.bulk("zone-1"));
            assertThatThrownBy(() -> client.join(group(0, 1, 3))).hasMessageContaining("loss of zone zone-0");
            client.join(group(0, 1, 2));
            assertThat(clients.call(addresses.get(0), "SET", "a", "1")).isEqualTo(RespValue.ok());

            client.setReplaceAfterMs(1_000);
            running.remove(0).close();
            awaitVoters(client, 3, 1, 2);

            assertThat(serversOfStatus(client)).doesNotContain(addresses.get(0).toString());

            start(0, "folder-0");
            await().until(() -> client.plan().servers().stream().anyMatch(Plan.Server::isSpare));
            await().until(() ->
                    clients.ask(addresses.get(0), "RKV.STATUS").asList().isEmpty());

            // The spare server has the wrong zone for this place.
            long lost = client.servers().get(addresses.get(1).toString());
            client.setReplaceAfterMs(0);
            running.remove(1).close();
            start(1, "empty");
            await().until(() -> clients.ask(addresses.get(1), "RKV.STATUS").isError());
            client.setReplaceAfterMs(1_000);
            await().until(() -> client.servers().getOrDefault(addresses.get(1).toString(), lost) != lost);
            awaitVoters(client, 3, 1, 2);
            assertThat(client.plan().done())
                    .extracting(Plan.Done::action)
                    .containsExactly(
                            "replace " + addresses.get(0) + " by " + addresses.get(3),
                            "replace " + addresses.get(1) + " by the empty server at its address");

            client.setReplaceAfterMs(0);
            running.remove(2).close();
            assertThat(clients.call(addresses.get(1), "GET", "a")).isEqualTo(RespValue.bulk("1"));
        }
    }
}

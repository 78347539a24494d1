package io.raftkv.system.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.callback.ClientConfig;
import io.raftkv.callback.CoordinatorClient;
import io.raftkv.config.CoordinatorConfig;
import io.raftkv.config.HostPort;
import io.raftkv.config.ServerConfig;
import io.raftkv.coordinator.Coordinator;
import io.raftkv.kvserver.KvServer;
import io.raftkv.resp.RespValue;
import io.raftkv.system.harness.RoutingClient;
import io.raftkv.testkit.FreePorts;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** No request of a user may stop a process, or prevent its restart. */
@Timeout(180)
@Tag("full")
class HostileUsersTest {
    private static final long SEED = Long.getLong("hostile.seed", 1);

    @TempDir
    private Path root;

    private final HostPort coordinatorAddress = new HostPort("localhost", FreePorts.next());
    private final HostPort serverAddress = new HostPort("localhost", FreePorts.next());
    private final HostPort plainAddress = new HostPort("localhost", FreePorts.next());

    private Coordinator startCoordinator() throws Exception {
        return Coordinator.start(CoordinatorConfig.builder()
                .set("ip", coordinatorAddress)
                .set("clusterSize", 1)
                .set("clusterName", "hostile-" + coordinatorAddress.port())
                .set("shards", 2)
                .set("data", root.resolve("coordinator"))
                .build());
    }

    private KvServer startServer() throws Exception {
        return KvServer.start(ServerConfig.builder()
                .set("ip", serverAddress)
                .set("plain", plainAddress.port())
                .set("data", root.resolve("server"))
                .set("coordinator", List.of(coordinatorAddress))
                .set("ioThreads", 1)
                .set("heartbeatMs", 50)
                .set("electionMinMs", 200)
                .set("electionMaxMs", 400)
                .build());
    }

    @Test
    void noArgumentsOfAnyCommandEndAProcessOrPreventItsRestart() throws Exception {
        try (RoutingClient clients = new RoutingClient()) {
            try (Coordinator coordinator = startCoordinator();
                    KvServer server = startServer();
                    CoordinatorClient client = CoordinatorClient.open(ClientConfig.of(List.of(coordinatorAddress)))) {
                client.join(new TreeMap<>(Map.of(1, List.of("LOCALHOST:" + serverAddress.port()))));
                set(clients, "before");
                // Servers store such a slot on disk, even if an operator has written it by mistake.
                client.setSlot("kv", 42, "", false);
                assertThat(new HostileClient(clients, coordinatorAddress, SEED).attack())
                        .isGreaterThan(500);
                assertThat(new HostileClient(clients, serverAddress, SEED).attack())
                        .isGreaterThan(500);
                set(clients, "after");
                client.setSlot("other", 0, "after", false);
                assertThat(coordinator.failure()).isNotDone();
                assertThat(server.failure()).isNotDone();
            }
            try (Coordinator coordinator = startCoordinator();
                    KvServer server = startServer();
                    CoordinatorClient client = CoordinatorClient.open(ClientConfig.of(List.of(coordinatorAddress)))) {
                set(clients, "restarted");
                assertThat(clients.ask(serverAddress, "GET", "after")).isEqualTo(RespValue.bulk("1"));
                assertThat(client.slots("other")).contains("after");
                await().untilAsserted(() -> assertThat(client.alive("kv")).contains(serverAddress.toString()));
                assertThat(coordinator.failure()).isNotDone();
                assertThat(server.failure()).isNotDone();
            }
        }
    }

    /** Also the replicas must survive what the server sends to the log for clients without cluster support. */
    @Test
    void clientsWithoutClusterSupportDoNoHarmEither() throws Exception {
        try (Coordinator coordinator = startCoordinator();
                RoutingClient clients = new RoutingClient()) {
            try (KvServer server = startServer();
                    CoordinatorClient client = CoordinatorClient.open(ClientConfig.of(List.of(coordinatorAddress)))) {
                client.join(new TreeMap<>(Map.of(1, List.of("LOCALHOST:" + serverAddress.port()))));
                set(clients, "before");
                assertThat(new HostileClient(clients, plainAddress, SEED).attack())
                        .isGreaterThan(500);
                assertThat(server.failure()).isNotDone();
            }
            try (KvServer server = startServer()) {
                set(clients, "restarted");
                assertThat(server.failure()).isNotDone();
                assertThat(coordinator.failure()).isNotDone();
            }
        }
    }

    private void set(RoutingClient clients, String key) throws Exception {
        assertThat(clients.call(serverAddress, "SET", key, "1")).isEqualTo(RespValue.ok());
    }
}

package io.raftkv.system.pressure;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.callback.ClientConfig;
import io.raftkv.callback.CoordinatorClient;
import io.raftkv.protocol.CoordinatorNodes;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A new leader of the coordinator sends entries and heartbeats to the lost one, for as long as that is lost. */
@Tag("full")
@Tag("alone")
@Tag("soak")
class LostCoordinatorIT {
    /** Each read sends a heartbeat. An idle leader sends so many in 100 minutes. */
    private static final int READS = 60_000;

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theFramesToALostNodeDoNotFillTheHeap(boolean isKilled, @TempDir Path folder) throws Exception {
        try (Cluster cluster = new Cluster(Setup.smallCache("").withNodes(), folder)) {
            cluster.start();
            int lost = leader(cluster);
            int port = cluster.group().get(lost);
            List<Integer> others = List.of((lost + 1) % 3, (lost + 2) % 3);
            if (isKilled) {
                cluster.kill(port);
            } else {
                cluster.signal(port, "STOP");
            }

            cluster.eventually(
                    "the others serve",
                    () -> writeAndRead(cluster.coordinatorPorts().get(others.get(0))));

            for (int other : others) {
                assertThat(Audit.difference(cluster, cluster.group().get(other)))
                        .isEmpty();
            }
            if (isKilled) {
                cluster.startServer(port);
            } else {
                cluster.signal(port, "CONT");
            }
            cluster.kill(cluster.group().get(others.get(0)));
            cluster.eventually("the lost node serves again", () -> {
                try (Connection connection = connect(cluster.coordinatorPorts().get(lost))) {
                    return connection.require("SETSLOT", "lost", 0, "back");
                }
            });
            cluster.assertNeverOutOfMemory();
        }
    }

    private static int leader(Cluster cluster) {
        try (CoordinatorClient client = CoordinatorClient.open(ClientConfig.of(cluster.coordinators()))) {
            CoordinatorNodes.Row leader = client.nodes().nodes().stream()
                    .filter(row -> row.state().equals("leader"))
                    .findFirst()
                    .orElseThrow();
            return List.of(cluster.coordinators().split(",")).indexOf(leader.address());
        }
    }

    private static Connection connect(int port) throws IOException {
        return new Connection(port).tolerate("NOLEADER|BUSY|TIMEOUT");
    }

    private static boolean writeAndRead(int port) throws IOException {
        try (Connection connection = connect(port)) {
            for (int slot = 1; slot <= 5; slot++) {
                connection.require("SETSLOT", "lost", slot, "x".repeat(60_000));
            }
            for (int i = 0; i < READS; i++) {
                connection.require("SLOTS", "empty");
            }
            return true;
        }
    }
}

package io.raftkv.system.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.callback.ClientConfig;
import io.raftkv.callback.CoordinatorClient;
import io.raftkv.callback.ServiceClient;
import io.raftkv.net.SocketIo;
import io.raftkv.system.harness.Processes;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three coordinators run for a quarter of their time. Their clients and a KV server have the default time-outs. */
@Tag("full")
@Tag("alone")
class ThrottledCoordinatorIT {
    private static final int CLIENTS = Integer.getInteger("throttle.clients", 50);
    private static final Duration TIME = Duration.ofSeconds(Integer.getInteger("throttle.seconds", 6));
    /** They differ, so that the pauses of the nodes overlap in all ways. */
    private static final List<Integer> PERIODS_MS = List.of(400, 448, 500);

    @Test
    void noSessionEnds(@TempDir Path folder) throws Exception {
        EventLoopGroup loops = SocketIo.newLoops(2, new DefaultThreadFactory("test-loop", true));
        List<ServiceClient> clients = new ArrayList<>();
        try (Processes cluster = new Processes(folder, 3, 1, 1).startAll()) {
            ClientConfig config = ClientConfig.of(cluster.coordinators());
            for (int i = 0; i < CLIENTS; i++) {
                clients.add(ServiceClient.connect(config, loops, ForkJoinPool.commonPool()));
                clients.get(i).register("client:" + i);
            }
            try (CoordinatorClient operator = CoordinatorClient.open(config)) {
                var members = operator.members(config.service());
                var servers = operator.members("kv");

                throttle(cluster, clients);

                assertThat(operator.members(config.service())).hasSize(CLIENTS).isEqualTo(members);
                assertThat(operator.members("kv")).hasSize(1).isEqualTo(servers);
            }
            clients.forEach(ServiceClient::close);
        } finally {
            loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
        }
    }

    private static void throttle(Processes cluster, List<ServiceClient> clients) throws Exception {
        List<Long> sessions = clients.stream().map(ServiceClient::sessionId).toList();
        List<AutoCloseable> throttles = new ArrayList<>();
        for (int i = 0; i < PERIODS_MS.size(); i++) {
            throttles.add(cluster.throttle(cluster.coordinatorPorts().get(i), PERIODS_MS.get(i)));
        }
        Processes.patiently().atMost(TIME.plusMinutes(1)).during(TIME).until(() -> clients.stream()
                .map(ServiceClient::sessionId)
                .toList()
                .equals(sessions));
        for (AutoCloseable throttle : throttles) {
            throttle.close();
        }
    }
}

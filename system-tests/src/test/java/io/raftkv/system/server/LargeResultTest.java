package io.raftkv.system.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.config.HostPort;
import io.raftkv.resp.RespValue;
import io.raftkv.system.harness.RoutingClient;
import io.raftkv.system.harness.TestCluster;
import java.nio.file.Path;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code LargeResultsIT} has the same with many clients and small heaps. */
class LargeResultTest {
    private static final int ELEMENTS = 100_000;

    @Test
    @Tag("full")
    void aLargeResultArrivesThroughEachServerAndLeavesTheSessions(@TempDir Path folder) throws Exception {
        try (TestCluster cluster = new TestCluster(folder, 2).startCoordinator(1);
                RoutingClient client = new RoutingClient()) {
            cluster.start(0);
            cluster.start(1);
            cluster.joinInGroupsOf(2);
            String script =
                    "redis.call('incr', 'runs') local t = {} for i = 1, ARGV[1] do t[i] = 'element ' .. i end return t";
            RespValue expected = RespValue.array(IntStream.rangeClosed(1, ELEMENTS)
                    .mapToObj(number -> RespValue.bulk("element " + number))
                    .toList());

            for (int run = 0; run < 4; run++) {
                assertThat(client.ask(cluster.plain(run % 2), "EVAL", script, "0", String.valueOf(ELEMENTS)))
                        .isEqualTo(expected);
            }

            assertThat(client.ask(cluster.plain(0), "GET", "runs").asText()).isEqualTo("4");
            for (HostPort server : cluster.addresses()) {
                await().untilAsserted(() -> assertThat(client.ask(server, "RKV.STATUS")
                                .asList()
                                .get(0)
                                .asMap()
                                .get("session-bytes")
                                .asLong())
                        .isLessThan(ELEMENTS));
            }
        }
    }
}

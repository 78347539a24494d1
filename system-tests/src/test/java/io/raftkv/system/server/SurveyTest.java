package io.raftkv.system.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.config.MemoryLimit;
import io.raftkv.protocol.Plan;
import io.raftkv.system.harness.TestCluster;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Pipeline;
import redis.clients.jedis.util.SafeEncoder;

/** What a real server measures reaches a real coordinator. */
@Tag("full")
class SurveyTest {
    @Test
    void reportsTheUseOfAGroupAndTheMiddleOfAShard(@TempDir Path root) throws Exception {
        try (TestCluster cluster = new TestCluster(root, 1)
                        .startCoordinator(1)
                        .set("engine", "memory")
                        .set("maxmemory", MemoryLimit.parse("10mb"))
                        .startAll()
                        .joinInGroupsOf(1);
                Jedis jedis =
                        new Jedis(cluster.address(0).host(), cluster.address(0).port(), 30_000)) {
            await().ignoreExceptions().until(() -> jedis.set("first", "").equals("OK"));
            try (Pipeline pipeline = jedis.pipelined()) {
                IntStream.range(0, 2_000).forEach(i -> pipeline.set("key" + i, "x".repeat(1_000)));
            }

            await().untilAsserted(() -> {
                Plan.Group group = cluster.control().plan().groups().get(0);
                assertThat(group.bytes()).isGreaterThan(2_000_000);
                assertThat(group.spacePercent()).isBetween(19, 40);
                List<?> rows = (List<?>) jedis.sendCommand(() -> "RKV.STATUS".getBytes(StandardCharsets.UTF_8));
                List<?> row = (List<?>) SafeEncoder.encodeObject(rows.get(0));
                assertThat((Long) row.get(row.indexOf("middle") + 1)).isBetween(7_500L, 8_900L);
            });
        }
    }
}

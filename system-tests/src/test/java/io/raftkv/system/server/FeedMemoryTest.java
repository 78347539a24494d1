package io.raftkv.system.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.kvclient.KvClient;
import io.raftkv.kvclient.KvClientConfig;
import io.raftkv.kvclient.WatchOptions;
import io.raftkv.protocol.FeedStatus;
import io.raftkv.system.harness.FixedShards;
import io.raftkv.system.harness.TestCluster;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The default size of the feed, on servers whose shards have different leaders. */
@Timeout(300)
@Tag("full")
class FeedMemoryTest {

    private static final long MIB = 1 << 20;

    private static List<Long> limits(KvClient client) {
        return FeedStatus.of(client.command("RKV.FEED", "STATUS")).shards().stream()
                .map(shard -> shard.maxBytes() / MIB)
                .toList();
    }

    @Test
    void theOnlyShardInUseKeepsABurstAboveItsEvenShare(@TempDir Path root) throws Exception {
        try (TestCluster cluster =
                FixedShards.cluster(root, 3, 4).set("coordinator", List.of(TestCluster.freeAddress()))) {
            for (int server = 0; server < 3; server++) {
                cluster.startWithHeap(server, 256 * MIB);
            }
            try (KvClient client = KvClient.connect(
                    KvClientConfig.of(cluster.address(0).toString()).withRequestTimeoutMs(60_000))) {
                client.command("RKV.FEED", "ON");
                assertThat(limits(client)).containsOnly(8L);
                client.command("SET", "k", "first");
                await().untilAsserted(() -> assertThat(limits(client)).containsExactlyInAnyOrder(20L, 4L, 4L, 4L));

                String cursor = client.changes(WatchOptions.fromNow()).cursor();
                for (int burst = 0; burst < 15; burst++) {
                    client.command(
                            "EVAL", "for i = 1, 250 do redis.call('SET', KEYS[1], ('v'):rep(4000)) end", "1", "k");
                }
                assertThat(client.changes(WatchOptions.from(cursor)).changes()).isNotEmpty();
                assertThat(FeedStatus.of(client.command("RKV.FEED", "STATUS")).shards())
                        .anyMatch(shard -> shard.bytes() > 14 * MIB);
            }
        }
    }
}

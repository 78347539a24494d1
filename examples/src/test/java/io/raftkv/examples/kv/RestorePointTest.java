package io.raftkv.examples.kv;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftkv.kvclient.KvClient;
import io.raftkv.testing.RaftKvExtension;
import io.raftkv.testing.TestingCluster;
import java.time.Duration;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

@Timeout(180)
@Tag("full")
@ExtendWith(RaftKvExtension.class)
class RestorePointTest {
    @Test
    void waitsUntilAllShardsAreArchived(TestingCluster cluster) throws Exception {
        try (KvClient client = KvClient.connect(cluster.coordinator().addresses())) {
            int shards = client.command("RKV.FEED", "STATUS")
                    .asMap()
                    .get("shards")
                    .asList()
                    .size();
            for (int shard = 0; shard < shards; shard++) {
                mark(client, shard, shard == 0 ? 1 : Long.MAX_VALUE / 2);
            }
            assertThatThrownBy(() -> RestorePoint.create(client, Duration.ofMillis(1)))
                    .isInstanceOf(TimeoutException.class);
            mark(client, 0, Long.MAX_VALUE / 2);
            assertThat(RestorePoint.create(client, Duration.ofMinutes(1)))
                    .matches("raftkv restore --at \\S+Z /backups");
        }
    }

    /** Stands for the archiver. */
    private static void mark(KvClient client, int shard, long timeMs) {
        client.command("RKV.BOOKMARK", "SET", Integer.toString(shard), "archive:/backups", "1", Long.toString(timeMs));
    }
}

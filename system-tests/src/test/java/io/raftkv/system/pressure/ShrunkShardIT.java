package io.raftkv.system.pressure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.resp.RespValue;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** One shard is emptied, and another takes its room. Both together would not fit the heap. */
@Tag("full")
@Tag("soak")
class ShrunkShardIT {
    private static final int ITEMS = 1_400;

    @Test
    void aRestartDoesNotLoadTheDeletedData(@TempDir Path folder) throws IOException {
        try (Cluster cluster =
                new Cluster(new Setup(256, 256, "memory", "noeviction", 2, "spread", 2, "", false), folder)) {
            cluster.start();
            Place emptied = new Place(cluster.group().get(0), 0, "");
            Place filled = new Place(emptied.server(), 1, "");
            fill(cluster, emptied);
            long whileFull = ofFirstShard(emptied.server(), "applied");
            cluster.run(emptied, "DEL", "list");
            fill(cluster, filled);

            for (int server : cluster.group()) {
                await("a snapshot after the deletion").until(() -> ofFirstShard(server, "snapshot") > whileFull);
            }
            cluster.group().forEach(cluster::kill);
            cluster.group().forEach(cluster::startServer);

            cluster.awaitShards();
            assertThat(cluster.run(emptied, "LLEN", "list").asLong()).isZero();
            assertThat(cluster.run(filled, "LLEN", "list").asLong()).isEqualTo(ITEMS);
        }
    }

    private static void fill(Cluster cluster, Place place) {
        for (int i = 0; i < ITEMS; i++) {
            cluster.run(place, "RPUSH", "list", Writers.value(100_000));
        }
    }

    private static long ofFirstShard(int server, String field) throws IOException {
        try (Connection connection = new Connection(server)) {
            return connection
                    .require("RKV.STATUS")
                    .asList(RespValue::asMap)
                    .get(0)
                    .get(field)
                    .asLong();
        }
    }
}

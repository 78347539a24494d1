package io.raftkv.system.pressure;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Servers with the smallest heap and eight cores catch up with their logs, which have values of the largest size for one entry. */
@Tag("full")
@Tag("alone")
@Tag("soak")
class CatchUpIT {
    private static final byte[] VALUE = Writers.value(8_000_000);
    private static final int SHARDS = 8;

    private Cluster cluster;
    private Fill fill;
    private int follower;

    @BeforeEach
    void start(@TempDir Path folder) throws IOException {
        cluster = new Cluster(new Setup(128, 128, "memory", "noeviction", SHARDS, "spread", 8, "", false), folder);
        fill = new Fill(cluster);
        follower = cluster.group().get(2);
        cluster.start();
    }

    @AfterEach
    void stop() throws IOException {
        cluster.close();
    }

    @Test
    void fullLeadersSendLargeEntriesFromTheirDisks() throws IOException, InterruptedException {
        cluster.kill(follower);
        logLargeValues(1);
        fill.complete();

        cluster.startServer(follower);

        assertThatAllServe();
    }

    @Test
    void fullServersReplayLargeEntries() throws IOException, InterruptedException {
        logLargeValues(1);
        fill.complete();

        cluster.group().forEach(cluster::kill);
        cluster.group().forEach(cluster::startServer);

        assertThatAllServe();
    }

    @Test
    void aFollowerKeepsNothingOfTheStatesThatSnapshotsReplace() throws IOException, InterruptedException {
        for (Place place : places()) {
            cluster.run(
                    place, "EVAL", "return redis.call('set', KEYS[1], ARGV[1])", 1, "kept", Writers.value(4_000_000));
        }
        cluster.awaitShards();
        cluster.signal(follower, "STOP");
        logLargeValues(13);

        cluster.signal(follower, "CONT");

        assertThatAllServe();
    }

    /** Returns a database of each shard. */
    private List<Place> places() {
        return IntStream.range(0, SHARDS)
                .mapToObj(database -> new Place(cluster.group().get(0), database, ""))
                .toList();
    }

    private void logLargeValues(int count) {
        for (Place place : places()) {
            for (int i = 0; i < count; i++) {
                cluster.run(place, "SET", "large", VALUE);
                cluster.run(place, "DEL", "large");
            }
        }
    }

    private void assertThatAllServe() throws IOException, InterruptedException {
        cluster.group().forEach(cluster::awaitPing);
        cluster.awaitShards();
        for (int server : cluster.group()) {
            assertThat(Audit.difference(cluster, server)).isEmpty();
        }
        fill.makeRoom();
        cluster.assertNeverOutOfMemory();
    }
}

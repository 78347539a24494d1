package io.raftkv.system.pressure;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs a full cache beside a queue with {@code noeviction}, at full load, through rounds of backups, moves, splits and kills. One round is the
 * default. {@code -Dsoak.minutes=30} repeats the rounds for that time.
 */
@Tag("full")
@Tag("soak")
class FullCacheSoakIT {
    private static final Duration TIME = Duration.ofMinutes(Integer.getInteger("soak.minutes", 0));

    private final long start = System.nanoTime();

    @TempDir
    Path folder;

    @Test
    void noProcessEndsAndNoJobIsLost() throws IOException {
        try (Cluster cluster = new Cluster(Setup.smallCache(""), folder)) {
            try {
                soak(cluster);
            } catch (IOException | RuntimeException | AssertionError e) {
                throw new AssertionError(e + "\n" + cluster.describe(), e);
            }
        }
    }

    private void soak(Cluster cluster) throws IOException {
        cluster.start();
        cluster.startGuest();
        joinOrLeave(cluster);
        JobQueue jobs = new JobQueue(cluster);
        try (Load load = new Load(cluster, new SplittableRandom(0))) {
            jobs.addProducer(load, Duration.ZERO);
            jobs.addConsumer(load);
            Writers.write(load, 3, 200, Writers.value(4_000));
            new Fill(cluster).complete();
            load.start();
            report("the cache is full");
            long end = System.nanoTime() + TIME.toNanos();
            int round = 0;
            do {
                runRound(cluster, round++);
                load.assertNoFailure();
            } while (System.nanoTime() - end < 0);
            load.stop();
            load.release();
        }
        int acknowledged = jobs.verify();
        assertThat(acknowledged).isGreaterThan(100);
        cluster.assertNeverOutOfMemory();
        report(acknowledged + " jobs were acknowledged, and each has arrived once");
    }

    private void runRound(Cluster cluster, int round) throws IOException {
        joinOrLeave(cluster);
        report(round % 2 == 0 ? "group 2 has left" : "group 2 has joined");

        report(Cluster.succeeded(cluster.backUp()).strip());

        // Each split halves a shard, so later rounds would find none with enough keys.
        if (round < cluster.setup().shards()) {
            cluster.eventually("the split begins", () -> cluster.require("ctl", "split", round, "--no-wait"));
            cluster.awaitShards();
            report("shard " + round + " is split");
        }

        int server = cluster.group().get(round % 3);
        cluster.kill(server);
        cluster.startServer(server);
        cluster.awaitPing(server);
        cluster.awaitShards();
        report("port " + server + " was killed, and has caught up");
    }

    private static void joinOrLeave(Cluster cluster) {
        Cluster.succeeded(cluster.joinOrLeave());
        cluster.awaitShards();
    }

    private void report(String event) {
        System.out.printf(
                "%5d s: %s%n", Duration.ofNanos(System.nanoTime() - start).toSeconds(), event);
    }
}

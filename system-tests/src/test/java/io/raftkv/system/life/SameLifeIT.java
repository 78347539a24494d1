package io.raftkv.system.life;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.testkit.OwnThread;
import java.nio.file.Path;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Semaphore;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the seeds of {@code -Dlife.seeds=0..199} or {@code =3,17}. {@code -Dlife.lanes} of them run side by side, because a life mostly waits.
 * {@code -Dlife.verbose=true} also prints the lives that pass.
 */
@Tag("full")
class SameLifeIT {
    /** They share one JVM, and so its thread for TLS handshakes, which serves the newest first. With more nodes, some handshakes starve. */
    private static final int NODES_AT_ONCE = 9;

    @TempDir
    Path folder;

    /** Each life that ends admits two, because many lives at once overload a JVM that has not compiled their code. */
    private final Semaphore admissions = new Semaphore(3);

    private final Map<Long, Throwable> failures = new ConcurrentSkipListMap<>();

    @Test
    void oneNode() {
        run(1, "1,2");
    }

    @Test
    void threeNodes() {
        run(3, "2");
    }

    private void run(int nodes, String defaultSeeds) {
        Queue<Long> seeds = new ConcurrentLinkedQueue<>();
        for (String range : System.getProperty("life.seeds", defaultSeeds).split(",", -1)) {
            String[] ends = range.split("\\.\\.", 2);
            LongStream.rangeClosed(Long.parseLong(ends[0]), Long.parseLong(ends[ends.length - 1]))
                    .forEach(seeds::add);
        }
        Stream.generate(() -> CompletableFuture.runAsync(() -> lane(nodes, seeds), OwnThread::start))
                .limit(Math.min(Integer.getInteger("life.lanes", NODES_AT_ONCE / nodes), seeds.size()))
                .toList()
                .forEach(CompletableFuture::join);
        assertThat(failures).as("the failures by their value of -Dlife.seeds").isEmpty();
    }

    private void lane(int nodes, Queue<Long> seeds) {
        Ports ports = Ports.take(nodes + 1);
        for (Long seed = seeds.poll(); seed != null; seed = seeds.poll()) {
            admissions.acquireUninterruptibly();
            Transcript transcript = new Transcript();
            try (Life life = new Life(seed, nodes, folder.resolve("seed-" + seed), ports, transcript)) {
                life.run();
                assertThat(transcript.toString()).doesNotContain("this is a bug");
                if (Boolean.getBoolean("life.verbose")) {
                    System.err.println(transcript);
                }
            } catch (Exception | AssertionError e) {
                failures.put(seed, e);
                System.err.printf("%s%nseed %d with %d nodes has failed: %s%n%n", transcript, seed, nodes, e);
            } finally {
                admissions.release(2);
            }
        }
    }
}

package io.raftkv.system.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.config.HostPort;
import io.raftkv.config.ServerConfig;
import io.raftkv.kvclient.KvClient;
import io.raftkv.kvclient.KvClientConfig;
import io.raftkv.system.harness.FixedShards;
import io.raftkv.system.harness.TestCluster;
import io.raftkv.testkit.Patience;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A client counts while three real servers crash in turn and some replies are lost. No coordinator runs. */
@Timeout(180)
@Tag("full")
class ExactlyOnceTest {
    private static final int SHARDS = 2;
    private static final int WRITERS = 4;
    /** The least number of replies that are lost. */
    private static final int LOST_REPLIES = 10;

    @TempDir
    Path folder;

    @Test
    void everyWriteCountsOnceThoughAnswersAndServersAreLost() throws Exception {

        LossyProxy[] proxies = new LossyProxy[3];
        try (TestCluster cluster = FixedShards.cluster(folder, 3, SHARDS)) {
            ServerConfig[] configs = new ServerConfig[3];
            for (int i = 0; i < 3; i++) {
                // Clients and peers connect to the proxy.
                HostPort hidden = TestCluster.freeAddress();
                configs[i] = cluster.config(i).toBuilder()
                        .set("ip", hidden)
                        .set("announce", cluster.address(i))
                        .build();
                proxies[i] = new LossyProxy(cluster.address(i), hidden, 50);
                cluster.start(i, configs[i]);
            }
            String addresses = cluster.address(0) + "," + cluster.address(1) + "," + cluster.address(2);
            try (KvClient client = KvClient.connect(KvClientConfig.of(addresses).withRequestTimeoutMs(30_000))) {
                writeWhileServersAreLost(client, cluster, configs, proxies);
            }
        } finally {
            for (int i = 0; i < 3; i++) {

                if (proxies[i] != null) {
                    proxies[i].close();
                }
            }
        }
    }

    private static void writeWhileServersAreLost(
            KvClient client, TestCluster cluster, ServerConfig[] configs, LossyProxy[] proxies) throws Exception {
        AtomicBoolean stop = new AtomicBoolean();
        AtomicLong done = new AtomicLong();
        ExecutorService threads = Executors.newFixedThreadPool(WRITERS);
        List<CompletableFuture<Long>> writers = new ArrayList<>();
        for (int i = 0; i < WRITERS; i++) {
            String key = "writer" + i;
            writers.add(CompletableFuture.supplyAsync(() -> count(client, key, stop, done), threads));
        }
        for (int lost = 0; lost < 3; lost++) {
            awaitMore(done, writers);
            cluster.stop(lost);
            awaitMore(done, writers);
            cluster.start(lost, configs[lost]);
        }
        do {
            awaitMore(done, writers);
        } while (Stream.of(proxies).mapToLong(LossyProxy::lost).sum() < LOST_REPLIES);
        stop.set(true);
        threads.shutdown();
        for (int i = 0; i < WRITERS; i++) {
            long count = Patience.get(writers.get(i));
            assertThat(client.get("writer" + i)).isEqualTo(Long.toString(count));
            assertThat(client.get("writer" + i + "text")).hasSize((int) count);
        }
    }

    /** Only this client writes to these keys, so each reply is one more than the previous one. No write may fail. */
    private static long count(KvClient client, String key, AtomicBoolean stop, AtomicLong done) {
        long count = 0;
        while (!stop.get()) {
            count++;
            assertThat(client.increment(key, 1)).isEqualTo(count);
            assertThat(client.append(key + "text", "x")).isEqualTo(count);
            done.incrementAndGet();
        }
        return count;
    }

    private static void awaitMore(AtomicLong done, List<CompletableFuture<Long>> writers) {
        long goal = done.get() + 100;
        Awaitility.await().atMost(60, TimeUnit.SECONDS).until(() -> {
            for (CompletableFuture<Long> writer : writers) {
                writer.getNow(0L); // Throws the reason if a writer has failed.
            }
            return done.get() >= goal;
        });
    }
}

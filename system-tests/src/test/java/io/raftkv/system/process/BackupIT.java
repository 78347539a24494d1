package io.raftkv.system.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.callback.ClientConfig;
import io.raftkv.kvclient.KvClient;
import io.raftkv.resp.RespValue;
import io.raftkv.system.harness.Processes;
import io.raftkv.system.harness.Run;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Copies a cluster under load, and restores it on other servers with another number of shards. */
@Timeout(value = 5, unit = TimeUnit.MINUTES)
@Tag("full")
@Tag("soak")
class BackupIT {
    private static final int WRITERS = 4;

    @TempDir
    Path folder;

    private static Processes start(Path folder, int servers, int shards) {
        return new Processes(folder, 1, servers, shards).startAll();
    }

    private static String raftkv(Processes cluster, String... arguments) {
        return cluster.raftkv((Object[]) arguments).succeeded();
    }

    /** Each writer counts up at its own keys. A number is noted when it is acknowledged. */
    private static final class Counters implements AutoCloseable {
        final Map<String, Long> acknowledged = new ConcurrentHashMap<>();
        private final AtomicBoolean stops = new AtomicBoolean();
        private final List<Thread> writers = new ArrayList<>();
        private final KvClient client;

        Counters(Processes cluster) {
            client = KvClient.connect(ClientConfig.of(cluster.coordinators()));
            for (int i = 0; i < WRITERS; i++) {
                int writer = i;
                Thread thread = new Thread(() -> write(writer), "writer-" + i);
                thread.start();
                writers.add(thread);
            }
        }

        private void write(int writer) {
            for (int i = 0; !stops.get(); i++) {
                String key = "counter:" + writer + ":" + i % 1_000;
                acknowledged.put(key, client.increment(key, 1));
            }
        }

        @Override
        public void close() {
            stops.set(true);
            writers.forEach(Counters::join);
            client.close();
        }

        private static void join(Thread writer) {
            try {
                writer.join();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }

    @Test
    void aBackupUnderLoadHasEveryAcknowledgedWrite() throws Exception {
        Path backup = folder.resolve("backup");
        Map<String, Long> before;
        Map<String, Long> after;
        try (Processes cluster = start(Files.createDirectory(folder.resolve("old")), 3, 4)) {
            int plain = Processes.plainPort(cluster.serverPorts().get(0));
            assertThat(Processes.ask(plain, "RPUSH", "jobs", "1", "2")).isEqualTo(RespValue.integer(2));
            try (Counters load = new Counters(cluster);
                    KvClient client = KvClient.connect(ClientConfig.of(cluster.coordinators()))) {
                client.command("HSET", "user:1", "name", "Ann");
                client.command("SET", "session", "x", "EX", "5000");
                client.command(
                        "FUNCTION", "LOAD", "#!lua name=l\nredis.register_function('f', function() return 7 end)");
                await().atMost(60, TimeUnit.SECONDS).until(() -> load.acknowledged.size() >= 2_000);
                before = Map.copyOf(load.acknowledged);
                assertThat(raftkv(cluster, "backup", backup.toString())).startsWith("saved ");
                after = load.acknowledged;
            }
        }
        assertThat(Run.with("", "backup", "verify", backup.toString()).out()).startsWith("sound: ");
        try (Processes cluster = start(Files.createDirectory(folder.resolve("new")), 2, 7)) {
            assertThat(raftkv(cluster, "restore", backup.toString())).contains("cluster keys: imported ");
            assertThat(raftkv(cluster, "restore", backup.toString())).contains("imported 0 keys; kept ");
            try (KvClient client = KvClient.connect(ClientConfig.of(cluster.coordinators()))) {
                for (Map.Entry<String, Long> counter : before.entrySet()) {
                    String value = client.get(counter.getKey());
                    assertThat(value).as(counter.getKey()).isNotNull();
                    assertThat(Long.parseLong(value)).isBetween(counter.getValue(), after.get(counter.getKey()) + 1);
                }
                assertThat(client.command("HGET", "user:1", "name").asText()).isEqualTo("Ann");
                assertThat(client.command("TTL", "session").asLong()).isBetween(4_000L, 5_000L);
                assertThat(client.command("FCALL", "f", "0").asLong()).isEqualTo(7);
            }
            int plain = Processes.plainPort(cluster.serverPorts().get(1));
            assertThat(Processes.ask(plain, "LRANGE", "jobs", "0", "-1").asList())
                    .hasSize(2);
        }
    }
}

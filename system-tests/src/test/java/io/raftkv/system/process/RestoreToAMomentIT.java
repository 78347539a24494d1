package io.raftkv.system.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.callback.ClientConfig;
import io.raftkv.kvclient.KvClient;
import io.raftkv.kvclient.KvException;
import io.raftkv.overview.Json;
import io.raftkv.resp.RespValue;
import io.raftkv.system.harness.Build;
import io.raftkv.system.harness.JavaOptions;
import io.raftkv.system.harness.Processes;
import io.raftkv.system.harness.Run;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Archives a cluster under load while a leader is killed, a shard splits, and the archiver is killed. Then FLUSHALL is sent by mistake.
 * {@code -Darchive.keys=1000000} sets the size.
 */
@Timeout(value = 15, unit = TimeUnit.MINUTES)
@Tag("full")
@Tag("soak")
class RestoreToAMomentIT {
    private static final int KEYS = Integer.getInteger("archive.keys", 2_000);
    private static final int WRITERS = 3;
    /** Cluster time can be a little late. */
    private static final long CLOCK_ERROR_MS = 500;

    @TempDir
    Path folder;

    private Path archive;
    private Process archiver;

    /** A write, and when its reply arrived. */
    private record Acknowledged(String key, long value, long timeMs) {}

    private final Queue<Acknowledged> acknowledged = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean stops = new AtomicBoolean();

    @AfterEach
    void stop() {
        stops.set(true);
        if (archiver != null) {
            archiver.destroyForcibly().onExit().join();
        }
    }

    private void startArchiver(Processes cluster) {
        archiver = Build.PRESENT.start(
                folder.resolve("archiver.log"),
                JavaOptions.ofThisTest(),
                cluster.withCoordinators("backup", "--follow", "--interval", "500ms", archive));
    }

    private void awaitArchive(long timeMs) {
        Processes.patiently().until(() -> {
            List<?> spans = (List<?>) Json.parse(Run.with("", "backup", "list", "--output", "json", archive.toString())
                    .out());
            return Instant.parse((String) ((Map<?, ?>) spans.get(spans.size() - 1)).get("to"))
                            .toEpochMilli()
                    >= timeMs;
        });
    }

    /** Counts up at keys of one shard each. Every tenth write sets two keys in a transaction across shards. */
    private void write(KvClient client, int writer) {
        for (int i = 0; !stops.get(); i++) {
            String key = "counter:" + writer + ":" + i % 500;
            long value = client.increment(key, 1);
            acknowledged.add(new Acknowledged(key, value, System.currentTimeMillis()));
            if (i % 10 == 0) {
                try {
                    client.command("MSET", "a:" + writer, Integer.toString(i), "b:" + writer, Integer.toString(i));
                } catch (KvException e) {
                    // The client does not repeat a transaction whose server was killed.
                    if (!e.mayHaveHappened()) {
                        throw e;
                    }
                }
            }
        }
    }

    /** Writes half of the keys at each port. */
    private static void fill(Processes cluster, KvClient client, int from, int to) {
        try (Keys plain = new Keys(Processes.plainPort(cluster.serverPorts().get(0)))) {
            for (int first = from; first < to; first += 100) {
                List<String> words = new ArrayList<>(List.of("MSET"));
                for (int i = first; i < first + 100; i++) {
                    words.addAll(List.of("{" + first + "}" + i, "value of " + i));
                }
                if (first / 100 % 2 == 0) {
                    client.command(words.toArray(String[]::new));
                } else {
                    plain.call(words.toArray());
                }
            }
        }
    }

    @Test
    void theSecondBeforeFlushAllHasEveryAcknowledgedWrite() throws Exception {
        archive = folder.resolve("archive");
        ExecutorService writers = Executors.newFixedThreadPool(WRITERS);
        try (Processes cluster = new Processes(folder, 1, 3, 2, KEYS > 100_000 ? "-Xmx700m" : "-Xmx160m").startAll();
                KvClient client = KvClient.connect(ClientConfig.of(cluster.coordinators()))) {
            long tooEarly = System.currentTimeMillis();
            fill(cluster, client, 0, KEYS / 2);
            client.command("FUNCTION", "LOAD", "#!lua name=l\nredis.register_function('f', function() return 7 end)");
            startArchiver(cluster);
            awaitArchive(System.currentTimeMillis());
            List<Future<?>> load = IntStream.range(0, WRITERS)
                    .<Future<?>>mapToObj(writer -> writers.submit(() -> write(client, writer)))
                    .toList();
            fill(cluster, client, KEYS / 2, KEYS);

            int leader = cluster.leaders().get(0);
            cluster.kill(leader);
            awaitArchive(System.currentTimeMillis());
            cluster.startAgain(leader);
            archiver.destroyForcibly().waitFor();
            cluster.ctl("split 1");
            startArchiver(cluster);
            cluster.awaitAnswer(leader);
            long timeMs = System.currentTimeMillis();
            Processes.patiently().until(() -> System.currentTimeMillis() > timeMs + 1_000);
            Map<String, Long> least = valuesUntil(timeMs - 1);
            Map<String, Long> most = valuesUntil(timeMs + CLOCK_ERROR_MS);
            flushAll(cluster);
            stops.set(true);
            for (Future<?> writer : load) {
                writer.get();
            }

            assertThat(cluster.raftkv("restore", "--at", tooEarly, archive).failed(1))
                    .contains("no archive covers", "Nothing was changed");
            long begin = System.nanoTime();
            String restored = cluster.raftkv("restore", "--at", Instant.ofEpochMilli(timeMs), "--replace", archive)
                    .succeeded();
            System.out.printf(
                    "restored in %d ms: %s%n", TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begin), restored);
            assertThat(restored)
                    .startsWith("the moment: ")
                    .contains("databases: imported " + String.format(Locale.ROOT, "%,d", KEYS / 2));
            assertThat(least).isNotEmpty().allSatisfy((key, value) -> assertThat(Long.parseLong(client.get(key)))
                    .as(key)
                    .isBetween(value, most.get(key) + 1));
            for (int writer = 0; writer < WRITERS; writer++) {
                assertThat(client.get("a:" + writer)).isNotNull().isEqualTo(client.get("b:" + writer));
            }
            assertThat(client.get("{0}0")).isEqualTo("value of 0");
            assertThat(client.get("{" + (KEYS - 200) + "}" + (KEYS - 101))).isEqualTo("value of " + (KEYS - 101));
            assertThat(Files.readString(folder.resolve("archiver.log"))).doesNotContain("gap");
            Path saved = folder.resolve("saved");
            cluster.raftkv("restore", "--at", timeMs, "--keys-only", "--save", saved, archive)
                    .succeeded();
            assertThat(saved)
                    .isDirectoryContaining("glob:**/backup.json")
                    .isDirectoryNotContaining("glob:**/coordinator.json");
            aDamagedObjectChangesNothing(cluster, client, timeMs);
        } finally {
            writers.shutdownNow();
        }
    }

    private Map<String, Long> valuesUntil(long timeMs) {
        Map<String, Long> values = new TreeMap<>();
        acknowledged.stream()
                .filter(write -> write.timeMs <= timeMs)
                .forEach(write -> values.put(write.key, write.value));
        return values;
    }

    private static void flushAll(Processes cluster) throws Exception {
        for (int port : cluster.serverPorts()) {
            assertThat(Processes.ask(port, "FLUSHALL")).isEqualTo(RespValue.ok());
        }
        assertThat(Processes.ask(Processes.plainPort(cluster.serverPorts().get(0)), "FLUSHALL"))
                .isEqualTo(RespValue.ok());
    }

    private void aDamagedObjectChangesNothing(Processes cluster, KvClient client, long timeMs) throws IOException {
        Path base;
        try (Stream<Path> files = Files.walk(archive)) {
            base = files.filter(file -> file.getFileName().toString().startsWith("base-"))
                    .max(Comparator.naturalOrder())
                    .orElseThrow();
        }
        Files.write(base, new byte[1], StandardOpenOption.APPEND);
        client.command("DEL", "{0}0");
        assertThat(cluster.raftkv("restore", "--at", timeMs, archive).failed(1)).contains(base + " is damaged");
        assertThat(client.get("{0}0")).isNull();
    }
}

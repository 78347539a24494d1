package io.raftkv.system.pressure;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.system.harness.Build;
import io.raftkv.system.harness.JavaOptions;
import io.raftkv.system.harness.NodeProcess;
import io.raftkv.system.harness.Processes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * A full, busy cache with clients that do not read stays within the memory of its container, also during a backup and a {@code SAVE}.
 * {@code -XX:MaxRAM} stands for the limit. Anonymous pages count, because the system can drop those of files.
 */
@Tag("full")
@Tag("soak")
@EnabledOnOs(OS.LINUX)
class ContainerLimitIT {
    /** For the kernel, and for the pages of files that the node needs all the time. */
    private static final int SPARE_MIB = 8;

    /** The unread output of 50 just fits into the memory for clients within 2 GiB. */
    private static final int SLOW_READERS = 64;

    private static final int SLOW_SUBSCRIBERS = 100;
    /** Just large enough that the subscribers share it. */
    private static final byte[] MESSAGE = new byte[4_200];

    private static final int BATCH = 50;
    private static final byte[] VALUE = new byte[8_000];
    /** A buffer of its own would have almost twice this size. */
    private static final byte[] AWKWARD_VALUE = new byte[17_000];

    @TempDir
    Path folder;

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final AtomicLong peakKib = new AtomicLong();
    private final AtomicLong written = new AtomicLong();
    private final List<Connection> readers = new ArrayList<>();
    private volatile boolean isOver;

    @AfterEach
    void stop() {
        isOver = true;
        readers.forEach(Connection::close);
        threads.shutdownNow();
    }

    @Test
    void theSmallestContainer() throws Exception {
        assertLimitHolds(256, JavaOptions.cores(), "0", "memory");
    }

    /** A container without a limit for the CPU counts all cores of its host. */
    @Test
    void theSmallestContainerOnALargeHost() throws Exception {
        assertLimitHolds(256, 64, "0", "memory");
    }

    /** The node asks for more than fits, and so gets the largest heap that the launcher allows. */
    @Test
    void theLargestHeapOfTwoGibibytes() throws Exception {
        assertLimitHolds(2_048, JavaOptions.cores(), "2gb", "memory");
    }

    @Test
    void theLargestHeapOnALargeHost() throws Exception {
        assertLimitHolds(2_048, 64, "2gb", "memory");
    }

    @Test
    void theSmallestContainerWithTheOptimizingCompiler() throws Exception {
        assertLimitHolds(448, 64, "2gb", "memory");
    }

    @Test
    void theLargestHeapBesideRocksDb() throws Exception {
        assertLimitHolds(1_024, JavaOptions.cores(), "2gb", "rocksdb");
    }

    private void assertLimitHolds(int limitMib, int cores, String maxmemory, String engine) throws Exception {
        try (NodeProcess node = new NodeProcess(folder.resolve(NodeProcess.DEFAULT_FOLDER))) {
            // With the compilers that the launcher chooses.
            String options = "-XX:MaxRAM=" + limitMib + "m -XX:ActiveProcessorCount=" + cores;
            node.launchWith(
                    options,
                    withoutClassArchive(),
                    "--maxmemory",
                    maxmemory,
                    "--maxmemory-policy",
                    "allkeys-lru",
                    "--engine",
                    engine);
            node.awaitStart();
            Future<?> watch = repeat(() -> measure(node.process));
            try (Connection writer = new Connection(node.plainPort);
                    Connection operator = new Connection(node.plainPort)) {
                Future<?> writes = repeat(() -> write(writer));
                if (engine.equals("rocksdb")) {
                    await(node, () -> written.get() * VALUE.length >> 20 > limitMib);
                } else {
                    await(node, () -> number(operator.require("INFO", "stats").asText(), "evicted_keys") > 0);
                }
                report("full");

                stall(node, operator, VALUE, limitMib / 2);
                report("slow readers");
                Build.PRESENT.run(
                        "backup", node.config(), folder.resolve("backup").toString());
                report("backup");

                stall(node, operator, AWKWARD_VALUE, limitMib / 4);
                operator.require("BGSAVE");
                await(node, () -> Files.exists(folder.resolve("dump.rdb")));
                report("save");

                stall(node, operator, VALUE, limitMib / 2); // The buffers of the earlier readers must not add to these.
                report("further slow readers");

                stallSubscribers(node, operator);
                report("slow subscribers");

                readers.forEach(Connection::close);
                long before = written.get();
                await(node, () -> written.get() > before);
                isOver = true;
                writes.get();
                watch.get();
            }
            assertThat(node.log).content().doesNotContain(" ERROR ");
            assertThat(peakKib.get() >> 10).isBetween(limitMib / 2L, (long) limitMib - SPARE_MIB);
        }
    }

    /** As the image has it. The classes then take more memory. */
    private Build withoutClassArchive() throws IOException {
        Build copy = new Build(folder.resolve("raftkv"));
        for (Path original : List.of(Build.PRESENT.home().resolve("bin"), Build.PRESENT.lib())) {
            Path target = Files.createDirectories(copy.home().resolve(original.getFileName()));
            try (Stream<Path> files = Files.list(original)) {
                for (Path file : files.toList()) {
                    Files.copy(file, target.resolve(file.getFileName()));
                }
            }
        }
        return copy;
    }

    /** Replaces the clients that do not read, and waits until their replies have used up the memory for clients. */
    private void stall(NodeProcess node, Connection operator, byte[] value, int valuesOfReply) throws IOException {
        readers.forEach(Connection::close);
        operator.require("SET", "hot", value);
        long before = disconnected(node);
        for (int i = 0; i < SLOW_READERS; i++) {
            Connection reader = new Connection(node.plainPort);
            readers.add(reader);
            for (int command = 0; command < 10; command++) {
                reader.send("MGET", Collections.nCopies(valuesOfReply, "hot"));
            }
            reader.flush();
        }
        await(node, () -> disconnected(node) > before);
    }

    /** Publishes to clients that do not read, until all of them are disconnected. */
    private void stallSubscribers(NodeProcess node, Connection operator) throws IOException {
        readers.forEach(Connection::close);
        for (int i = 0; i < SLOW_SUBSCRIBERS; i++) {
            Connection subscriber = new Connection(node.plainPort);
            readers.add(subscriber);
            subscriber.require("SUBSCRIBE", "news");
        }
        await(node, () -> {
            for (int i = 0; i < BATCH; i++) {
                operator.require("PUBLISH", "news", MESSAGE);
            }
            return operator.require("PUBLISH", "news", MESSAGE).asLong() == 0;
        });
    }

    private static long disconnected(NodeProcess node) throws IOException {
        return Files.readString(node.log)
                .lines()
                .filter(line -> line.contains("other clients wait for its memory"))
                .count();
    }

    private long write(Connection writer) throws IOException {
        long first = written.get();
        for (int i = 0; i < BATCH; i++) {
            writer.send("SET", "key" + (first + i), VALUE);
        }
        for (int i = 0; i < BATCH; i++) {
            if (!writer.read().isError()) {
                written.incrementAndGet();
            }
        }
        return first;
    }

    private boolean measure(Process node) throws IOException, InterruptedException {
        long kib = number(Files.readString(Path.of("/proc/" + node.pid() + "/status")), "RssAnon");
        peakKib.accumulateAndGet(kib, Math::max);
        return node.waitFor(10, TimeUnit.MILLISECONDS);
    }

    private Future<?> repeat(Callable<?> step) {
        return threads.submit(() -> {
            while (!isOver) {
                step.call();
            }
            return null;
        });
    }

    private static void await(NodeProcess node, Callable<Boolean> condition) {
        Processes.patiently()
                .atMost(Duration.ofMinutes(5))
                .failFast(node::assertHealthy)
                .until(condition);
    }

    private static long number(String text, String field) {
        Matcher found = Pattern.compile("(?m)^" + field + ":\\s*(\\d+)").matcher(text);
        assertThat(found.find()).as(text).isTrue();
        return Long.parseLong(found.group(1));
    }

    private void report(String step) {
        System.out.printf("%s: at most %d MiB, after %d writes%n", step, peakKib.get() >> 10, written.get());
    }
}

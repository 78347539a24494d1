package io.raftkv.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.contentOf;
import static org.awaitility.Awaitility.await;

import billing.Billing;
import io.raftkv.testing.RaftKvExtension;
import io.raftkv.testing.TestingCoordinator;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Runs two processes of {@link Billing}. */
@Tag("full")
@Timeout(300)
@ExtendWith(RaftKvExtension.class)
@Tag("soak")
class TwoInstancesTest {
    private static final int RUNS = 4;

    @TempDir
    Path folder;

    private final List<Process> instances = new ArrayList<>();

    private record Run(long pid, long startMs, boolean hangs) {}

    @Test
    void runAJobOnceInEachPeriodAlsoWhileOneIsKilled(TestingCoordinator coordinator) throws Exception {
        Files.createFile(folder.resolve("runs"));
        start(coordinator);
        start(coordinator);
        await().atMost(Duration.ofMinutes(2)).until(() -> instances.stream().allMatch(this::isReady));
        assertOnceInEachPeriod(awaitRuns(runs().size()));

        Files.createFile(folder.resolve("hang"));
        List<Run> before = await().until(this::runs, runs -> runs.stream().anyMatch(Run::hangs));
        Run hanging = before.stream().filter(Run::hangs).findFirst().orElseThrow();
        ProcessHandle holder = ProcessHandle.of(hanging.pid()).orElseThrow();
        holder.destroyForcibly();

        List<Run> after = awaitRuns(before.indexOf(hanging) + 1);
        assertThat(after).noneMatch(run -> run.pid() == hanging.pid());
        assertOnceInEachPeriod(after);
    }

    private static void assertOnceInEachPeriod(List<Run> runs) {
        // A run may begin late in its period. So only the runs between two others have their whole periods there.
        for (int first = 0; first < runs.size(); first++) {
            for (int last = first + 2; last < runs.size(); last++) {
                assertThat(runs.get(last).startMs() - runs.get(first).startMs())
                        .as("%s", runs)
                        .isGreaterThanOrEqualTo((last - first - 1L) * Billing.PERIOD_MS);
            }
        }
        // The median allows for a machine that stands still.
        long[] gapsMs = IntStream.range(1, runs.size())
                .mapToLong(i -> runs.get(i).startMs() - runs.get(i - 1).startMs())
                .sorted()
                .toArray();
        assertThat(gapsMs[gapsMs.length / 2]).as("%s", runs).isLessThan(2 * Billing.PERIOD_MS);
    }

    private List<Run> awaitRuns(int from) {
        return await().until(this::runs, runs -> runs.size() >= from + RUNS).subList(from, from + RUNS);
    }

    private List<Run> runs() throws IOException {
        return Files.readAllLines(folder.resolve("runs")).stream()
                .map(line -> line.split(" "))
                .map(run -> new Run(Long.parseLong(run[0]), Long.parseLong(run[1]), Boolean.parseBoolean(run[2])))
                .toList();
    }

    private void start(TestingCoordinator coordinator) throws IOException {
        instances.add(new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-XX:+UseSerialGC",
                        "-Xmx128m",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Billing.class.getName(),
                        "--spring.application.name=billing",
                        "--raftkv.coordinators=" + coordinator.addresses(),
                        "--raftkv.session-timeout=3s")
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .redirectOutput(log(instances.size()).toFile())
                .start());
    }

    private Path log(int instance) {
        return folder.resolve("log-" + instance);
    }

    private boolean isReady(Process instance) {
        assertThat(instance.isAlive())
                .as(() -> contentOf(log(instances.indexOf(instance)).toFile()))
                .isTrue();
        return Files.exists(folder.resolve("ready-" + instance.pid()));
    }

    @AfterEach
    void kill() throws InterruptedException {
        for (Process instance : instances) {
            instance.destroyForcibly().waitFor();
        }
    }
}

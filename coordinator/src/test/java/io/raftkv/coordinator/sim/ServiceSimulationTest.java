package io.raftkv.coordinator.sim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.netty.util.ResourceLeakDetector;
import io.raftkv.raft.sim.SimFailure;
import io.raftkv.raft.sim.planted.PlantedClassLoader;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import java.util.function.LongConsumer;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.slf4j.LoggerFactory;

/** Runs {@link ServiceSimulation}. {@code -Dsim.seeds=N} sets the number of runs, and {@code -Dsim.seed=N} prints the faults of one. */
@Tag("simulation")
class ServiceSimulationTest {
    private static final Path PLANTED = Path.of("src/test/resources/planted");

    private final Logger log = (Logger) LoggerFactory.getLogger("io.raftkv");
    private final Level level = log.getLevel();
    private final ResourceLeakDetector.Level leaks = ResourceLeakDetector.getLevel();

    /** Runs one seed. */
    public static final class SeedRun implements LongConsumer {
        @Override
        public void accept(long seed) {
            new ServiceSimulation(seed, null).run();
        }
    }

    @BeforeEach
    void silence() {
        log.setLevel(Level.OFF);
        // Killed processes leave buffers behind, and tracking each buffer takes most of the time of a run.
        ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.DISABLED);
    }

    @AfterEach
    void restore() {
        log.setLevel(level);
        ResourceLeakDetector.setLevel(leaks);
    }

    @Test
    @Tag("full")
    void aSeedIdentifiesItsRun() {
        ServiceSimulation first = new ServiceSimulation(1, null);
        ServiceSimulation second = new ServiceSimulation(1, null);
        assertThat(first.run()).isEqualTo(second.run());
        assertThat(first.world.hash()).isEqualTo(second.world.hash());
    }

    @Test
    @Tag("full")
    void noRoleIsHeldTwiceAndAllListsBecomeRight() {
        Map<String, Long> counts = runSeeds(8, (seed, trace) -> new ServiceSimulation(seed, trace).run());
        if (Long.getLong("sim.seed") != null) {
            assertThat(counts).containsKey("wins");
            return;
        }
        assertThat(counts)
                .containsKeys(
                        "wins",
                        "wins by epoch",
                        "locks",
                        "permits",
                        "refused tries",
                        "repeated jobs",
                        "interrupted runs",
                        "sessions SUSPENDED",
                        "sessions LOST",
                        "emptied folders");
    }

    @Test
    @Tag("full")
    void sessionsOutlastQuotasPausesAndSlowSyncs() {
        onlyTheSilenceOfItsClientEndsASession(SlowNodes.ALL_TOGETHER);
    }

    @ParameterizedTest
    @Tag("full")
    @Tag("soak")
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "ALL_TOGETHER")
    void onlyTheSilenceOfItsClientEndsASession(SlowNodes kind) {
        Map<String, Long> counts = runSeeds(1, (seed, trace) -> new SessionChecks(seed, trace).run(kind));
        assertThat(counts).containsKeys("wins", "locks");
    }

    /** Returns the sums of the counts. */
    private static Map<String, Long> runSeeds(int seeds, BiFunction<Long, PrintStream, Map<String, Long>> run) {
        Long only = Long.getLong("sim.seed");
        if (only != null) {
            return run.apply(only, System.out);
        }
        Map<String, Long> counts = new TreeMap<>();
        long first = Long.getLong("sim.first", 1);
        for (long seed = first; seed < first + Long.getLong("sim.seeds", seeds); seed++) {
            try {
                run.apply(seed, null).forEach((what, count) -> counts.merge(what, count, Long::sum));
            } catch (SimFailure | RuntimeException e) {
                throw new AssertionError("repeat it with -Dsim.seed=" + seed + ": " + e.getMessage(), e);
            }
        }
        System.out.println("service simulation: " + counts);
        return counts;
    }

    @Test
    @Tag("full")
    void allPlantedTextsMatchTheSources() throws IOException {
        try (Stream<Path> files = Files.list(PLANTED)) {
            for (Path bug : files.toList()) {
                PlantedClassLoader.checkTexts(bug);
            }
        }
    }

    @Test
    @Tag("full")
    void findsOnePlantedBug() throws Exception {
        findsAPlantedBug("lease-from-the-reply", 8, "both");
    }

    /** The search begins at a seed that has found the bug, and goes on if a change of the code has changed the runs. */
    @ParameterizedTest
    @Tag("full")
    @CsvSource({
        "session-ids-from-one, 1, both",
        "leave-of-a-shared-address, 19, member",
        "loss-behind-slow-callbacks, 35, both act as the leader by epoch",
        "heartbeat-of-an-ending-session, 5, both",
        "no-list-after-a-gap, 21, should be",
        "try-without-a-reply, 1, the number of locks",
        "period-that-is-not-given-back, 7, without its run",
        "resignation-before-the-end-of-work, 1, both run the work",
        "limit-of-the-newcomer-alone, 1, the semaphore has given"
    })
    @Tag("soak")
    void findsAPlantedBug(String name, long firstSeed, String message) throws Exception {
        LongConsumer run = (LongConsumer) PlantedClassLoader.with(PLANTED.resolve(name + ".txt"))
                .loadClass(SeedRun.class.getName())
                .getConstructor()
                .newInstance();
        AtomicLong seed = new AtomicLong(firstSeed);
        assertThatThrownBy(() -> LongStream.range(0, 100).forEach(i -> run.accept(seed.getAndIncrement())))
                .satisfies(found -> {
                    System.out.println(name + ", seed " + (seed.get() - 1) + ": " + found.getMessage());
                    assertThat(found.getClass().getName()).isEqualTo(SimFailure.class.getName());
                })
                .hasMessageContaining(message);
    }
}

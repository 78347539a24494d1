package io.raftkv.raft.sim.planted;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.raft.sim.Logging;
import io.raftkv.testkit.Project;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.PrimitiveIterator;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/**
 * Checks that the simulator finds {@linkplain PlantedBug planted bugs}. It searches with the runs of {@code SimulationTest},
 * or with those for sessions or damaged disks, see {@link PlantedBug.Runs}.
 *
 * <p>System properties:
 *
 * <ul>
 *   <li>{@code planted}: selects bugs by a regular expression for their names. With {@code sim.seed} it executes one run of
 *       the bug and prints all events.
 *   <li>{@code planted.table=true}: searches for all bugs, and rewrites the table of {@code lib/raft/src/test/README.md}
 *   <li>{@code planted.starts}: the number of first seeds for each bug, 5 by default
 *   <li>{@code planted.limit}: the maximum number of runs from each first seed, 1000 by default
 *   <li>{@code planted.minutes}: ends the search after this time. The next search continues there, see {@link PlantedSearch}.
 * </ul>
 */
@Tag("full")
@Tag("simulation")
class PlantedBugsTest {
    private static final String ONLY = "planted";
    private static final String SEED = "sim.seed";
    private static final String TABLE = "planted.table";
    private static final int LIMIT = Integer.getInteger("planted.limit", 1000);
    private static final int DOCUMENTED_STARTS = 5;
    private static final int STARTS = Integer.getInteger("planted.starts", DOCUMENTED_STARTS);
    private static final double MINUTES = Double.parseDouble(System.getProperty("planted.minutes", "1e6"));
    private static final int THREADS =
            Integer.getInteger("sim.threads", Math.min(2, Runtime.getRuntime().availableProcessors()));
    private static final Path DOCUMENT = Project.ROOT.resolve("lib/raft/src/test/README.md");
    private static final String TABLE_BEGINS = "<!-- table of planted bugs: written by PlantedBugsTest -->\n";
    private static final String TABLE_ENDS = "<!-- end of the table -->\n";

    @BeforeAll
    static void silence() {
        Logging.silence();
    }

    private static List<PlantedBug> bugs() throws IOException {
        return PlantedBug.all().stream()
                .filter(bug -> bug.name().matches(System.getProperty(ONLY, ".*")))
                .toList();
    }

    /** Plants the bugs that no build searches for. {@link #bugsAreFoundQuickly} plants the others. */
    @TestFactory
    List<DynamicTest> bugsCanBePlanted() throws IOException {
        return bugs().stream()
                .filter(bug -> bug.quick() == 0)
                .map(bug -> DynamicTest.dynamicTest(bug.name(), () -> assertThat(PlantedClassLoader.compile(bug))
                        .isNotEmpty()))
                .toList();
    }

    @TestFactory
    @DisabledIfSystemProperty(named = SEED, matches = ".+")
    @DisabledIfSystemProperty(named = TABLE, matches = "true")
    List<DynamicTest> bugsAreFoundQuickly() throws IOException {
        boolean chosen = System.getProperty(ONLY) != null;
        ExecutorService threads = Executors.newFixedThreadPool(THREADS);
        List<DynamicTest> tests = new ArrayList<>();
        for (PlantedBug bug : bugs()) {
            if (chosen || bug.quick() > 0) {
                Future<String> check = threads.submit(() -> find(bug, chosen ? LIMIT : bug.quick()));
                tests.add(DynamicTest.dynamicTest(
                        bug.name(), () -> assertThat(check.get()).as(bug.what()).isNotEmpty()));
            }
        }
        threads.shutdown();
        return tests;
    }

    /** Returns the check that has found the bug, or an empty string. */
    private static String find(PlantedBug bug, int limit) throws IOException {
        LongConsumer simulator = PlantedClassLoader.simulator(bug);
        PrimitiveIterator.OfInt seeds = IntStream.concat(IntStream.of(bug.seed()), IntStream.rangeClosed(1, limit))
                .iterator();
        while (seeds.hasNext()) {
            int seed = seeds.next();
            String check = PlantedSearch.run(simulator, seed);
            if (!check.isEmpty()) {
                String advice = seed == bug.seed() ? "" : "; write \"seed: " + seed + "\" into its file";
                System.out.println("planted bug " + bug.name() + ": " + check + " by seed " + seed + advice);
                return check;
            }
        }
        return "";
    }

    @Test
    @EnabledIfSystemProperty(named = TABLE, matches = "true")
    void writesTheTableOfAllBugs() throws Exception {
        PlantedSearch search = new PlantedSearch(bugs(), STARTS, LIMIT);
        long end = System.nanoTime() + (long) (MINUTES * 60e9);
        search.run(THREADS, () -> System.nanoTime() < end);
        String table = search.table();
        System.out.println(table);
        if (System.getProperty(ONLY) == null && STARTS == DOCUMENTED_STARTS) {
            String text = Files.readString(DOCUMENT);
            int begin = text.indexOf(TABLE_BEGINS) + TABLE_BEGINS.length();
            int rest = text.indexOf(TABLE_ENDS);
            Files.writeString(DOCUMENT, text.substring(0, begin) + table + text.substring(rest));
        }
    }

    @Test
    @EnabledIfSystemProperty(named = SEED, matches = ".+")
    @EnabledIfSystemProperty(named = ONLY, matches = ".+")
    void replay() throws IOException {
        System.setProperty(PlantedClassLoader.TRACE, "true");
        PlantedClassLoader.simulator(bugs().get(0)).accept(Long.getLong(SEED));
    }
}

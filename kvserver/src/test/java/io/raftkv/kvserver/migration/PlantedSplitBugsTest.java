package io.raftkv.kvserver.migration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftkv.raft.sim.SimFailure;
import io.raftkv.raft.sim.planted.PlantedClassLoader;
import java.io.IOException;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Shows that the tests of splits and of transactions across shards fail with each bug in {@code src/test/resources/planted}. */
@ExtendWith(QuietLog.class)
@Tag("simulation")
class PlantedSplitBugsTest {
    private static final Path FOLDER = Path.of("src", "test", "resources", "planted");
    private static final int MAX_RUNS = 100;
    /** Seeds at this distance have the same number of servers. */
    private static final int SAME_SERVERS = 4;

    /** Runs one seed. */
    public static final class SeedRun implements LongConsumer {
        @Override
        public void accept(long seed) {
            new SplitSimulation(seed, null).run();
        }
    }

    /** Runs one seed with transactions across shards. */
    public static final class AcrossRun implements LongConsumer {
        @Override
        public void accept(long seed) {
            new AcrossSimulation(seed, null).run();
        }
    }

    /** Runs one seed with an archive. */
    public static final class ArchiveRun implements LongConsumer {
        /** For temporary files. */
        static final String FOLDER = "planted.folder";

        @Override
        public void accept(long seed) {
            new ArchiveSimulation(seed, null).run(Path.of(System.getProperty(FOLDER)));
        }
    }

    @Test
    void allTextsMatchTheSources() throws IOException {
        try (Stream<Path> files = Files.list(FOLDER)) {
            for (Path bug : files.toList()) {
                PlantedClassLoader.checkTexts(bug);
            }
        }
    }

    /** The first seed finds the bug. A change of the server can change all runs, and then the search takes longer. */
    @Tag("full")
    @ParameterizedTest
    @CsvSource({
        "read-checks-its-slot-on-arrival, 25",
        "session-forgets-a-refusal, 8",
        "each-copy-has-its-own-guest, 4",
        "transaction-without-gate, 16",
        "late-attach-restores-old-values, 4",
        "keys-expire-on-their-way, 4",
        "old-migration-detaches-again, 208",
        "new-route-overtakes, 144",
        "flush-misses-a-batch, 4",
        "keys-misses-a-batch, 56"
    })
    void theSimulationFinds(String bug, long firstSeed) throws Exception {
        search(bug, SeedRun.class, firstSeed);
    }

    @Tag("full")
    @ParameterizedTest
    @CsvSource({
        "parts-execute-at-once, 1",
        "read-has-one-round, 1",
        "read-ignores-locks, 2",
        "refused-write-is-overtaken, 3",
        "locked-slots-leave, 1"
    })
    void theSimulationOfTransactionsFinds(String bug, long firstSeed) throws Exception {
        search(bug, AcrossRun.class, firstSeed);
    }

    @Tag("full")
    @ParameterizedTest
    @CsvSource({
        "commit-without-locks, 13",
        "completion-without-commit, 5",
        "restored-locks-stay-open, 13",
        "window-begins-too-late, 13",
        "new-shard-keeps-no-log, 21"
    })
    void theSimulationOfArchivesFinds(String bug, long firstSeed, @TempDir Path folder) throws Exception {
        System.setProperty(ArchiveRun.FOLDER, folder.toString());
        search(bug, ArchiveRun.class, firstSeed);
    }

    @Tag("full")
    @ParameterizedTest
    @CsvSource({
        "attach-without-detach, aMovingKeyIsRestoredOnceWhileItsSourceHasALaterClock, hash slots of another shard",
        "drop-without-attach, aMovingKeyIsRestoredOnceWhileItsTargetHasALaterClock, no shard has the hash slots"
    })
    void aTestOfArchivesFinds(String bug, String testMethod, String message, @TempDir Path folder) throws Exception {
        Object test = create(bug, "io.raftkv.kvserver.archive.ArchiveTest");
        Field field = test.getClass().getDeclaredField("folder");
        field.setAccessible(true);
        field.set(test, folder);
        assertFails(test, testMethod, message);
    }

    private static void search(String bug, Class<? extends LongConsumer> runs, long firstSeed) throws Exception {
        LongConsumer run = (LongConsumer) create(bug, runs.getName());
        AtomicLong seed = new AtomicLong(firstSeed);
        assertThatThrownBy(() -> LongStream.range(0, MAX_RUNS).forEach(i -> run.accept(seed.getAndAdd(SAME_SERVERS))))
                .satisfies(found -> assertThat(found.getClass().getName()).isEqualTo(SimFailure.class.getName()));
        System.out.println(bug + " is found by seed " + (seed.get() - SAME_SERVERS));
    }

    @Tag("full")
    @ParameterizedTest
    @CsvSource({
        "databases-follow-the-shard-count, migration.SplitScenariosTest, aSpreadDatabaseStaysInItsShard, database 1",
        "watch-forgets-its-shard, migration.SplitScenariosTest, execFailsIfAChangedKeyHasTheWatchedVersionInAnotherShard, reply to EXEC",
        "blocked-clients-stay, migration.SplitScenariosTest, aBlockedClientFollowsItsKey, gets nothing",
        "caches-stay, migration.SplitScenariosTest, aCachedKeyIsInvalidated, stays stale",
        "lost-split-stays-lost, migration.SplitScenariosTest, shardsThatHaveLostASplitFollowTheMap, logs disagree",
        "pipeline-refused-halfway, apply.SlotChangesTest, aPipelineEndsBeforeAForeignSlot, replies of the pipeline",
        "batch-id-without-term, apply.SlotChangesTest, aBatchAfterARecoveryIsNoContinuationOfTheLostOne, first part",
        "gate-checks-the-first-key, apply.AcrossStepsTest, oneForeignSlotRefusesTheWholePart, the refusal",
        "locked-keys-expire, apply.AcrossStepsTest, nothingElseChangesALockedKey, the locked key",
        "commit-has-limits, apply.AcrossStepsTest, aCommitHasNoLimits, the commit",
        "absent-keys-have-no-stamp, shard.KeyStampsTest, aKeyThatHasComeAndGoneChangesTheStamp, an absent key",
        "timer-unlocks, migration.AcrossScenariosTest, aCrashAtAnyEntryLeavesAllOrNothing, the keys",
        "verdict-without-fence, migration.AcrossScenariosTest, aSlowServerBeginsAgainAfterOthersHaveEndedItsLocks, after a pause",
        "reader-passes-an-arrival, feed.FeedReadingTest, theChangesOfAKeyKeepTheirOrderThroughMoves, the order of the key",
        "position-without-time, feed.FeedReadingTest, aCursorFromBeforeALossOfEntriesIsRefused, a reused number",
        "new-reader-ignores-arrivals, feed.FeedReadingTest, thePresentIsNotBeforeAMoveInOneShardAndBehindItInAnother, the values after",
        "shared-database-stays-open, migration.AcrossScenariosTest, aServerThatKnowsNoSharedDatabaseIsRedirected, at another server"
    })
    void aDirectedTestFinds(String bug, String testClass, String testMethod, String message) throws Exception {
        assertFails(create(bug, "io.raftkv.kvserver." + testClass), testMethod, message);
    }

    private static void assertFails(Object test, String testMethod, String message) throws Exception {
        Method method = test.getClass().getDeclaredMethod(testMethod);
        method.setAccessible(true);
        assertThatThrownBy(() -> method.invoke(test)).cause().hasMessageContaining(message);
    }

    private static Object create(String bug, String className) throws Exception {
        Constructor<?> constructor = PlantedClassLoader.with(FOLDER.resolve(bug + ".txt"))
                .loadClass(className)
                .getDeclaredConstructor();
        constructor.setAccessible(true);
        return constructor.newInstance();
    }
}

package io.raftkv.kvserver.migration;

import static io.raftkv.kvserver.migration.PlantedBugs.assertFails;
import static io.raftkv.kvserver.migration.PlantedBugs.create;
import static io.raftkv.kvserver.migration.PlantedBugs.search;

import java.io.IOException;
import java.util.function.LongConsumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Shows that the tests of splits, of transactions across shards and of tries fail with each bug in {@code src/test/resources/planted}. */
@ExtendWith(QuietLog.class)
@Tag("simulation")
class PlantedSplitBugsTest {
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

    /** Runs one seed with writes that change nothing. */
    public static final class TryRun implements LongConsumer {
        @Override
        public void accept(long seed) {
            new TrySimulation(seed, null).run();
        }
    }

    @Test
    void allTextsMatchTheSources() throws IOException {
        PlantedBugs.checkTexts();
    }

    /** The first seed finds the bug. A change of the server can change all runs, and then the search takes longer. */
    @Tag("full")
    @Tag("soak")
    @ParameterizedTest
    @CsvSource({
        "read-checks-its-slot-on-arrival, 29",
        "session-forgets-a-refusal, 12",
        "each-copy-has-its-own-guest, 4",
        "transaction-without-gate, 68",
        "late-attach-restores-old-values, 4",
        "keys-expire-on-their-way, 12",
        "flush-misses-a-batch, 32",
        "keys-misses-a-batch, 72"
    })
    void theSimulationFinds(String bug, long firstSeed) throws Exception {
        search(bug, SeedRun.class, firstSeed);
    }

    @Tag("full")
    @Tag("soak")
    @Test
    void theSimulationOfTransactionsFindsOne() throws Exception {
        search("parts-execute-at-once", AcrossRun.class, 1);
    }

    @Tag("full")
    @Tag("soak")
    @ParameterizedTest
    @CsvSource({
        "read-has-one-round, 5",
        "read-ignores-locks, 1",
        "refused-write-is-overtaken, 11",
        "locked-slots-leave, 13",
        "pipeline-outruns-its-parts, 3"
    })
    void theSimulationOfTransactionsFinds(String bug, long firstSeed) throws Exception {
        search(bug, AcrossRun.class, firstSeed);
    }

    @Tag("full")
    @Tag("soak")
    @ParameterizedTest
    @CsvSource({
        "try-is-not-confirmed, 37",
        "repetition-is-tried, 1",
        "try-passes-an-earlier-write, 1",
        "later-write-passes-a-try, 1"
    })
    void theSimulationOfTriesFinds(String bug, long firstSeed) throws Exception {
        search(bug, TryRun.class, firstSeed);
    }

    @Tag("full")
    @Tag("soak")
    @ParameterizedTest
    @CsvSource({
        "databases-follow-the-shard-count, migration.SplitScenariosTest, aSpreadDatabaseStaysInItsShard, database 1",
        "watch-forgets-its-shard, migration.SplitScenariosTest, execFailsIfAChangedKeyHasTheWatchedVersionInAnotherShard, reply to EXEC",
        "blocked-clients-stay, migration.SplitScenariosTest, aBlockedClientFollowsItsKey, gets nothing",
        "caches-stay, migration.SplitScenariosTest, aCachedKeyIsInvalidated, stays stale",
        "lost-split-stays-lost, migration.SplitScenariosTest, shardsThatHaveLostASplitFollowTheMap, logs disagree",
        "new-route-overtakes, migration.SplitScenariosTest, pipelinedWritesKeepTheirOrderWhileTheirSlotMoves, the order of the writes",
        "old-migration-detaches-again, apply.SlotChangesTest, aLateDetachOfAClosedMigrationTakesNothing, the key that stays",
        "pipeline-refused-halfway, apply.SlotChangesTest, aPipelineEndsBeforeAForeignSlot, replies of the pipeline",
        "batch-id-without-term, apply.SlotChangesTest, aBatchAfterARecoveryIsNoContinuationOfTheLostOne, first part",
        "gate-checks-the-first-key, apply.AcrossStepsTest, oneForeignSlotRefusesTheWholePart, the refusal",
        "locked-keys-expire, apply.AcrossStepsTest, nothingElseChangesALockedKey, the locked key",
        "commit-has-limits, apply.AcrossStepsTest, aCommitHasNoLimits, the commit",
        "absent-keys-have-no-stamp, shard.KeyStampsTest, aKeyThatHasComeAndGoneChangesTheStamp, an absent key",
        "timer-unlocks, migration.AcrossScenariosTest, aCrashAtAnyEntryLeavesAllOrNothing, the keys",
        "recovery-needs-a-local-home, migration.AcrossScenariosTest, locksOfALostServerEndInAnotherGroupThanTheirHome, a lock remains",
        "verdict-without-fence, migration.AcrossScenariosTest, aSlowServerBeginsAgainAfterOthersHaveEndedItsLocks, after a pause",
        "try-uses-chance, migration.TryScenariosTest, aScriptWritesAsOftenAsItsChanceSays, the wins",
        "try-runs-a-new-script, migration.TryScenariosTest, theNextLeaderHasANewScriptThatOnlyReads, at the next leader",
        "try-ignores-locks, migration.AcrossScenariosTest, aTryWaitsForTheCommitOfALockedPart, the locked key",
        "reader-passes-an-arrival, feed.FeedReadingTest, theChangesOfAKeyKeepTheirOrderThroughMoves, the order of the key",
        "position-without-time, feed.FeedReadingTest, aCursorFromBeforeALossOfEntriesIsRefused, a reused number",
        "new-reader-ignores-arrivals, feed.FeedReadingTest, thePresentIsNotBeforeAMoveInOneShardAndBehindItInAnother, the values after",
        "shared-database-stays-open, migration.AcrossScenariosTest, aServerThatKnowsNoSharedDatabaseIsRedirected, at another server"
    })
    void aDirectedTestFinds(String bug, String testClass, String testMethod, String message) throws Exception {
        assertFails(create(bug, "io.raftkv.kvserver." + testClass), testMethod, message);
    }
}

package io.raftkv.kvserver.migration;

import static io.raftkv.kvserver.migration.PlantedBugs.assertFails;
import static io.raftkv.kvserver.migration.PlantedBugs.create;
import static io.raftkv.kvserver.migration.PlantedBugs.search;

import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.file.Path;
import java.util.function.LongConsumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Shows that the tests of archives fail with each bug in {@code src/test/resources/planted}. */
@ExtendWith(QuietLog.class)
@Tag("simulation")
class PlantedArchiveBugsTest {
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
        PlantedBugs.checkTexts();
    }

    @Tag("full")
    @Tag("soak")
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
        Object test = create(bug, "io.raftkv.transfer.archive.ArchiveTest");
        Field field = test.getClass().getDeclaredField("folder");
        field.setAccessible(true);
        field.set(test, folder);
        assertFails(test, testMethod, message);
    }
}

package io.raftkv.kvserver.save;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftkv.node.SavePoints;
import io.raftkv.node.SaveTarget;
import io.raftkv.rdb.RdbWriter;
import io.raftkv.testkit.Patience;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Clock;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FileSavesTest {
    @TempDir
    Path dir;

    private final Semaphore turns = new Semaphore(0);
    private volatile long writes;

    private final class Parts implements SaveTarget, FileSaves.Data {
        @Override
        public Path file() {
            return dir.resolve("dump.rdb");
        }

        @Override
        public Path temporary() {
            return dir.resolve("next");
        }

        @Override
        public boolean isKnown() {
            return Files.exists(file());
        }

        @Override
        public Map<String, String> facts() {
            return Map.of();
        }

        @Override
        public void replace() throws IOException {
            Files.move(temporary(), file(), StandardCopyOption.ATOMIC_MOVE);
        }

        @Override
        public void writeTo(RdbWriter out) throws InterruptedException {
            turns.acquire();
        }

        @Override
        public long writeCount() {
            return writes;
        }

        @Override
        public boolean countsAllWrites() {
            return true;
        }

        @Override
        public long keysLeftOut() {
            return 0;
        }
    }

    private FileSaves open(long reserveBytes) throws IOException {
        return new FileSaves(new Parts(), null, new Parts(), reserveBytes);
    }

    @Test
    void aSaveBehindARunningOneHasTheWritesSince() throws Exception {
        try (FileSaves saves = open(0)) {
            assertThat(saves.points()).isEqualTo(SavePoints.NONE);
            CompletableFuture<Void> first = saves.save();
            await().until(turns::hasQueuedThreads);
            assertThat(saves.begin()).isFalse();
            writes = 3;
            CompletableFuture<Void> second = saves.save();

            turns.release();
            Patience.get(first);
            assertThat(second).isNotDone();
            assertThat(saves.status().changes()).isEqualTo(3);

            turns.release();
            Patience.get(second);
            assertThat(saves.status().changes()).isZero();
            assertThat(saves.points()).isEqualTo(SavePoints.OF_REDIS);
        }
    }

    @Test
    void aSaveLeavesTheReserveOfTheDiskAndTheLastFile() throws Exception {
        Path file = Files.writeString(dir.resolve("dump.rdb"), "old");
        Files.setLastModifiedTime(file, FileTime.fromMillis(5_000));
        turns.release();
        try (FileSaves saves = open(Long.MAX_VALUE)) {
            assertThatThrownBy(saves.save()::join).hasMessageContainingAll(file.toString(), "must stay free");
            assertThat(saves.status().hasFailed()).isTrue();
            assertThat(saves.status().savedAt()).isEqualTo(5);
        }
        assertThat(file).hasContent("old");
        assertThat(dir.resolve("next")).doesNotExist();
    }

    @Test
    void eachBackgroundSaveChangesTheTimeOfTheLastSave() throws Exception {
        turns.release(2);
        try (FileSaves saves = open(0)) {
            Patience.get(saves.save());
            long before = saves.status().savedAt();
            assertThat(saves.begin()).isTrue();
            await().until(() -> saves.status().saves() == 2);
            assertThat(saves.status().savedAt())
                    .isBetween(before + 1, Clock.systemUTC().instant().getEpochSecond());
        }
    }

    @Test
    void theFileKeepsItsPermissions() throws Exception {
        Path file = Files.writeString(dir.resolve("dump.rdb"), "old");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-rw----"));
        turns.release();
        try (FileSaves saves = open(0)) {
            Patience.get(saves.save());
        }
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
                .isEqualTo("rw-rw----");
    }

    @Test
    void theEndOfTheServerFailsAllRequests() throws Exception {
        FileSaves saves = open(0);
        CompletableFuture<Void> running = saves.save();
        await().until(turns::hasQueuedThreads);
        CompletableFuture<Void> waiting = saves.save();
        saves.close();

        assertThat(List.of(running, waiting, saves.save())).allMatch(CompletableFuture::isCompletedExceptionally);
        assertThat(dir).isEmptyDirectory();
    }

    @ParameterizedTest
    @CsvSource({
        "59,10000,true,false",
        "60,10000,true,true",
        "300,99,true,false",
        "3600,0,true,false",
        "3599,0,false,false",
        "3600,0,false,true"
    })
    void aPointNeedsItsTimeAndItsChanges(long seconds, long changes, boolean isExact, boolean isDue) {
        assertThat(SavePoints.OF_REDIS.areDue(seconds, changes, isExact)).isEqualTo(isDue);
        assertThat(SavePoints.NONE.areDue(seconds, changes, isExact)).isFalse();
    }
}

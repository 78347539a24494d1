package io.raftkv.raft.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The test keeps its own channel to a file, so it sees the size of the file after its deletion. */
class DeletedFilesTest {
    private static final long STEP = DeletedFiles.STEP_BYTES;
    private static final long SIZE = 4 * STEP;

    private final List<Runnable> tasks = new ArrayList<>();
    private final List<Long> sizes = new ArrayList<>();
    private final Path folder;
    private final FileDisk disk;
    private final FileChannel observed;
    private final Closeable steps;
    private long usableBytes = 100 * STEP;

    DeletedFilesTest(@TempDir Path folder) throws IOException {
        this.folder = folder;
        disk = new FileDisk(folder);
        steps = disk.freeInSteps(tasks::add, () -> bytes -> sizes.add(size()), 0);
        create("large", SIZE);
        observed = FileChannel.open(folder.resolve("large"));
    }

    @AfterEach
    void close() throws IOException {
        steps.close();
        observed.close();
    }

    private void create(String name, long bytes) throws IOException {
        try (Disk.DiskFile file = disk.create(name)) {
            file.write(ByteBuffer.allocate(1), bytes - 1);
        }
    }

    private long size() {
        try {
            return observed.size();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void largeFileLosesItsNameAtOnceAndItsSpaceInSteps() throws IOException {
        disk.delete("large");

        assertThat(disk.list("")).isEmpty();
        assertThat(size()).isEqualTo(SIZE);
        tasks.forEach(Runnable::run);
        assertThat(sizes).containsExactly(3 * STEP, 2 * STEP, STEP);
    }

    @Test
    void onlyTheReplacedFileOfARenameIsShortened() throws IOException {
        create("next", SIZE);
        disk.rename("large", "large");
        disk.rename("next", "large");
        tasks.forEach(Runnable::run);

        assertThat(sizes).containsExactly(3 * STEP, 2 * STEP, STEP);
        assertThat(Files.size(folder.resolve("large"))).isEqualTo(SIZE);
    }

    @Test
    void smallAndMissingFilesNeedNoSteps() throws IOException {
        create("small", STEP);
        disk.delete("small");
        disk.delete("missing");

        assertThat(disk.list("")).containsExactly("large");
        assertThat(tasks).isEmpty();
    }

    @Test
    void readerKeepsTheWholeFileAlsoAfterARename() throws IOException {
        try (Disk.DiskFile reader = disk.open("large")) {
            disk.rename("large", "renamed");
            disk.delete("renamed");
            tasks.forEach(Runnable::run);

            assertThat(reader.size()).isEqualTo(SIZE);
        }
    }

    @Test
    void linksKeepTheWholeFile() throws IOException {
        Files.createSymbolicLink(folder.resolve("symbolic"), folder.resolve("large"));
        disk.delete("symbolic");
        Path copy = Files.createLink(folder.resolve("copy"), folder.resolve("large"));
        disk.delete("large");
        tasks.forEach(Runnable::run);

        assertThat(Files.size(copy)).isEqualTo(SIZE);
    }

    @Test
    void closingEndsTheSteps() throws IOException {
        create("later", SIZE);
        disk.delete("large");
        steps.close();
        disk.delete("later");

        assertThat(tasks).hasSize(1);
        tasks.forEach(Runnable::run);
        assertThat(sizes).isEmpty();
    }

    @Test
    void heldSpaceCountsAsFreeAndReturnsBeforeItIsNeeded() throws IOException {
        try (DeletedFiles deleted = new DeletedFiles(tasks::add, () -> bytes -> {}, () -> usableBytes, 10 * STEP);
                UninterruptibleFile file =
                        new UninterruptibleFile(folder.resolve("large"), Set.of(StandardOpenOption.WRITE))) {
            assertThat(deleted.accepts(SIZE)).isTrue();
            deleted.add(file, SIZE);
            assertThat(deleted.usableBytes()).isEqualTo(104 * STEP);
            assertThat(file.isOpen()).isTrue();

            usableBytes = 13 * STEP;

            assertThat(deleted.usableBytes()).isEqualTo(13 * STEP);
            assertThat(file.isOpen()).isFalse();
            assertThat(deleted.accepts(SIZE)).isFalse();
        }
    }
}

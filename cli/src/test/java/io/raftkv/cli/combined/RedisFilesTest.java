package io.raftkv.cli.combined;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftkv.cli.conf.ConfArguments;
import io.raftkv.node.SavePoints;
import io.raftkv.rdb.RdbWriter;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.StandardWatchEventKinds;
import java.nio.file.WatchKey;
import java.nio.file.WatchService;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which file a node imports, names and replaces. Starts nothing. */
class RedisFilesTest {
    @TempDir
    Path dir;

    private RedisFiles files(String... options) throws IOException {
        NodeSettings settings = new NodeSettings(
                ConfArguments.read(Stream.concat(Stream.of("--dir", dir.toString()), Stream.of(options))
                        .toList()));
        Files.createDirectories(settings.data());
        return new RedisFiles(settings);
    }

    private static void save(RedisFiles files) throws IOException {
        save(new NodeSaveTarget(files, 1), 0);
    }

    private static byte[] save(NodeSaveTarget target, int second) throws IOException {
        Map<String, String> facts = new TreeMap<>(target.facts());
        facts.put("ctime", Integer.toString(second));
        try (OutputStream out = Files.newOutputStream(target.temporary())) {
            new RdbWriter(out, facts).finish();
        }
        target.replace();
        return Files.readAllBytes(target.file());
    }

    private List<Path> setAside() throws IOException {
        try (Stream<Path> all = Files.list(dir)) {
            return all.filter(file -> file.toString().contains("dump.rdb.")).toList();
        }
    }

    @Test
    void aSaveReplacesOnlyItsOwnLastFile() throws IOException {
        RedisFiles files = files();
        Files.writeString(files.file(), "of Redis");
        files.afterImport().store(files.settings().data());
        assertThat(files.describeOthers()).isEmpty();

        save(files);
        save(files);
        assertThat(setAside()).singleElement().satisfies(file -> assertThat(file)
                .hasContent("of Redis"));
        assertThat(files.describeOthers()).isEmpty();
    }

    @Test
    void aStartDeletesUnfinishedSavesUnlessAnotherNodeMayWriteThem() throws IOException {
        RedisFiles files = files();
        NodeSaveTarget own = new NodeSaveTarget(files, 1);
        Files.createFile(own.temporary());
        Files.createFile(Path.of(own.temporary().toString().replace(".tmp", ".link")));
        Path running = Files.createFile(new NodeSaveTarget(files, 2).temporary());
        Path abandoned = Files.createFile(new NodeSaveTarget(files, 3).temporary());
        Path ofUser = Files.createFile(dir.resolve("dump.rdb.old.tmp"));
        Files.setLastModifiedTime(abandoned, FileTime.fromMillis(0));
        Files.setLastModifiedTime(ofUser, FileTime.fromMillis(0));

        own.deleteLeftovers();

        assertThat(setAside()).containsExactlyInAnyOrder(running, ofUser);
    }

    @Test
    void aSaveThatWasCopiedBackIsNamedAndKept() throws IOException {
        RedisFiles files = files();
        save(files);
        Files.setLastModifiedTime(files.file(), FileTime.fromMillis(0));

        assertThat(files.describeOthers().orElseThrow()).contains(files.file().toString(), "raftkv import");
        assertThat(new NodeSaveTarget(files, 1).isKnown()).isTrue();
        save(files);
        assertThat(setAside()).hasSize(1);
    }

    @Test
    void nodesThatShareTheFileKeepTheNewestSaveOfEach() throws IOException {
        NodeSaveTarget one = new NodeSaveTarget(files("--data", "one"), 1);
        NodeSaveTarget two = new NodeSaveTarget(files("--data", "two"), 2);
        byte[] older = save(one, 1);
        save(two, 2);
        byte[] newer = save(one, 3);
        save(two, 4);
        assertThat(setAside()).hasSize(2);

        Files.write(two.file(), older);
        save(two, 5);
        assertThat(setAside()).map(Files::readAllBytes).contains(older, newer);
    }

    /** The machine may stop after any change of the folder. */
    @Test
    @EnabledOnOs(OS.LINUX) // Elsewhere, a watch polls.
    void theKeptSaveOfAnotherNodeIsReplacedInOneStep() throws Exception {
        NodeSaveTarget one = new NodeSaveTarget(files("--data", "one"), 1);
        NodeSaveTarget two = new NodeSaveTarget(files("--data", "two"), 2);
        save(one, 1);
        save(two, 2);
        Path kept = setAside().get(0);
        byte[] newer = save(one, 3);

        List<Object> deleted = new ArrayList<>();
        try (WatchService watch = dir.getFileSystem().newWatchService()) {
            dir.register(watch, StandardWatchEventKinds.ENTRY_DELETE);
            save(two, 4);
            while (!deleted.contains(two.temporary().getFileName())) {
                WatchKey key = watch.take();
                key.pollEvents().forEach(event -> deleted.add(event.context()));
                key.reset();
            }
        }
        assertThat(deleted).doesNotContain(kept.getFileName());
        assertThat(kept).hasBinaryContent(newer);
    }

    @Test
    void aSaveThatWasKeptBeforeACrashLeavesNoFurtherName() throws IOException {
        NodeSaveTarget one = new NodeSaveTarget(files("--data", "one"), 1);
        byte[] saved = save(one, 1);
        Path kept = Files.createLink(dir.resolve("dump.rdb.of-0000000000000001"), one.file());
        Files.createLink(dir.resolve("dump.rdb.0000000000000002.link"), one.file());

        save(new NodeSaveTarget(files("--data", "two"), 2), 2);
        assertThat(setAside()).containsExactly(kept);
        assertThat(kept).hasBinaryContent(saved);
    }

    @ParameterizedTest
    @ValueSource(strings = {"dump.rdb", "other.rdb", "appendonly.aof", "appendonlydir/appendonly.aof.manifest"})
    void eachLaterFileIsNamed(String name) throws IOException {
        Files.createDirectory(dir.resolve("appendonlydir"));
        Path file = Files.writeString(dir.resolve(name), "new");

        assertThat(files().describeOthers().orElseThrow()).contains(file.toString());
        assertThat(new NodeSaveTarget(files(), 1).isKnown()).isFalse();
    }

    @Test
    void aSaveWinsOverTheAppendOnlyFileWhileThatIsUnchanged() throws IOException {
        RedisFiles files = files("--appendonly", "yes");
        Path aof = Files.writeString(dir.resolve("appendonly.aof"), "*1");
        Files.writeString(files.file(), "of Redis");
        assertThat(files.source()).isEqualTo(aof);

        for (int lostFolders = 0; lostFolders < 2; lostFolders++) {
            files.afterImport().store(files.settings().data());
            save(files);
            assertThat(files.describeOthers()).isEmpty();
            Files.delete(files.settings().data().resolve("redis-files"));
            assertThat(files.source()).isEqualTo(files.file());
        }

        Files.writeString(aof, "*2", StandardOpenOption.APPEND);
        assertThatThrownBy(files::source)
                .hasMessageContainingAll(aof.toString(), files.file().toString());
        assertThat(files("--appendonly", "no").source()).isEqualTo(files.file());
    }

    @Test
    void twoConfigurationsDoNotShareTheDefaultFolder() throws IOException {
        files().claimFolder(true);
        RedisFiles second = files("--dbfilename", "b.rdb");
        assertThatThrownBy(() -> second.claimFolder(true)).hasMessageContainingAll("dump.rdb", "b.rdb", "--data");

        files("--dbfilename", "b.rdb", "--data", NodeFolder.DEFAULT_NAME).claimFolder(true);
        second.claimFolder(true);
    }

    @Test
    void saveLinesAddUp() throws IOException {
        assertThat(files().savePoints()).isNull();
        assertThat(files("--save", "900", "1", "--save", "60 5").savePoints()).hasToString("900 1 60 5");
        assertThat(files("--save", "900", "1", "--save", "").savePoints()).isEqualTo(SavePoints.NONE);
        assertThat(files("--save").savePoints()).isEqualTo(SavePoints.NONE);
        assertThat(files("--save", "900 1", "--save", "no").savePoints()).hasToString("900 1");
    }
}

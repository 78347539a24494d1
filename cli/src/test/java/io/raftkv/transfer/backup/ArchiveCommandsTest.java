package io.raftkv.transfer.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.cli.Run;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The refusals and deletions that need no cluster. */
class ArchiveCommandsTest {
    @TempDir
    Path folder;

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            backup --retain 7d                 | 2 | need --follow
            backup --follow --retain 7         | 2 | write it with its unit
            backup --follow --interval 1ms     | 2 | --interval: '1ms' is out of range
            backup --follow --keep 3           | 2 | use --retain
            backup --follow --database 0       | 2 | cannot leave out databases
            backup list                        | 1 | no archive that covers a time
            backup verify                      | 1 | has no backup
            backup verify --replay             | 2 | has no archive
            backup verify --spool there        | 2 | --spool needs --replay
            restore --at noon                  | 2 | --at 'noon': this is no time
            restore --at -10m                  | 1 | has no archive
            restore --save there               | 2 | --save needs --at
            restore --at now --save a --replace| 2 | changes no cluster
            restore --at latest --save s3://b  | 2 | needs a folder on this machine
            """)
    void refusesAndCreatesNothing(String line, int code, String message) {
        Run run = Run.with(
                "",
                Stream.concat(Stream.of(line.split(" ")), Stream.of(folder.toString()))
                        .toArray(String[]::new));
        assertThat(run.err()).contains(message);
        assertThat(run.code()).isEqualTo(code);
        assertThat(folder).isEmptyDirectory();
    }

    @Test
    void latestDoesNotEndBeforeAMissingRound() throws IOException {
        for (int round : new int[] {1, 2, 4}) {
            Files.createFile(folder.resolve(
                    String.format(Locale.ROOT, "log-%010d-%1$d000-%1$d000-%016x-%1$016x", round, round - 1)));
        }
        Files.createFile(folder.resolve(String.format(Locale.ROOT, "set-%010d-1000-%1$016x-%1$016x", 1)));
        Run run = Run.with("", "restore", "--at=latest", "--save=" + folder.resolve("saved"), folder.toString());
        assertThat(run.err()).contains("no archive covers the latest time", "log-0000000003-* is missing");
        assertThat(run.out()).isEmpty();
    }

    @Test
    void aStartDeletesOnlyTheDraftsOfArchivers() throws IOException {
        String draft = "draft-" + UUID.randomUUID() + ".tmp";
        String object = "base-0000000002-0-0123456789abcdef";
        String foreign = "draft-of-a-letter.txt";
        assertThat(leftOf(new LocalStore(folder.resolve("local")), draft, object, foreign))
                .containsExactly(object, foreign);
        try (BackupStore s3 = S3Store.open("s3://b", URI.create("http://127.0.0.1:1"), Duration.ofSeconds(1), folder)) {
            assertThat(leftOf(s3, draft, object, foreign)).containsExactly(foreign);
        }
    }

    /** Sends no request to the store, because the files are too small for an upload in parts. */
    private static Stream<String> leftOf(BackupStore store, String... names) throws IOException {
        for (String name : names) {
            Files.writeString(store.draft(name), "small");
        }
        Path drafts = store.draft("any").getParent();
        new ArchiveFolder(store).deleteDrafts();
        new ArchiveFolder(store).abortFailedUploads();
        return Stream.of(names).filter(name -> Files.exists(drafts.resolve(name)));
    }
}

package io.raftkv.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.cli.Run;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The refusals that need no cluster. */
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
            restore --at noon                  | 2 | --at 'noon': this is no time
            restore --at -10m                  | 1 | has no archive
            restore --save there               | 2 | --save needs --at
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
}

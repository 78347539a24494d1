package io.raftkv.transfer.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RdbFileTest {
    @Test
    void aWriterDoesNotPublishTheIncompleteFileOfALaterOne(@TempDir Path folder) throws IOException {
        Path path = Files.writeString(folder.resolve("dump.rdb"), "old");
        RdbFile first = new RdbFile(path);
        try (RdbFile second = new RdbFile(path)) {
            try (first) {
                assertThatThrownBy(first::finish).hasMessageContaining("another command");
            }
            assertThat(path).hasContent("old");
            assertThat(second.finish()).isEqualTo(Files.size(path)).isGreaterThan(3);
        }
    }
}

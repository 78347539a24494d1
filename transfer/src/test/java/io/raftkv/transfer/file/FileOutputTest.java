package io.raftkv.transfer.file;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

@EnabledOnOs(OS.LINUX)
class FileOutputTest {
    private static final Path FULL = Path.of("/dev/full");

    @Test
    void aFullDiskNamesTheFile() throws IOException {
        try (OutputStream out = FileOutput.open(FULL, StandardOpenOption.WRITE)) {
            assertThatThrownBy(() -> out.write(new byte[10]))
                    .hasMessageStartingWith("/dev/full could not be written: ");
        }
    }

    @Test
    void aFileWithoutANameHasThatOfItsFolder() throws IOException {
        OutputStream out = TemporaryFile.output(FileChannel.open(FULL, StandardOpenOption.WRITE));
        try (out) {
            assertThatThrownBy(() -> out.write(1))
                    .hasMessageContaining(Path.of(System.getProperty("java.io.tmpdir")) + " could not be written");
        }
        assertThatThrownBy(() -> out.write(1)).isInstanceOf(ClosedChannelException.class);
    }
}

package io.raftkv.transfer.file;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/** Opens files that have no name, so that nothing remains if the process is killed. */
public final class TemporaryFile {
    private TemporaryFile() {}

    public static FileChannel open() throws IOException {
        return FileChannel.open(
                Files.createTempFile("raftkv", ""),
                StandardOpenOption.READ,
                StandardOpenOption.WRITE,
                StandardOpenOption.DELETE_ON_CLOSE);
    }

    /** Returns a stream whose failures name the folder of these files. Closing it closes the file. */
    public static OutputStream output(FileChannel file) {
        return FileOutput.of(Path.of(System.getProperty("java.io.tmpdir")).toAbsolutePath(), file);
    }
}

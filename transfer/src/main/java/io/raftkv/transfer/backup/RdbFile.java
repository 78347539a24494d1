package io.raftkv.transfer.backup;

import io.raftkv.net.OwnerOnly;
import io.raftkv.rdb.RdbWriter;
import io.raftkv.transfer.file.FileOutput;
import io.raftkv.transfer.file.WholeFile;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Writes an RDB file. The file gets its name when it is complete and on the disk, so an incomplete file never looks like a complete one. */
public final class RdbFile implements AutoCloseable {
    private final Path path;
    private final Path temporary;
    private final FileChannel channel;
    /** Identifies the temporary file. Another writer of the same path takes over its name. */
    private final @Nullable Object identity;

    private final OutputStream out;
    private final RdbWriter writer;
    private boolean isFinished;

    public RdbFile(Path path) throws IOException {
        this.path = path;
        this.temporary = WholeFile.temporary(path);
        Files.deleteIfExists(temporary);
        OwnerOnly.createFile(temporary);
        this.channel = FileChannel.open(temporary, StandardOpenOption.WRITE);
        this.identity = identityOf(temporary);
        this.out = new BufferedOutputStream(FileOutput.of(path, channel), 1 << 16);
        this.writer = new RdbWriter(out, settings());
    }

    private static @Nullable Object identityOf(Path file) throws IOException {
        return Files.readAttributes(file, BasicFileAttributes.class).fileKey();
    }

    private boolean hasTemporary() throws IOException {
        return Files.exists(temporary) && Objects.equals(identity, identityOf(temporary));
    }

    private static Map<String, String> settings() {
        Map<String, String> settings = new LinkedHashMap<>();
        settings.put("redis-ver", "7.0.0"); // The release whose format this is.
        settings.put("redis-bits", "64");
        settings.put("ctime", Long.toString(System.currentTimeMillis() / 1_000));
        settings.put("raftkv", "1");
        return settings;
    }

    RdbWriter.Mark mark() {
        return writer.mark();
    }

    /** Removes everything that was written since the mark. */
    void reset(RdbWriter.Mark mark) throws IOException {
        out.flush();
        channel.truncate(mark.position());
        channel.position(mark.position());
        writer.reset(mark);
    }

    void write(byte[] records) throws IOException {
        writer.write(records);
    }

    /** Completes the file. Returns its length. */
    public long finish() throws IOException {
        writer.finish();
        out.flush();
        // Before the check, so that the rename follows it at once.
        FileOutput.naming(path, () -> channel.force(true));
        if (!hasTemporary()) {
            throw new IOException(path + " was not written, because another command has begun to write it");
        }
        WholeFile.finish(path);
        isFinished = true;
        channel.close();
        return Files.size(path);
    }

    /** Deletes an incomplete file. */
    @Override
    public void close() throws IOException {
        try (channel) {
            if (!isFinished && hasTemporary()) {
                Files.delete(temporary);
            }
        }
    }
}

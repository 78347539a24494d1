package io.raftkv.transfer.archive;

import io.raftkv.kvserver.tools.ArchiveStreams;
import io.raftkv.raft.CommittedEntry;
import io.raftkv.transfer.file.FileOutput;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.ByteArrayInputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.Nullable;

/**
 * Sorts the entries of some rounds into one temporary file for each shard. So each object is downloaded once.
 *
 * <p>Threads: one.
 */
final class EntryFiles implements Closeable {
    private final Path folder;
    private final String prefix;

    private @Nullable DataOutputStream out;
    /** The shard of {@link #out}. */
    private int open = -1;
    /** Above each shard that has a file. */
    private int shards;

    @FunctionalInterface
    interface Visitor {
        void visit(CommittedEntry entry) throws IOException;
    }

    EntryFiles(Path folder, String prefix) {
        this.folder = folder;
        this.prefix = prefix;
    }

    private Path fileOf(int shard) {
        return folder.resolve(prefix + "-" + shard);
    }

    void add(int shard, CommittedEntry entry) throws IOException {
        if (out == null || shard != open) {
            close();
            out = new DataOutputStream(new BufferedOutputStream(
                    FileOutput.open(fileOf(shard), StandardOpenOption.CREATE, StandardOpenOption.APPEND)));
            open = shard;
            shards = Math.max(shards, shard + 1);
        }
        ArchiveStreams.writeEntry(out, entry);
    }

    long bytesOf(int shard) throws IOException {
        close();
        return Files.exists(fileOf(shard)) ? Files.size(fileOf(shard)) : 0;
    }

    void forEach(int shard, Visitor visitor) throws IOException {
        if (bytesOf(shard) == 0) {
            return;
        }
        InputStream end = new ByteArrayInputStream(new byte[Long.BYTES]);
        try (DataInputStream in = new DataInputStream(
                new BufferedInputStream(new SequenceInputStream(Files.newInputStream(fileOf(shard)), end)))) {
            for (CommittedEntry entry; (entry = ArchiveStreams.readEntry(in)) != null; ) {
                visitor.visit(entry);
            }
        }
    }

    void delete(int shard) throws IOException {
        Files.deleteIfExists(fileOf(shard));
    }

    void clear() throws IOException {
        close();
        for (int shard = 0; shard < shards; shard++) {
            delete(shard);
        }
    }

    /** Ends the file that is being written. */
    @Override
    public void close() throws IOException {
        DataOutputStream written = out;
        out = null;
        if (written != null) {
            written.close();
        }
    }
}

package io.raftkv.transfer.redis;

import io.raftkv.transfer.file.FileOutput;
import io.raftkv.transfer.file.WholeFile;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Locale;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The replication stream of Redis on the disk, from some offset on. The name of each file is the offset of its first byte.
 *
 * <p>Threads: one appends, another one reads.
 */
final class ReplicationLog implements AutoCloseable {
    private static final String PREFIX = "stream-";
    private static final long FILE_BYTES = 64 << 20;

    private final Path folder;
    /** By the offset of their first byte. */
    private final TreeMap<Long, Path> files = new TreeMap<>();

    private @Nullable FileChannel out;
    /** The offset of the first byte in {@link #out}. */
    private long begin;

    private long end;
    private boolean closed;

    /** @param begin the offset of the first byte if the folder has no stream yet */
    ReplicationLog(Path folder, long begin) throws IOException {
        this.folder = folder;
        this.end = begin;
        for (Path file : list(folder)) {
            files.put(Long.parseLong(file.getFileName().toString().substring(PREFIX.length())), file);
        }
        if (!files.isEmpty()) {
            end = files.lastKey() + Files.size(files.lastEntry().getValue());
        }
    }

    private static List<Path> list(Path folder) throws IOException {
        try (Stream<Path> all = Files.list(folder)) {
            return all.filter(file -> file.getFileName().toString().startsWith(PREFIX))
                    .toList();
        }
    }

    /** Deletes the stream of a folder. */
    static void delete(Path folder) throws IOException {
        for (Path file : list(folder)) {
            Files.delete(file);
        }
    }

    /** Returns the offset behind the last byte. */
    synchronized long end() {
        return end;
    }

    /** Adds bytes. They may be added again if this fails. */
    void append(byte[] bytes, int length) throws IOException {
        FileChannel file = file();
        file.position(end - begin); // A full disk may have stored a part of the same bytes before.
        FileOutput.of(folder, file).write(bytes, 0, length);
        synchronized (this) {
            end += length;
            notifyAll();
        }
    }

    private synchronized FileChannel file() throws IOException {
        if (closed) {
            throw new IOException("the import has ended");
        }
        FileChannel current = out;
        if (current == null || end - begin >= FILE_BYTES) {
            if (current != null) {
                current.force(false);
                current.close();
            }
            Path next = folder.resolve(String.format(Locale.ROOT, PREFIX + "%020d", end));
            current = FileChannel.open(next, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
            WholeFile.syncFolderOf(next);
            files.put(end, next);
            begin = end;
            out = current;
        }
        return current;
    }

    /** Writes everything to the disk. */
    void force() throws IOException {
        FileChannel current = out;
        if (current != null) {
            current.force(false);
        }
    }

    /** Deletes files that have only bytes before {@code offset}. */
    synchronized void deleteBefore(long offset) throws IOException {
        while (files.size() > 1 && files.higherKey(files.firstKey()) <= offset) {
            Files.deleteIfExists(files.pollFirstEntry().getValue());
        }
    }

    private synchronized Path fileAt(long offset) throws IOException {
        if (files.isEmpty() || files.firstKey() > offset) {
            throw new IOException("the replication stream in " + folder + " has no byte " + offset
                    + "; delete this folder, and start the import again");
        }
        return files.floorEntry(offset).getValue();
    }

    /** Waits for a byte at {@code offset}. Returns how many there are, 0 after the time. */
    private synchronized long await(long offset, long timeoutMs) throws IOException {
        long limit = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMs);
        try {
            while (end <= offset && !closed) {
                long leftMs = TimeUnit.NANOSECONDS.toMillis(limit - System.nanoTime());
                if (leftMs <= 0) {
                    return 0;
                }
                wait(leftMs);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted");
        }
        return end - offset;
    }

    /** Ends the waiting of readers. */
    @Override
    public void close() throws IOException {
        synchronized (this) {
            closed = true;
            notifyAll();
        }
        if (out != null) {
            out.close();
        }
    }

    /** Reads the stream while it grows. */
    final class Reader extends InputStream {
        private final byte[] buffer = new byte[1 << 16];
        private int at;
        private int filled;
        /** The offset of the buffer. */
        private long start;

        private @Nullable InputStream in;
        private @Nullable Path file;

        Reader(long offset) {
            this.start = offset;
        }

        /** Returns the offset of the next byte. */
        long offset() {
            return start + at;
        }

        /** Waits for more bytes. Returns whether there are some. */
        boolean await(long timeoutMs) throws IOException {
            return at < filled || ReplicationLog.this.await(offset(), timeoutMs) > 0;
        }

        /** Returns the next byte. Waits for it until the log is closed, because Redis sends whole commands. */
        @Override
        public int read() throws IOException {
            while (at == filled) {
                fill();
            }
            return buffer[at++] & 0xff;
        }

        @Override
        public int read(byte[] bytes, int from, int length) throws IOException {
            while (at == filled && length > 0) {
                fill();
            }
            int count = Math.min(length, filled - at);
            System.arraycopy(buffer, at, bytes, from, count);
            at += count;
            return count;
        }

        private void fill() throws IOException {
            start += filled;
            at = 0;
            filled = 0;
            long available = ReplicationLog.this.await(start, 1_000);
            if (available <= 0) {
                if (isClosed()) {
                    throw new IOException("the import was stopped within a command");
                }
                return;
            }
            Path next = fileAt(start);
            InputStream open = in;
            if (open == null || !next.equals(file)) {
                close();
                open = Files.newInputStream(next);
                open.skipNBytes(
                        start - Long.parseLong(next.getFileName().toString().substring(PREFIX.length())));
                in = open;
                file = next;
            }
            filled = Math.max(0, open.read(buffer, 0, (int) Math.min(buffer.length, available)));
        }

        @Override
        public void close() throws IOException {
            if (in != null) {
                in.close();
            }
        }
    }

    private synchronized boolean isClosed() {
        return closed;
    }
}

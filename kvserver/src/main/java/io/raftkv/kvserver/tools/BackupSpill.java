package io.raftkv.kvserver.tools;

import io.raftkv.kvserver.resources.ServerDisk;
import java.io.EOFException;
import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * A queue of the parts of a backup in a temporary file. The file loses its name when it is opened, so a crash leaves no data behind.
 *
 * <p>Threads: one, which may block.
 */
final class BackupSpill implements AutoCloseable {
    private static final int HEAD_BYTES = Integer.BYTES + Long.BYTES;
    /** The JDK copies each transfer through a direct buffer of this size, which the thread keeps. */
    private static final int TRANSFER_BYTES = 64 << 10;

    /** No FileStore, which cannot be found in a chroot. */
    private final File disk;

    private final FileChannel file;
    private final long reserveBytes;
    /** {@code readAt <= writeAt} */
    private long readAt;

    private long writeAt;

    /** @param keys the number of keys in this part and all earlier ones */
    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    record Part(byte[] records, long keys) {}

    /** @param reserveBytes the space of the disk that the file leaves free */
    BackupSpill(Path folder, long backup, long reserveBytes) throws IOException {
        this.reserveBytes = reserveBytes;
        this.disk = folder.toFile();
        this.file = FileChannel.open(
                folder.resolve("backup-" + backup + ".tmp"),
                StandardOpenOption.CREATE,
                StandardOpenOption.READ,
                StandardOpenOption.WRITE,
                StandardOpenOption.DELETE_ON_CLOSE);
    }

    boolean isEmpty() {
        return readAt == writeAt;
    }

    void add(Part part) throws IOException {
        ServerDisk.requireRoom(disk, part.records.length, reserveBytes);
        write(ByteBuffer.allocate(HEAD_BYTES)
                .putInt(part.records.length)
                .putLong(part.keys)
                .array());
        write(part.records);
    }

    private void write(byte[] bytes) throws IOException {
        for (int done = 0; done < bytes.length; ) {
            done += file.write(slice(bytes, done), writeAt + done);
        }
        writeAt += bytes.length;
    }

    /** Returns the oldest part. The queue must not be empty. */
    Part remove() throws IOException {
        ByteBuffer head = ByteBuffer.wrap(read(HEAD_BYTES));
        return new Part(read(head.getInt()), head.getLong());
    }

    private byte[] read(int length) throws IOException {
        byte[] bytes = new byte[length];
        for (int done = 0; done < length; ) {
            int count = file.read(slice(bytes, done), readAt + done);
            if (count < 0) {
                throw new EOFException("the file ends at " + (readAt + done) + " of " + writeAt + " bytes");
            }
            done += count;
        }
        readAt += length;
        return bytes;
    }

    private static ByteBuffer slice(byte[] bytes, int from) {
        return ByteBuffer.wrap(bytes, from, Math.min(TRANSFER_BYTES, bytes.length - from));
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}

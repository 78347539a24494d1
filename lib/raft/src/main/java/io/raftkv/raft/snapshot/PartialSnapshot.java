package io.raftkv.raft.snapshot;

import io.raftkv.raft.core.SnapshotMeta;
import io.raftkv.raft.log.Disk;
import io.raftkv.raft.log.Disk.DiskFile;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * A partially received snapshot, in a file that survives restarts of both servers.
 *
 * <p>Threads: one at a time, which may wait for the disk.
 */
public final class PartialSnapshot implements Closeable {
    private final Disk disk;
    private final String path;
    private final DiskFile file;
    private final long groupId;
    private final SnapshotMeta meta;
    private final long totalBytes;
    private final int checksum;
    private long receivedBytes;
    private long forcedBytes;
    private final long maxUnforcedBytes;

    /** Continues after the sound part of the file. After a power failure the rest can have any content. */
    PartialSnapshot(
            Disk disk,
            String path,
            DiskFile file,
            long groupId,
            SnapshotMeta meta,
            long totalBytes,
            int checksum,
            long maxUnforcedBytes)
            throws IOException {
        this.disk = disk;
        this.maxUnforcedBytes = maxUnforcedBytes;
        this.path = path;
        this.file = file;
        this.groupId = groupId;
        this.meta = meta;
        this.totalBytes = totalBytes;
        this.checksum = checksum;
        BlockReader reader = new BlockReader(path, file, groupId);
        if (meta.equals(reader.meta())) {
            while (reader.next() != null) {
                // next() checks the block.
            }
            receivedBytes = Math.min(reader.position(), totalBytes);
        }
    }

    public SnapshotMeta meta() {
        return meta;
    }

    /** Returns the length of the complete file, which depends on the sender. */
    public long totalBytes() {
        return totalBytes;
    }

    /** Returns how many bytes were received without a gap. The sender continues there. */
    public long receivedBytes() {
        return receivedBytes;
    }

    /**
     * Writes bytes of the file from {@code offset} on. Skips bytes that were received before.
     *
     * @throws SnapshotException if bytes before {@code offset} are missing, or if the data exceeds the length of the
     *     file
     */
    public void append(long offset, ByteBuffer data) throws IOException {
        long end = offset + data.remaining();
        if (offset < 0 || offset > receivedBytes || end > totalBytes) {
            throw new SnapshotException(
                    path,
                    receivedBytes,
                    "the bytes [" + offset + ", " + end + ") of " + totalBytes + " do not fit here",
                    "send those that follow");
        }
        if (end > receivedBytes) {
            ByteBuffer fresh = data.duplicate();
            fresh.position(fresh.position() + (int) (receivedBytes - offset));
            if (receivedBytes - forcedBytes >= maxUnforcedBytes) {
                // The sender already has the reply for these bytes, and sends the next ones meanwhile.
                file.force();
                forcedBytes = receivedBytes;
            }
            file.write(fresh, receivedBytes);
            receivedBytes = end;
        }
        data.position(data.limit());
    }

    /**
     * Makes the complete file durable and checks it. If the file is damaged or the disk fails, the file is deleted and
     * must be received again from the start: after a failed sync the cache of the system may still show content that is
     * lost.
     */
    public void verify() throws IOException {
        if (receivedBytes != totalBytes) {
            throw new SnapshotException(
                    path, receivedBytes, totalBytes - receivedBytes + " bytes have not arrived", "send them first");
        }
        try {
            file.force();
            BlockReader reader = new BlockReader(path, file, groupId);
            if (!meta.equals(reader.meta())) {
                throw notSound(0);
            }
            while (reader.next() != null) {
                // next() checks the block.
            }
            if (!reader.isComplete() || reader.position() != totalBytes || reader.checksum() != checksum) {
                throw notSound(reader.position());
            }
        } catch (Throwable e) {
            try {
                abort();
            } catch (IOException left) {
                e.addSuppressed(left);
            }
            throw e;
        }
    }

    String path() {
        return path;
    }

    long groupId() {
        return groupId;
    }

    int checksum() {
        return checksum;
    }

    private SnapshotException notSound(long offset) {
        return new SnapshotException(path, offset, "the received file is damaged", "send it again");
    }

    /** Deletes the file. */
    public void abort() throws IOException {
        file.close();
        disk.delete(path);
    }

    /** Closes the file. It is kept, so that the transfer can continue. */
    @Override
    public void close() throws IOException {
        file.close();
    }
}

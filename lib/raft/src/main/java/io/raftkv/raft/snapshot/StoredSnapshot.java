package io.raftkv.raft.snapshot;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.DurableState;
import io.raftkv.raft.core.SnapshotMeta;
import io.raftkv.raft.log.Disk;
import io.raftkv.raft.log.Disk.DiskFile;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A complete, durable snapshot file. Reading fails after the file was deleted.
 *
 * <p>Threads: any that may wait for the disk.
 */
public final class StoredSnapshot {
    private final Disk disk;
    private final String path;
    private final long groupId;
    private final SnapshotMeta meta;
    private final long totalBytes;
    private final int checksum;
    private final boolean hasState;

    StoredSnapshot(
            Disk disk, String path, long groupId, SnapshotMeta meta, long totalBytes, int checksum, boolean hasState) {
        this.disk = disk;
        this.path = path;
        this.groupId = groupId;
        this.meta = meta;
        this.totalBytes = totalBytes;
        this.checksum = checksum;
        this.hasState = hasState;
    }

    /** Reads the whole file and checks it. */
    static StoredSnapshot verified(Disk disk, String path, long groupId) throws IOException {
        try (DiskFile file = disk.open(path)) {
            BlockReader reader = new BlockReader(path, file, groupId);
            SnapshotMeta meta = reader.meta();
            if (meta == null) {
                throw SnapshotException.damaged(path, 0, "the header is damaged, unknown, or that of another group");
            }
            reader.verify();
            return new StoredSnapshot(
                    disk, path, groupId, meta, reader.position(), reader.checksum(), reader.hasState());
        }
    }

    public SnapshotMeta meta() {
        return meta;
    }

    /** Returns whether the file contains the state. Otherwise the state machine keeps it, see {@link DurableState}. */
    public boolean hasState() {
        return hasState;
    }

    /** Returns the length of the file. */
    public long totalBytes() {
        return totalBytes;
    }

    /** Returns the checksum of the file. Files with the same length, metadata and checksum are equal. */
    public int checksum() {
        return checksum;
    }

    /**
     * Opens the state of the state machine. The stream checks each block before it returns any byte of it, and throws
     * {@link SnapshotException} at damage.
     */
    public InputStream openState() throws IOException {
        DiskFile file = disk.open(path);
        try {
            return new StateStream(path, file, groupId, meta);
        } catch (Throwable e) {
            file.close();
            throw e;
        }
    }

    /** Opens the whole file for an export. The stream stays valid if the file is deleted. */
    public InputStream openFile() throws IOException {
        return new FileStream(disk.open(path));
    }

    /** Returns up to {@code max} bytes of the file from {@code offset} on. Empty at the end of the file. */
    public Bytes readChunk(long offset, int max) throws IOException {
        Objects.checkFromToIndex(offset, totalBytes, totalBytes);
        byte[] chunk = new byte[(int) Math.min(max, totalBytes - offset)];
        try (DiskFile file = disk.open(path)) {
            return Bytes.wrap(chunk, 0, file.read(ByteBuffer.wrap(chunk), offset));
        }
    }

    @Override
    public String toString() {
        return path + " (" + totalBytes + " bytes)";
    }

    private static final class StateStream extends InputStream {
        private final DiskFile file;
        private final BlockReader reader;
        private @Nullable ByteBuffer block = ByteBuffer.allocate(0);
        private @Nullable IOException failure;

        StateStream(String path, DiskFile file, long groupId, SnapshotMeta meta) throws IOException {
            this.file = file;
            this.reader = new BlockReader(path, file, groupId);
            if (!meta.equals(reader.meta())) {
                throw SnapshotException.damaged(path, 0, "the header has changed");
            }
        }

        /** Returns the block to read from, or null at the end. */
        private @Nullable ByteBuffer block() throws IOException {
            if (block != null && !block.hasRemaining()) {
                try {
                    block = reader.next();
                    if (block == null) {
                        reader.requireComplete();
                    }
                } catch (IOException e) {
                    failure = e;
                    throw e;
                }
            }
            return block;
        }

        @Override
        public int read() throws IOException {
            ByteBuffer from = block();
            return from == null ? -1 : from.get() & 0xff;
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
            Objects.checkFromIndexSize(offset, length, target.length);
            ByteBuffer from = length == 0 ? null : block();
            if (from == null) {
                return length == 0 ? 0 : -1;
            }
            int step = Math.min(length, from.remaining());
            from.get(target, offset, step);
            return step;
        }

        /** Fails after a read has failed. A Scanner takes that for the end, so the state would lack a part. */
        @Override
        public void close() throws IOException {
            file.close();
            if (failure instanceof SnapshotException) {
                reader.requireComplete();
            }
            if (failure != null) {
                throw new IOException("a part of the snapshot could not be read", failure);
            }
        }
    }

    /** Reads a file from its beginning, and closes it. */
    private static final class FileStream extends InputStream {
        private final DiskFile file;
        private long position;

        FileStream(DiskFile file) {
            this.file = file;
        }

        @Override
        public int read() throws IOException {
            byte[] one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
            Objects.checkFromIndexSize(offset, length, target.length);
            int read = file.read(ByteBuffer.wrap(target, offset, length), position);
            position += read;
            return read == 0 && length > 0 ? -1 : read;
        }

        @Override
        public void close() throws IOException {
            file.close();
        }
    }
}

package io.raftkv.raft.firstformat;

import io.raftkv.raft.core.SnapshotMeta;
import io.raftkv.raft.log.Disk;
import io.raftkv.raft.log.Disk.DiskFile;
import io.raftkv.raft.log.LogException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads the state in a snapshot of the first format, and checks each block. The header lacks the cluster time; blocks and footer have
 * the form that docs/internals/format.md describes.
 *
 * <p>Threads: one at a time.
 */
final class OldSnapshot extends InputStream {
    private static final int FIXED_HEADER_BYTES = 20;
    private static final int GROUP_AT = 8;
    private static final int META_LENGTH_AT = 16;
    private static final int MAX_PART_BYTES = 1 << 20;

    private final String path;
    private final DiskFile file;
    private final long groupId;
    private final SnapshotMeta meta;

    private ByteBuffer block = ByteBuffer.allocate(0);
    private long position;
    private long blocks;
    private boolean hasEnded;

    private OldSnapshot(String path, DiskFile file, long groupId) throws IOException {
        this.path = path;
        this.file = file;
        this.groupId = groupId;
        this.meta = readHeader();
    }

    /** Opens the newest snapshot of a group. Returns null if there is none. */
    static @Nullable OldSnapshot newest(Disk disk, long groupId) throws IOException {
        String folder = String.format("%s/%016x", OldFolder.SNAPSHOTS, groupId);
        List<String> names = disk.list(folder).stream()
                .filter(name -> name.matches("[0-9a-f]{16}\\.snap"))
                .toList();
        if (names.isEmpty()) {
            return null;
        }
        String path = folder + "/" + names.get(names.size() - 1);
        DiskFile file = disk.open(path);
        try {
            return new OldSnapshot(path, file, groupId);
        } catch (Throwable e) {
            file.close();
            throw e;
        }
    }

    private SnapshotMeta readHeader() throws IOException {
        ByteBuffer fixed = next(FIXED_HEADER_BYTES);
        ByteBuffer in = next(fixed.getInt(META_LENGTH_AT));
        require(next(Integer.BYTES).getInt() == OldFields.crc(fixed, in) && fixed.getLong(GROUP_AT) == groupId);
        long index = in.getLong();
        long term = in.getLong();
        long configurationIndex = in.getLong();
        long logTimeMs = in.getLong();
        return new SnapshotMeta(index, term, OldFields.configuration(in), configurationIndex, logTimeMs, 0);
    }

    SnapshotMeta meta() {
        return meta;
    }

    /** Checks the rest of the file. */
    void readToEnd() throws IOException {
        transferTo(OutputStream.nullOutputStream());
    }

    @Override
    public int read() throws IOException {
        return hasBytes() ? block.get() & 0xff : -1;
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        if (length > 0 && !hasBytes()) {
            return -1;
        }
        int count = Math.min(length, block.remaining());
        block.get(target, offset, count);
        return count;
    }

    private boolean hasBytes() throws IOException {
        if (!block.hasRemaining() && !hasEnded) {
            ByteBuffer head = next(2 * Integer.BYTES);
            int length = head.getInt();
            int crc = head.getInt();
            if (length == 0) {
                ByteBuffer footer = next(3 * Long.BYTES);
                require(crc == OldFields.crc(footer) && footer.getLong() == blocks && position == file.size());
                hasEnded = true;
            } else {
                block = next(length);
                require(crc == OldFields.crc(OldFields.longs(groupId, meta.index(), meta.term(), blocks++), block));
            }
        }
        return block.hasRemaining();
    }

    private ByteBuffer next(int length) throws IOException {
        require(length > 0 && length <= MAX_PART_BYTES);
        ByteBuffer bytes = ByteBuffer.allocate(length);
        require(file.read(bytes, position) == length);
        position += length;
        return bytes.flip();
    }

    private void require(boolean isSound) throws LogException {
        if (!isSound) {
            throw LogException.damaged(path, position, "the snapshot is damaged");
        }
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}

package io.raftkv.raft.snapshot;

import io.raftkv.raft.core.SnapshotMeta;
import io.raftkv.raft.log.Disk.DiskFile;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Writes a snapshot file block by block. Threads: one. */
final class BlockWriter extends OutputStream {
    private final DiskFile file;
    private final SpaceCheck space;
    private final long groupId;
    private final SnapshotMeta meta;
    private final ByteBuffer block;
    private final SnapshotFormat.Running sums = new SnapshotFormat.Running();
    private long position;
    private long forced;
    private final long unforcedBytes;
    /** The first failure of the file. The state machine may have caught it. */
    private @Nullable IOException failure;

    /** Is asked before each block. */
    interface SpaceCheck {
        /** @throws IOException if the file must not grow by {@code bytes} from {@code position} on */
        void beforeWrite(long position, int bytes) throws IOException;
    }

    /**
     * @param hasState whether the state follows
     * @param blockBytes the size of all blocks but the last one
     */
    BlockWriter(DiskFile file, long groupId, SnapshotMeta meta, boolean hasState, int blockBytes, SpaceCheck space)
            throws IOException {
        this.space = space;
        this.unforcedBytes = SnapshotFormat.unforcedBytes(blockBytes);
        this.block = ByteBuffer.allocate(SnapshotFormat.BLOCK_HEADER_BYTES + blockBytes);
        this.file = file;
        this.groupId = groupId;
        this.meta = meta;
        writeOut(SnapshotFormat.encodeHeader(groupId, meta, hasState));
        block.position(SnapshotFormat.BLOCK_HEADER_BYTES);
    }

    @Override
    public void write(int value) throws IOException {
        if (!block.hasRemaining()) {
            endBlock();
        }
        block.put((byte) value);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
        Objects.checkFromIndexSize(offset, length, bytes.length);
        for (int done = 0; done < length; ) {
            if (!block.hasRemaining()) {
                endBlock();
            }
            int step = Math.min(length - done, block.remaining());
            block.put(bytes, offset + done, step);
            done += step;
        }
    }

    /** Writes the last block and the footer, and syncs the file. Returns its length. */
    long finish() throws IOException {
        endBlock();
        writeOut(SnapshotFormat.encodeFooter(sums.totals()));
        file.force();
        return position;
    }

    /** Returns the checksum of the checksums of all blocks. Called after {@link #finish}. */
    int checksum() {
        return sums.totals().crc();
    }

    private void endBlock() throws IOException {
        if (failure != null) {
            throw new IOException("a part of the snapshot could not be written", failure);
        }
        int length = block.position() - SnapshotFormat.BLOCK_HEADER_BYTES;
        if (length > 0) {
            ByteBuffer bytes = block.slice(SnapshotFormat.BLOCK_HEADER_BYTES, length);
            int crc = SnapshotFormat.blockCrc(groupId, meta, sums.blocks(), bytes);
            block.putInt(0, length).putInt(Integer.BYTES, crc);
            sums.add(crc, length);
            try {
                space.beforeWrite(position, length);
                writeOut(block.flip());
            } catch (IOException e) {
                failure = e;
                throw e;
            } finally {
                block.clear().position(SnapshotFormat.BLOCK_HEADER_BYTES);
            }
        }
    }

    private void writeOut(ByteBuffer bytes) throws IOException {
        int length = bytes.remaining();
        file.write(bytes, position);
        position += length;
        if (position - forced >= unforcedBytes) {
            file.force();
            forced = position;
        }
    }
}

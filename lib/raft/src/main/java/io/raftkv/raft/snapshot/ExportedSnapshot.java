package io.raftkv.raft.snapshot;

import io.raftkv.raft.Configuration;
import io.raftkv.raft.core.SnapshotMeta;
import io.raftkv.raft.log.Disk.DiskFile;
import java.io.IOException;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Path;

/** Copies an exported snapshot file into the folder of a new group. Threads: any that may wait for the disk. */
public final class ExportedSnapshot {
    private ExportedSnapshot() {}

    /**
     * Stores the state in {@code file} as the first snapshot of a new group. The index and the times continue, because the state may
     * contain them. The origin depends on the state, so founders with different files refuse each other.
     *
     * @throws IOException if the file is no complete snapshot of a group with this id; nothing is stored then
     */
    public static void found(SnapshotStore store, long groupId, Configuration first, Path file) throws IOException {
        try (DiskFile source = new ReadOnlyFile(new RandomAccessFile(file.toFile(), "r"))) {
            BlockReader check = new BlockReader(file.toString(), source, groupId);
            SnapshotMeta old = check.meta();
            if (old == null || !check.hasState()) {
                throw new IOException("the file is no exported snapshot of a group with the id " + groupId);
            }
            copy(check, OutputStream.nullOutputStream());
            long origin = (first.origin() * 31 + old.index()) * 31 + check.checksum();
            Configuration configuration = new Configuration(
                    first.voters(),
                    first.oldVoters(),
                    first.learners(),
                    first.mapVersion(),
                    first.retired(),
                    first.leaseMs(),
                    origin == 0 ? 1 : origin);
            store.write(
                    groupId,
                    new SnapshotMeta(old.index(), old.term(), configuration, 0, old.timeMs(), old.clusterTimeMs()),
                    out -> copy(new BlockReader(file.toString(), source, groupId), out));
        }
    }

    private static void copy(BlockReader reader, OutputStream out) throws IOException {
        for (ByteBuffer block = reader.next(); block != null; block = reader.next()) {
            out.write(block.array(), block.arrayOffset() + block.position(), block.remaining());
        }
        if (!reader.isComplete()) {
            throw new IOException("the exported snapshot is damaged or cut off at byte " + reader.position());
        }
    }

    private record ReadOnlyFile(RandomAccessFile file) implements DiskFile {
        @Override
        public int read(ByteBuffer target, long position) throws IOException {
            byte[] bytes = new byte[(int) Math.max(0, Math.min(target.remaining(), size() - position))];
            file.seek(position);
            file.readFully(bytes);
            target.put(bytes);
            return bytes.length;
        }

        @Override
        public void write(ByteBuffer source, long position) throws IOException {
            throw new IOException("the file is read-only");
        }

        @Override
        public void force() {}

        @Override
        public long size() throws IOException {
            return file.length();
        }

        @Override
        public void close() throws IOException {
            file.close();
        }
    }
}

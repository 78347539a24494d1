package io.raftkv.raft.snapshot;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.DurableState;
import io.raftkv.raft.core.SnapshotMeta;
import java.nio.ByteBuffer;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The place of a {@link DurableState} in the log. The library stores it as a record with that state: the header of a
 * snapshot file without state, and then the incarnation as u64. Threads: any.
 *
 * @param incarnation that of the replica
 */
public record StatePosition(long groupId, long incarnation, SnapshotMeta meta) {
    private static final Bytes KEY = Bytes.utf8("position");

    /** Returns the record. */
    public Map<Bytes, Bytes> encode() {
        ByteBuffer header = SnapshotFormat.encodeHeader(groupId, meta, false);
        byte[] record = new byte[header.remaining() + Long.BYTES];
        ByteBuffer.wrap(record).put(header).putLong(incarnation);
        return Map.of(KEY, Bytes.wrap(record));
    }

    /** Returns the position in the records of a state; null if there is none, or only that of another group. */
    public static @Nullable StatePosition decode(long groupId, Map<Bytes, Bytes> records) {
        ByteBuffer record = records.getOrDefault(KEY, Bytes.EMPTY).asByteBuffer();
        int end = record.remaining() - Long.BYTES;
        if (end <= 0 || SnapshotFormat.headerBytes(record) != end) {
            return null;
        }
        SnapshotMeta meta = SnapshotFormat.decodeHeader(groupId, record.slice(0, end));
        return meta == null ? null : new StatePosition(groupId, record.getLong(end), meta);
    }
}

package io.raftkv.raft.log;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.core.Entry;
import java.nio.ByteBuffer;
import java.util.function.Consumer;

/**
 * Consecutive entries of one term in a record that was read. The bodies remain in the record's buffer.
 *
 * @param moved whether the entries were copied from an older file
 * @param bytes of all bodies
 * @param frames the encoded entries, from position to limit
 */
record EntryRun(long groupId, boolean moved, long term, long firstIndex, int count, long bytes, ByteBuffer frames) {

    static EntryRun decode(long groupId, boolean moved, ByteBuffer in) {
        long term = in.getLong();
        long first = in.getLong();
        int count = in.getInt();
        int start = in.position();
        long bytes = 0;
        for (int i = 0; i < count; i++) {
            int length = in.getInt();
            in.getInt();
            in.position(in.position() + length);
            bytes += length;
        }
        return new EntryRun(groupId, moved, term, first, count, bytes, in.slice(start, in.position() - start));
    }

    long lastIndex() {
        return firstIndex + count - 1;
    }

    /**
     * Passes the entries of this run within {@code [from, to]} to {@code consumer}. Their bodies share the buffer of
     * the record: use {@link #copyOf} to keep one.
     */
    void forEach(long from, long to, String path, long offset, Consumer<Entry> consumer) throws LogException {
        ByteBuffer in = frames.duplicate();
        for (long index = firstIndex; index <= Math.min(to, lastIndex()); index++) {
            int length = in.getInt();
            int crc = in.getInt();
            int at = in.position();
            in.position(at + length);
            if (index < from) {
                continue;
            }
            Entry entry = new Entry(index, term, Bytes.wrap(in.array(), in.arrayOffset() + at, length), crc);
            if (Entry.crcOf(entry.body()) != crc) {
                throw LogException.damaged(
                        path, offset, "entry " + entry + " of group " + groupId + " has a wrong checksum");
            }
            consumer.accept(entry);
        }
    }

    /** Returns the entry with a copy of its body. */
    static Entry copyOf(Entry entry) {
        return new Entry(entry.index(), entry.term(), Bytes.wrap(entry.body().toArray()), entry.crc());
    }
}

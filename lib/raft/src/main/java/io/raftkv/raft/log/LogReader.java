package io.raftkv.raft.log;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.core.Entry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntPredicate;

/** One read of consecutive entries from the log's files. Only the entries of the result take memory. Threads: one. */
final class LogReader {
    private final GroupIndex group;
    private final long from;
    private final long to;
    private final long maxBytes;
    private final IntPredicate reserve;
    /** Element i has the index {@code from + i}. */
    private final List<Entry> entries = new ArrayList<>();

    private long bytes;

    private LogReader(GroupIndex group, long from, long to, long maxBytes, IntPredicate reserve) {
        this.group = group;
        this.from = from;
        this.to = to;
        this.maxBytes = maxBytes;
        this.reserve = reserve;
    }

    /** See {@link SharedLog#read(long, long, long, long, IntPredicate)}. */
    static List<Entry> read(GroupIndex group, long from, long to, long maxBytes, IntPredicate reserve)
            throws IOException {
        List<Extent> extents = group.locate(from, to, maxBytes);
        while (true) {
            try {
                return new LogReader(group, from, to, maxBytes, reserve).read(extents);
            } catch (CompactedException e) {
                List<Extent> now = group.locate(from, to, maxBytes);
                // Entries are copied to another file before their file is deleted. So if the location is unchanged, the
                // file was lost.
                if (from <= group.start().index() || now.equals(extents)) {
                    throw e;
                }
                extents = now;
            }
        }
    }

    /**
     * Returns the entries of {@code extent} within {@code [from, to]}, without those at the end that are not durable
     * yet.
     */
    static List<Entry> readExtent(GroupIndex group, Extent extent, long from, long to) throws IOException {
        return new LogReader(group, Math.max(from, extent.firstIndex()), to, Long.MAX_VALUE, length -> true)
                .read(List.of(extent));
    }

    private List<Entry> read(List<Extent> extents) throws IOException {
        for (Extent extent : extents) {
            if (!fits(extent.bytes())) {
                break; // An extent is read as a whole. Leave it to the next call, which can return all of it.
            }
            readRecords(extent);
            if (nextIndex() <= extent.lastIndex()) {
                break; // The rest is not wanted, does not fit, or is not durable yet.
            }
        }
        return entries;
    }

    private long nextIndex() {
        return from + entries.size();
    }

    private boolean fits(long more) {
        return entries.isEmpty() || bytes + more <= maxBytes;
    }

    private void readRecords(Extent extent) throws IOException {
        Segment segment = extent.segment();
        if (segment == null || !segment.acquire()) {
            // The file was deleted after the look-up, because its entries had been compacted or moved before.
            throw new CompactedException(group.groupId(), from, group.start().index());
        }
        try {
            RecordStream in = new RecordStream(segment, extent.from(), Math.min(extent.to(), segment.readableEnd()));
            while (in.hasNext()) {
                for (int items = in.begin(); items > 0; items--) {
                    readItem(in, extent);
                }
                in.end();
            }
        } finally {
            segment.release();
        }
    }

    private void readItem(RecordStream in, Extent extent) throws IOException {
        ByteBuffer item = in.next(RecordFormat.ITEM_BYTES);
        byte kind = item.get();
        long groupId = item.getLong();
        ByteBuffer fields = in.next(RecordFormat.fixedBytes(kind) - RecordFormat.ITEM_BYTES);
        if (kind == RecordFormat.GENESIS) {
            in.skip(fields.getInt());
        } else if (kind == RecordFormat.ENTRIES || kind == RecordFormat.MOVED_ENTRIES) {
            long term = fields.getLong();
            long index = fields.getLong();
            for (int left = fields.getInt(); left > 0; left--, index++) {
                boolean isWanted = groupId == group.groupId()
                        && term == extent.term()
                        && index >= Math.max(from, extent.firstIndex())
                        && index <= Math.min(nextIndex(), Math.min(to, extent.lastIndex()));
                readEntry(in, index, term, isWanted);
            }
        }
    }

    private void readEntry(RecordStream in, long index, long term, boolean isWanted) throws IOException {
        ByteBuffer head = in.next(RecordFormat.ENTRY_BYTES);
        int length = head.getInt();
        int crc = head.getInt();
        in.require(length);
        boolean isNew = index == nextIndex();
        if (!isWanted || isNew && !(fits(length) && reserve.test(length))) {
            in.skip(length);
            return;
        }
        byte[] array = new byte[length];
        in.read(ByteBuffer.wrap(array));
        Bytes body = Bytes.wrap(array);
        if (length < Entry.HEADER_BYTES || Entry.crcOf(body) != crc) {
            in.end();
            throw in.damaged("entry " + index + "/" + term + " of group " + group.groupId() + " has a wrong checksum");
        }
        Entry entry = new Entry(index, term, body, crc);
        if (isNew) {
            entries.add(entry);
            bytes += length;
        } else {
            entries.set((int) (index - from), entry); // Of two entries with the same index, the later one is valid.
        }
    }
}

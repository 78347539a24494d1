package io.raftkv.raft.log;

import io.raftkv.raft.Configuration;
import io.raftkv.raft.core.Entry;
import io.raftkv.raft.core.GroupWrite.LogPosition;
import io.raftkv.raft.core.HardState;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Reads entries from the log's files. Threads: any; no state. */
final class LogReader {
    private LogReader() {}

    /** Returns the durable entries of {@code [from, to]}, up to {@code maxBytes}, but at least one. */
    static List<Entry> read(GroupIndex group, long from, long to, long maxBytes) throws IOException {
        List<Extent> extents = group.locate(from, to, maxBytes);
        while (true) {
            try {
                return read(group, extents, from, to, maxBytes);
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

    private static List<Entry> read(GroupIndex group, List<Extent> extents, long from, long to, long maxBytes)
            throws IOException {
        List<Entry> entries = new ArrayList<>();
        long bytes = 0;
        for (Extent extent : extents) {
            if (bytes + extent.bytes() > maxBytes && !entries.isEmpty()) {
                // An extent is read as a whole. Leave it to the next call, which can return all of it.
                return entries;
            }
            for (Entry entry : readExtent(group, extent, from, to)) {
                bytes += entry.bytes();
                if (bytes > maxBytes && !entries.isEmpty()) {
                    return entries;
                }
                entries.add(entry);
            }
            if (entries.isEmpty() || entries.get(entries.size() - 1).index() < Math.min(to, extent.lastIndex())) {
                // The rest is not durable yet.
                return entries;
            }
        }
        return entries;
    }

    /**
     * Returns the entries of {@code extent} within {@code [from, to]}, without those at the end that are not durable
     * yet.
     */
    static List<Entry> readExtent(GroupIndex group, Extent extent, long from, long to) throws IOException {
        Segment segment = extent.segment();
        if (segment == null || !segment.acquire()) {
            // The file was deleted after the look-up, because its entries had been compacted or moved before.
            throw new CompactedException(group.groupId(), from, group.start().index());
        }
        try {
            long end = Math.min(extent.to(), segment.readableEnd());
            ByteBuffer buffer = ByteBuffer.allocate((int) Math.max(0, end - extent.from()));
            segment.read(buffer, extent.from());
            Collector collector = new Collector(group.groupId(), extent, segment.path(), from, to);
            for (int at = 0; at < buffer.limit(); ) {
                long offset = extent.from() + at;
                RecordView record = RecordView.at(segment.path(), segment.seq(), offset, buffer, at);
                if (record == null) {
                    throw LogException.damaged(segment.path(), offset, "a durable record is damaged");
                }
                record.visit(collector);
                at += record.length();
            }
            return collector.found();
        } finally {
            segment.release();
        }
    }

    private static final class Collector implements RecordView.Visitor {
        /** Element i has the index {@code from + i}. */
        private final @Nullable Entry[] found;

        private final long groupId;
        private final Extent extent;
        private final String path;
        private final long from;
        private final long to;

        Collector(long groupId, Extent extent, String path, long from, long to) {
            this.groupId = groupId;
            this.extent = extent;
            this.path = path;
            this.from = Math.max(from, extent.firstIndex());
            this.to = Math.min(to, extent.lastIndex());
            this.found = new Entry[(int) Math.max(0, this.to - this.from + 1)];
        }

        /** Returns the entries before the first missing one. */
        List<Entry> found() {
            return Arrays.stream(found).takeWhile(Objects::nonNull).toList();
        }

        @Override
        public void entries(EntryRun run) throws LogException {
            if (run.groupId() == groupId && run.term() == extent.term()) {
                run.forEach(
                        from,
                        to,
                        path,
                        extent.from(),
                        entry -> found[(int) (entry.index() - from)] = EntryRun.copyOf(entry));
            }
        }

        @Override
        public void hardState(long id, HardState state) {}

        @Override
        public void start(long id, LogPosition start, boolean replacesLog) {}

        @Override
        public void replica(long id, long incarnation) {}

        @Override
        public void genesis(long id, Configuration genesis) {}

        @Override
        public void drop(long id) {}

        @Override
        public void tombstone(long id, long incarnation) {}

        @Override
        public void group(long id, HardState state, LogPosition start, long lastIndex, long incarnation) {}
    }
}

package io.raftkv.raft.log;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.Configuration;
import io.raftkv.raft.RaftOptions;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.core.ConfigurationCodec;
import io.raftkv.raft.core.Entry;
import io.raftkv.raft.core.GroupWrite;
import io.raftkv.raft.core.GroupWrite.LogPosition;
import io.raftkv.raft.core.HardState;
import io.raftkv.raft.log.Disk.DiskFile;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Writes records, begins new files and deletes old ones.
 *
 * <pre>
 * content of a file: header, synced alone | summary of all groups | records of append calls, marks, moved entries
 * begin a new file:  sync the old file | create the new one with its seal, sync file and name | write the summary
 * delete a file:     oldest first, when it has no valid entries and the records that replaced them are synced
 * </pre>
 *
 * The group index is changed when a record is built, before the record is durable. {@link Segment#readableEnd} prevents
 * readers from reading it too early.
 *
 * <p>Threads: one at a time, see {@link SharedLog}.
 */
final class LogWriter {
    /**
     * Bytes that are copied from an old file per cycle, because appends wait for it. If more than twice of that was
     * written since the last cycle, half of the written amount is copied. That suffices: at most a quarter of a file
     * must be copied while the next file is filled.
     */
    private static final long MOVED_BYTES_PER_CYCLE = 64 << 10;

    /** Bytes that can be written without a cycle. */
    private static final long BYTES_BETWEEN_CYCLES = 64 << 10;

    private final Disk disk;
    private final String directory;
    private final RaftOptions options;
    private final long clusterHash;
    private final long serverId;
    private final NavigableMap<Long, GroupIndex> groups;
    private final NavigableMap<Long, Long> tombstones;
    private final Deque<Segment> segments;
    /** Bytes of each closed group, see {@link #closed}. */
    private final Map<Long, Long> closed = new TreeMap<>();

    /** Entries that were copied since the last sync. Until then, readers use the old location. */
    private record Copy(GroupIndex group, Extent entries) {}

    private final List<Copy> copies = new ArrayList<>();
    private final RecordWriter out;
    private Segment current;
    private boolean currentHasWrites;
    private long lsn;
    private long durableLsn;
    private int lastCrc;
    private long recordEnd;

    private long forces;
    private long records;
    private long entries;
    private long movedBytes;
    private long writtenBeforeCycle;

    /** Begins a new file. Otherwise discarded records after the end of the recovered file could become valid again. */
    LogWriter(Disk disk, String directory, RaftOptions options, Recovery recovery) throws IOException {
        SegmentHeader header = recovery.nextHeader();
        this.disk = disk;
        this.directory = directory;
        this.options = options;
        this.clusterHash = header.clusterHash();
        this.serverId = header.serverId();
        this.groups = recovery.state().groups();
        this.tombstones = recovery.state().tombstones();
        this.segments = recovery.segments();
        this.lsn = header.previousLsn();
        this.durableLsn = lsn;
        this.current = create(header);
        this.out = new RecordWriter(options, current, SegmentHeader.BYTES);
        writeSummary();
        force();
        collect();
    }

    private Segment create(SegmentHeader header) throws IOException {
        String path = Segment.pathOf(directory, header.seq());
        DiskFile file = disk.create(path);
        file.write(header.encode(), 0);
        file.force();
        disk.forceDirectory(directory);
        Segment segment = new Segment(header.seq(), path, file);
        segments.add(segment);
        return segment;
    }

    /** Returns whether there are unsynced writes. */
    boolean isDirty() {
        return lsn > durableLsn;
    }

    /** Returns whether {@link #write} needs no more space in the file, and the last cycle was not long ago. */
    boolean fitsBetweenCycles(List<GroupWrite> writes) {
        long length = RecordFormat.aligned(RecordFormat.HEADER_BYTES + itemBytes(writes));
        long end = options.preallocateBytes > 0 ? current.allocatedEnd() : options.segmentBytes;
        return out.bytesWritten() + length - writtenBeforeCycle <= BYTES_BETWEEN_CYCLES && out.offset() + length <= end;
    }

    private static long itemBytes(List<GroupWrite> writes) {
        long bytes = 0;
        for (GroupWrite write : writes) {
            bytes += bytes(write);
        }
        return bytes;
    }

    void write(List<GroupWrite> writes) throws IOException {
        int items = 0;
        for (GroupWrite write : writes) {
            items += items(write);
        }
        if (items > 0) {
            begin(RecordFormat.WRITES, itemBytes(writes), items);
            for (GroupWrite write : writes) {
                put(write);
            }
            end();
            records++;
        }
    }

    private static long bytes(GroupWrite write) {
        long bytes = (write.hardState() == null ? 0 : RecordFormat.HARD_STATE_BYTES)
                + (write.logStart() == null ? 0 : RecordFormat.START_BYTES)
                + (long) runs(write) * RecordFormat.ENTRIES_BYTES;
        for (Entry entry : write.entries()) {
            bytes += RecordFormat.ENTRY_BYTES + entry.bytes();
        }
        return bytes;
    }

    private static int items(GroupWrite write) {
        return (write.hardState() == null ? 0 : 1) + (write.logStart() == null ? 0 : 1) + runs(write);
    }

    /** Returns the number of items for the entries. Consecutive entries of one term are one item. */
    private static int runs(GroupWrite write) {
        int runs = 0;
        long term = -1;
        for (Entry entry : write.entries()) {
            if (entry.term() != term) {
                term = entry.term();
                runs++;
            }
        }
        return runs;
    }

    private static boolean isEmpty(GroupWrite write) {
        return write.hardState() == null
                && write.logStart() == null
                && write.entries().isEmpty();
    }

    /** Records that all later items of the group belong to this replica. */
    void replica(long groupId, long incarnation) throws IOException {
        begin(RecordFormat.WRITES, RecordFormat.REPLICA_BYTES, 1);
        out.putItem(RecordFormat.REPLICA, groupId).putLong(incarnation);
        end();
        groups.computeIfAbsent(groupId, GroupIndex::new).incarnation(incarnation);
        records++;
    }

    /** Records the initial configuration of the group. */
    void genesis(long groupId, Configuration genesis) throws IOException {
        Bytes encoded = ConfigurationCodec.encode(genesis);
        begin(RecordFormat.WRITES, RecordFormat.GENESIS_BYTES + encoded.length(), 1);
        putGenesis(groupId, encoded);
        end();
        groups.computeIfAbsent(groupId, GroupIndex::new).genesis(genesis);
        records++;
    }

    private void putGenesis(long groupId, Bytes encoded) throws IOException {
        out.putItem(RecordFormat.GENESIS, groupId).putInt(encoded.length()).putBytes(encoded);
    }

    /** Gives the replica a later incarnation and applies {@code write}, in one record. */
    void continueAs(long incarnation, GroupWrite write) throws IOException {
        GroupIndex group = groups.computeIfAbsent(write.groupId(), GroupIndex::new);
        if (group.incarnation() == 0) {
            throw new IllegalStateException("the log does not contain the incarnation of group " + write.groupId());
        }
        begin(RecordFormat.WRITES, RecordFormat.REPLICA_BYTES + bytes(write), 1 + items(write));
        out.putItem(RecordFormat.REPLICA, write.groupId()).putLong(incarnation);
        RecoveredState.addTombstone(group, tombstones);
        group.nextIncarnation(incarnation);
        put(write);
        end();
        records++;
    }

    void restart(long groupId) throws IOException {
        LogPosition beginning = new LogPosition(0, 0);
        begin(RecordFormat.WRITES, RecordFormat.START_BYTES, 1);
        out.putItem(RecordFormat.REPLACE, groupId);
        put(beginning);
        end();
        groups.computeIfAbsent(groupId, GroupIndex::new).start(beginning, true);
        records++;
    }

    void drop(long groupId) throws IOException {
        GroupIndex group = groups.get(groupId);
        if (group != null) {
            begin(RecordFormat.WRITES, RecordFormat.ITEM_BYTES, 1);
            out.putItem(RecordFormat.DROP, groupId);
            end();
            records++;
            group.drop();
            RecoveredState.addTombstone(group, tombstones);
            groups.remove(groupId);
            closed.remove(groupId);
        }
    }

    private void put(GroupWrite write) throws IOException {
        if (isEmpty(write)) {
            // An empty write must not create a group that exists only in memory.
            return;
        }
        GroupIndex group = groups.computeIfAbsent(write.groupId(), GroupIndex::new);
        if (write.hardState() != null) {
            out.putItem(RecordFormat.HARD_STATE, write.groupId());
            put(write.hardState());
            group.hardState(write.hardState());
        }
        if (write.logStart() != null) {
            LogPosition start = write.logStart();
            boolean replaces = start.index() >= group.start().index() && !group.holds(start);
            out.putItem(replaces ? RecordFormat.REPLACE : RecordFormat.START, write.groupId());
            put(start);
            group.start(start, replaces);
        }
        List<Entry> all = write.entries();
        for (int from = 0, to; from < all.size(); from = to) {
            to = from + 1;
            while (to < all.size() && all.get(to).term() == all.get(from).term()) {
                to++;
            }
            group.append(put(RecordFormat.ENTRIES, write.groupId(), all.subList(from, to)));
        }
        entries += all.size();
    }

    private Extent put(byte kind, long groupId, List<Entry> run) throws IOException {
        Entry first = run.get(0);
        out.putItem(kind, groupId).putLong(first.term()).putLong(first.index()).putInt(run.size());
        long bytes = 0;
        for (Entry entry : run) {
            out.putInt(entry.bytes()).putInt(entry.crc()).putBytes(entry.body());
            bytes += entry.bytes();
        }
        long last = first.index() + run.size() - 1;
        return new Extent(current, out.recordOffset(), recordEnd, first.term(), first.index(), last, bytes, true);
    }

    private void put(HardState state) throws IOException {
        ReplicaId vote = state.votedFor();
        out.putLong(state.term())
                .putLong(vote == null ? 0 : vote.server())
                .putLong(vote == null ? 0 : vote.incarnation());
    }

    private void put(LogPosition position) throws IOException {
        out.putLong(position.index()).putLong(position.term());
    }

    /** Begins a record with {@code itemBytes} bytes of items. Begins a new file first if this one is full. */
    private void begin(short type, long itemBytes, int items) throws IOException {
        long length = RecordFormat.aligned(RecordFormat.HEADER_BYTES + itemBytes);
        if (type == RecordFormat.WRITES) {
            if (currentHasWrites && out.offset() + length > options.segmentBytes) {
                rollOver();
            }
            currentHasWrites = true;
        }
        recordEnd = out.offset() + length;
        out.begin(length, type, ++lsn, durableLsn, items);
    }

    private void end() throws IOException {
        lastCrc = out.end();
        if (out.offset() != recordEnd) {
            throw new IllegalStateException("a record ends at " + out.offset() + " instead of " + recordEnd);
        }
    }

    private void rollOver() throws IOException {
        force();
        current = create(
                new SegmentHeader(clusterHash, serverId, current.seq() + 1, current.seq(), out.offset(), lsn, lastCrc));
        currentHasWrites = false;
        out.switchTo(current, SegmentHeader.BYTES);
        writeSummary();
    }

    private void writeSummary() throws IOException {
        Collection<GroupIndex> all = groups.values();
        Map<Long, Bytes> genesis = new TreeMap<>();
        long bytes =
                (long) all.size() * RecordFormat.GROUP_BYTES + (long) tombstones.size() * RecordFormat.REPLICA_BYTES;
        for (GroupIndex group : all) {
            Configuration first = group.genesis();
            if (first != null) {
                Bytes encoded = ConfigurationCodec.encode(first);
                genesis.put(group.groupId(), encoded);
                bytes += RecordFormat.GENESIS_BYTES + encoded.length();
            }
        }
        begin(RecordFormat.SUMMARY, bytes, all.size() + genesis.size() + tombstones.size());
        for (GroupIndex group : all) {
            out.putItem(RecordFormat.GROUP, group.groupId());
            put(group.hardState());
            put(group.start());
            out.putLong(group.lastIndex()).putLong(group.incarnation());
        }
        for (Map.Entry<Long, Bytes> first : genesis.entrySet()) {
            putGenesis(first.getKey(), first.getValue());
        }
        for (Map.Entry<Long, Long> dropped : tombstones.entrySet()) {
            out.putItem(RecordFormat.TOMBSTONE, dropped.getKey()).putLong(dropped.getValue());
        }
        end();
    }

    /** Makes all written records durable. */
    void force() throws IOException {
        out.flush();
        current.force();
        forces++;
        durableLsn = lsn;
        current.readableEnd(out.offset());
        copies.forEach(copy -> copy.group().move(copy.entries()));
        copies.clear();
    }

    /**
     * Writes a mark that all earlier records are synced. It lets recovery tell damage of the last record from a torn
     * write, even if nothing else is written for long. The mark itself is not synced; the operating system writes it
     * within seconds.
     */
    void mark() throws IOException {
        if (!isDirty()) {
            begin(RecordFormat.MARK, 0, 0);
            end();
            out.flushUnsynced();
        }
    }

    /**
     * Copies some of the remaining entries of the oldest file to the newest one, if only few remain. Called before
     * {@link #force}.
     */
    void moveOldEntries() throws IOException {
        long most = Math.max(MOVED_BYTES_PER_CYCLE, (out.bytesWritten() - writtenBeforeCycle) / 2);
        writtenBeforeCycle = out.bytesWritten();
        Segment oldest = segments.getFirst();
        // Entries of closed groups are copied only when there are too many files. Otherwise they would be copied
        // again and again.
        long ofClosed = !closed.isEmpty() && segments.size() > maxSegments() ? closedBytesIn(oldest) : 0;
        if (segments.size() <= options.keepSegments || oldest.liveBytes() - ofClosed > maxCopiedBytes()) {
            return;
        }
        long moved = 0;
        for (GroupIndex group : groups.values()) {
            for (Extent extent : group.allIn(oldest)) {
                if (moved >= most) {
                    return;
                }
                move(group, extent);
                moved += extent.bytes();
            }
        }
    }

    /** See {@link SharedLog#endFile}. */
    void endFile() throws IOException {
        if (currentHasWrites && out.offset() > options.reserveBytes / 16) {
            rollOver();
        }
    }

    /** Copies the entries of all older files to the newest one, if they are at most {@code maxBytes} and half of these files. */
    void emptyOldFiles(long maxBytes) throws IOException {
        List<Segment> old = List.copyOf(segments).subList(0, segments.size() - 1);
        long live = old.stream().mapToLong(Segment::liveBytes).sum();
        if (live == 0 || live > Math.min(Math.min(maxBytes, maxCopiedBytes()), bytesOf(old) / 2)) {
            return;
        }
        for (Segment segment : old) {
            for (GroupIndex group : groups.values()) {
                for (Extent extent : group.allIn(segment)) {
                    move(group, extent);
                }
            }
        }
        // Later writes of this cycle must find the entries at their new location.
        force();
    }

    /** Returns the size of all files. */
    long fileBytes() {
        return bytesOf(segments);
    }

    private static long bytesOf(Collection<Segment> files) {
        return files.stream()
                .mapToLong(file -> Math.max(file.allocatedEnd(), file.readableEnd()))
                .sum();
    }

    private long maxCopiedBytes() {
        return options.segmentBytes / 4;
    }

    /** Records that the group is closed: it writes nothing, and its entries must be kept. */
    void closed(long groupId) {
        GroupIndex group = groups.get(groupId);
        if (group != null) {
            closed.put(groupId, group.bytes());
        }
    }

    void reopened(long groupId) {
        closed.remove(groupId);
    }

    /**
     * Returns the limit for the number of files, plus twice the size of the closed groups. Copying does not reduce the
     * size of their entries. With this limit, at most half of all written bytes are copies.
     */
    private long maxSegments() {
        long bytes = 0;
        for (long ofGroup : closed.values()) {
            bytes += ofGroup;
        }
        return options.maxSegments + 2 * bytes / options.segmentBytes;
    }

    private long closedBytesIn(Segment segment) {
        long bytes = 0;
        for (long groupId : closed.keySet()) {
            GroupIndex group = groups.get(groupId);
            bytes += group == null ? 0 : group.bytesIn(segment);
        }
        return bytes;
    }

    /** See {@link SharedLog#findGroupsToSnapshot}. */
    List<Long> groupsToSnapshot() {
        Segment oldest = segments.getFirst();
        long rest = oldest.liveBytes() - closedBytesIn(oldest);
        List<Long> groupsToSnapshot = new ArrayList<>();
        if (segments.size() <= options.keepSegments || rest <= maxCopiedBytes()) {
            return groupsToSnapshot;
        }
        Map<Long, Long> held = new TreeMap<>();
        groups.values().forEach(group -> held.put(group.groupId(), group.bytesIn(oldest)));
        held.keySet().removeAll(closed.keySet());
        List<Map.Entry<Long, Long>> largestFirst = new ArrayList<>(held.entrySet());
        largestFirst.sort(Map.Entry.<Long, Long>comparingByValue().reversed());
        for (Map.Entry<Long, Long> group : largestFirst) {
            if (rest > maxCopiedBytes()) {
                groupsToSnapshot.add(group.getKey());
                rest -= group.getValue();
            }
        }
        return groupsToSnapshot;
    }

    private void move(GroupIndex group, Extent extent) throws IOException {
        List<Entry> run = LogReader.readExtent(group, extent, extent.firstIndex(), extent.lastIndex());
        if (run.size() != extent.lastIndex() - extent.firstIndex() + 1) {
            throw new IllegalStateException("read " + run + " instead of " + extent + " of group " + group.groupId());
        }
        long bytes = RecordFormat.ENTRIES_BYTES;
        for (Entry entry : run) {
            bytes += RecordFormat.ENTRY_BYTES + entry.bytes();
        }
        begin(RecordFormat.WRITES, bytes, 1);
        copies.add(new Copy(group, put(RecordFormat.MOVED_ENTRIES, group.groupId(), run)));
        end();
        movedBytes += bytes;
    }

    /** Replaces the entry with the same index and term, in one record. */
    void replace(long groupId, Entry entry) throws IOException {
        GroupIndex group = groups.get(groupId);
        if (group == null
                || entry.index() <= group.start().index()
                || !group.holds(new LogPosition(entry.index(), entry.term()))) {
            throw new IllegalStateException("the log of group " + groupId + " does not contain entry " + entry);
        }
        begin(RecordFormat.WRITES, RecordFormat.ENTRIES_BYTES + RecordFormat.ENTRY_BYTES + entry.bytes(), 1);
        group.move(put(RecordFormat.MOVED_ENTRIES, groupId, List.of(entry)));
        end();
        records++;
    }

    /**
     * Deletes the oldest files that have no valid entries. Called after {@link #force}. Returns whether a file was
     * deleted.
     */
    boolean collect() throws IOException {
        int before = segments.size();
        while (segments.size() > 1 && segments.getFirst().liveExtents() == 0) {
            Segment oldest = segments.removeFirst();
            oldest.release();
            disk.delete(oldest.path());
            disk.forceDirectory(directory);
        }
        return segments.size() < before;
    }

    LogStats stats() {
        return new LogStats(forces, records, entries, out.bytesWritten(), segments.size(), movedBytes);
    }

    void close() throws IOException {
        for (Segment segment : segments) {
            segment.release();
        }
    }
}

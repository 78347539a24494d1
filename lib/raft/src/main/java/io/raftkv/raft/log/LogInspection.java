package io.raftkv.raft.log;

import io.raftkv.raft.core.Entry;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The content of a stopped server's log. Reading it checks every record and changes nothing. If the log is damaged, the
 * groups have their state before the first damage.
 *
 * @param serverId the server to which the log belongs, 0 if no file contains it
 * @param cluster hash of the cluster id, 0 if no file contains it
 * @param files in order
 * @param damages lost durable data; empty if a server can open the log
 * @param setAside names of files that were renamed because of earlier damage
 */
public record LogInspection(
        long serverId,
        long cluster,
        List<LogFile> files,
        List<Damage> damages,
        SortedMap<Long, RecoveredGroup> groups,
        SortedMap<Long, List<EntryRange>> stretches,
        List<String> setAside) {
    public LogInspection {
        files = List.copyOf(files);
        damages = List.copyOf(damages);
        groups = Collections.unmodifiableSortedMap(new TreeMap<>(groups));
        stretches = Collections.unmodifiableSortedMap(new TreeMap<>(stretches));
        setAside = List.copyOf(setAside);
    }

    /**
     * One file.
     *
     * @param bytes size, including preallocated space
     * @param records number of valid records
     * @param end offset after the last valid record
     */
    public record LogFile(String path, long bytes, long records, long firstLsn, long lastLsn, long end) {}

    /**
     * Durable data that is lost.
     *
     * @param offset -1 if the damage concerns the whole file
     * @param text names the place, the problem and the remedy
     */
    public record Damage(String path, long offset, String text) {}

    /**
     * The location of entries of one term: {@code [from, to)} of a file. The range may also contain records of other
     * groups.
     */
    public record EntryRange(String path, long from, long to, long term, long firstIndex, long lastIndex) {}

    /**
     * Reads the log in {@code directory}. Holds its lock meanwhile.
     *
     * @throws LogException if a server uses the log, or it has another format version. Damage is reported in the result
     */
    @SuppressWarnings("try") // The lock is only kept, not used.
    public static LogInspection of(Disk disk, String directory) throws IOException {
        try (Closeable lock = SharedLog.lock(disk, directory)) {
            return survey(new ReadOnlyDisk(disk), directory);
        }
    }

    /**
     * Reads the entries {@code [from, to]} of a group, as far as the log contains them. All of them must fit into
     * memory.
     */
    public List<Entry> entries(Disk disk, long groupId, long from, long to) throws IOException {
        List<Entry> entries = new ArrayList<>();
        for (EntryRange stretch : stretches.getOrDefault(groupId, List.of())) {
            if (stretch.lastIndex() >= from && stretch.firstIndex() <= to) {
                entries.addAll(entries(new ReadOnlyDisk(disk), groupId, stretch, from, to));
            }
        }
        return entries;
    }

    private static List<Entry> entries(Disk disk, long groupId, EntryRange in, long from, long to) throws IOException {
        Segment segment = new Segment(Segment.seqOf(in.path()), in.path(), disk.open(in.path()));
        try {
            segment.readableEnd(in.to());
            Extent extent =
                    new Extent(segment, in.from(), in.to(), in.term(), in.firstIndex(), in.lastIndex(), 0, false);
            return LogReader.readExtent(new GroupIndex(groupId), extent, from, to);
        } finally {
            segment.release();
        }
    }

    private static LogInspection survey(Disk disk, String directory) throws IOException {
        List<LogFile> files = new ArrayList<>();
        List<Segment> segments = new ArrayList<>();
        List<@Nullable SegmentHeader> headers = new ArrayList<>();
        try {
            for (long seq : Segment.sequenceNumbers(disk, directory)) {
                String path = Segment.pathOf(directory, seq);
                Segment segment = new Segment(seq, path, disk.open(path));
                segments.add(segment);
                headers.add(header(segment));
            }
            List<Damage> damages = new ArrayList<>();
            for (int i = 0; i < segments.size(); i++) {
                SegmentHeader next = i + 1 < segments.size() ? headers.get(i + 1) : null;
                files.add(scan(segments.get(i), next == null ? 0 : next.previousEnd(), damages));
            }
            SegmentHeader owner = headers.stream()
                    .filter(header -> header != null)
                    .findFirst()
                    .orElse(null);
            return replayed(disk, directory, owner, files, damages);
        } finally {
            for (Segment segment : segments) {
                segment.release();
            }
        }
    }

    private static @Nullable SegmentHeader header(Segment segment) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(SegmentHeader.BYTES);
        segment.read(bytes, 0);
        bytes.flip();
        return SegmentHeader.isIntact(bytes) ? SegmentHeader.decode(segment.path(), bytes) : null;
    }

    /** @param sealedEnd end of this file according to the next one; 0 if there is no next file */
    private static LogFile scan(Segment segment, long sealedEnd, List<Damage> damages) throws IOException {
        SegmentScanner scanner = new SegmentScanner(segment);
        long records = 0;
        long firstLsn = 0;
        long lastLsn = 0;
        long end = SegmentHeader.BYTES;
        RecordView record = scanner.firstValid(end);
        while (record != null) {
            reportGap(segment, end, Math.min(record.offset(), sealedEnd), damages);
            records++;
            firstLsn = firstLsn == 0 ? record.lsn() : firstLsn;
            lastLsn = record.lsn();
            end = record.end();
            record = scanner.firstValid(end);
        }
        reportGap(segment, end, sealedEnd, damages);
        return new LogFile(segment.path(), segment.size(), records, firstLsn, lastLsn, end);
    }

    private static void reportGap(Segment segment, long from, long to, List<Damage> damages) {
        if (from < to) {
            LogException damage = LogException.damaged(segment.path(), from, (to - from) + " bytes are damaged");
            damages.add(new Damage(segment.path(), from, String.valueOf(damage.getMessage())));
        }
    }

    private static LogInspection replayed(
            Disk disk, String directory, @Nullable SegmentHeader owner, List<LogFile> files, List<Damage> damages)
            throws IOException {
        long serverId = owner == null ? 0 : owner.serverId();
        long cluster = owner == null ? 0 : owner.clusterHash();
        Recovery recovery = new Recovery(disk, directory, cluster, serverId);
        try {
            recovery.run();
        } catch (LogException e) {
            boolean known = damages.stream()
                    .anyMatch(damage -> damage.path().equals(e.file()) && damage.offset() == e.offset());
            if (!known) {
                damages.add(0, new Damage(e.file(), e.offset(), String.valueOf(e.getMessage())));
            }
        } finally {
            recovery.abandon();
        }
        SortedMap<Long, List<EntryRange>> stretches = new TreeMap<>();
        recovery.state().groups().forEach((id, group) -> stretches.put(id, stretches(group)));
        List<String> setAside = disk.list(directory).stream()
                .filter(name -> name.contains(DamagedLog.SUFFIX))
                .toList();
        return new LogInspection(
                serverId, cluster, files, damages, recovery.state().recovered(), stretches, setAside);
    }

    private static List<EntryRange> stretches(GroupIndex group) {
        List<EntryRange> stretches = new ArrayList<>();
        for (Extent extent : group.extents()) {
            String path =
                    extent.segment() == null ? "missing" : extent.segment().path();
            stretches.add(new EntryRange(
                    path, extent.from(), extent.to(), extent.term(), extent.firstIndex(), extent.lastIndex()));
        }
        return stretches;
    }
}

package io.raftkv.raft.log;

import io.raftkv.raft.Configuration;
import io.raftkv.raft.core.ConfigurationCodec;
import io.raftkv.raft.core.Entry;
import io.raftkv.raft.core.GroupWrite.LogPosition;
import io.raftkv.raft.core.HardState;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Renames the files of a damaged log, so that a new log can begin in the same directory. No file is deleted, because it
 * may contain the last copy of an entry.
 *
 * <p>Threads: the one that opens the log.
 */
public final class DamagedLog {
    /** Suffix of renamed files, followed by a number that grows with each damage. */
    public static final String SUFFIX = ".damaged-";

    private DamagedLog() {}

    /** Records durably which groups have lost data, before any file is renamed. */
    public interface Note {
        /** @param groups all groups that a readable record names */
        void write(SortedMap<Long, Group> groups) throws IOException;
    }

    /**
     * Facts about one group from the readable records.
     *
     * @param incarnation of this server's replica, 0 if no readable record contains it
     * @param genesis the initial configuration, null if no readable record contains it
     * @param members by server, the highest incarnation in any configuration of the log
     */
    public record Group(long incarnation, @Nullable Configuration genesis, SortedMap<Long, Long> members) {
        static Group unknown() {
            return new Group(0, null, new TreeMap<>());
        }
    }

    /** Renames all files of the log in {@code directory}, newest first, after {@code note} has been written. */
    @SuppressWarnings("try") // The lock is only kept, not used.
    public static void setAside(Disk disk, String directory, Note note) throws IOException {
        try (Closeable lock = SharedLog.lock(disk, directory)) {
            List<Long> seqs = new ArrayList<>(Segment.sequenceNumbers(disk, directory));
            note.write(groups(disk, directory, seqs));
            String suffix = SUFFIX + nextNumber(disk, directory);
            seqs.sort(Comparator.reverseOrder());
            for (long seq : seqs) {
                String path = Segment.pathOf(directory, seq);
                disk.rename(path, path + suffix);
            }
            disk.forceDirectory(directory);
        }
    }

    private static int nextNumber(Disk disk, String directory) throws IOException {
        int last = 0;
        for (String name : disk.list(directory)) {
            int at = name.indexOf(SUFFIX);
            if (at >= 0 && name.substring(at + SUFFIX.length()).matches("\\d{1,6}")) {
                last = Math.max(last, Integer.parseInt(name.substring(at + SUFFIX.length())));
            }
        }
        return last + 1;
    }

    private static SortedMap<Long, Group> groups(Disk disk, String directory, List<Long> seqs) throws IOException {
        GroupsSeen seen = new GroupsSeen();
        for (long seq : seqs) {
            String path = Segment.pathOf(directory, seq);
            Segment segment = new Segment(seq, path, disk.open(path));
            try {
                SegmentScanner scanner = new SegmentScanner(segment);
                RecordView record = scanner.firstValid(SegmentHeader.BYTES);
                while (record != null) {
                    seen.record = record;
                    record.visit(seen);
                    record = scanner.firstValid(record.end());
                }
            } finally {
                segment.release();
            }
        }
        return seen.groups;
    }

    private static final class GroupsSeen implements RecordView.Visitor {
        final SortedMap<Long, Group> groups = new TreeMap<>();

        @Nullable
        RecordView record;

        private Group group(long groupId) {
            return groups.computeIfAbsent(groupId, id -> Group.unknown());
        }

        @Override
        public void hardState(long groupId, HardState state) {
            group(groupId);
        }

        @Override
        public void entries(EntryRun run) throws LogException {
            SortedMap<Long, Long> members = group(run.groupId()).members();
            RecordView in = Objects.requireNonNull(record);
            run.forEach(run.firstIndex(), run.lastIndex(), in.path(), in.offset(), entry -> {
                if (entry.isReadable() && entry.type() == Entry.Type.CONFIGURATION) {
                    ConfigurationCodec.decode(entry.payload().asByteBuffer())
                            .members()
                            .forEach(member -> members.merge(member.server(), member.incarnation(), Math::max));
                }
            });
        }

        @Override
        public void start(long groupId, LogPosition start, boolean replacesLog) {
            group(groupId);
        }

        @Override
        public void genesis(long groupId, Configuration first) {
            Group before = group(groupId);
            groups.put(groupId, new Group(before.incarnation(), first, before.members()));
        }

        /** A group that was dropped is reported too, which is harmless. */
        @Override
        public void drop(long groupId) {
            groups.put(groupId, Group.unknown());
        }

        @Override
        public void group(long groupId, HardState state, LogPosition start, long lastIndex, long incarnation) {
            replica(groupId, incarnation);
        }

        @Override
        public void replica(long groupId, long incarnation) {
            Group before = group(groupId);
            groups.put(
                    groupId,
                    new Group(Math.max(before.incarnation(), incarnation), before.genesis(), before.members()));
        }

        @Override
        public void tombstone(long groupId, long incarnation) {
            group(groupId);
        }
    }
}

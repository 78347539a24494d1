package io.raftkv.raft.firstformat;

import io.raftkv.raft.Configuration;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.core.GroupWrite.LogPosition;
import io.raftkv.raft.core.HardState;
import io.raftkv.raft.core.SnapshotMeta;
import io.raftkv.raft.log.Disk;
import io.raftkv.raft.log.Disk.DiskFile;
import io.raftkv.raft.log.LogException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The content of a log of the first format: the state of each group, and the places of its entries. Files, records and items have the
 * form that docs/internals/format.md describes; only entries and configurations differ. A torn tail is ignored, and any other invalid record is
 * damage.
 *
 * <p>Threads: one at a time.
 */
final class OldLog {
    private static final int FILE_HEADER_BYTES = 80;
    private static final int RECORD_HEADER_BYTES = 32;
    private static final int ALIGNMENT = 8;

    // Places in the header of a file.
    private static final int SERVER_AT = 16;
    private static final int HEADER_CRC_AT = 76;

    // Places in a record.
    private static final int CRC_AT = 4;
    private static final int LSN_AT = 8;
    private static final int DURABLE_LSN_AT = 16;
    private static final int ITEMS_AT = 28;

    // Kinds of items.
    private static final int HARD_STATE = 1;
    private static final int ENTRIES = 2;
    private static final int MOVED_ENTRIES = 3;
    private static final int START = 4;
    private static final int REPLACE = 5;
    private static final int DROP = 6;
    private static final int GROUP = 7;
    private static final int REPLICA = 8;
    private static final int TOMBSTONE = 9;
    private static final int GENESIS = 10;

    private final SortedMap<Long, Group> groups = new TreeMap<>();
    private final SortedMap<Long, Long> tombstones = new TreeMap<>();

    /** 0 if the log has no file. */
    private long serverId;

    private boolean hasRecords;

    /** The header of a file. It seals the file before: the last record of that file has this end and this LSN. */
    private record LogFile(
            String path, long serverId, long seq, long previousSeq, long previousEnd, long previousLsn) {}

    /** Where the body of an entry is. */
    record Place(long term, String path, int offset, int length, int crc) {}

    /** The state of one replica. */
    static final class Group {
        long incarnation;
        HardState hardState = HardState.INITIAL;

        @Nullable
        Configuration genesis;

        private LogPosition start = new LogPosition(0, 0);
        private long lastIndex;
        private final NavigableMap<Long, Place> entries = new TreeMap<>();

        private void start(LogPosition position, boolean replacesLog) {
            if (replacesLog || position.index() >= start.index()) {
                (replacesLog ? entries : entries.headMap(position.index(), true)).clear();
                lastIndex = replacesLog ? position.index() : Math.max(lastIndex, position.index());
                genesis = replacesLog || position.index() > 0 ? null : genesis;
                start = position;
            }
        }
    }

    private OldLog() {}

    /** @throws LogException if the log is damaged */
    static OldLog read(Disk disk) throws IOException {
        OldLog log = new OldLog();
        List<LogFile> files = files(disk);
        for (int i = 0; i < files.size(); i++) {
            LogFile file = files.get(i);
            log.replay(
                    file,
                    OldFolder.read(disk, file.path).asByteBuffer().slice(),
                    i + 1 < files.size() ? files.get(i + 1) : null);
        }
        log.serverId = files.isEmpty() ? 0 : files.get(0).serverId;
        for (Group group : log.groups.values()) {
            if (group.entries.size() != group.lastIndex - group.start.index()) {
                throw LogException.damaged(OldFolder.LOG, -1, "a file with entries is missing");
            }
        }
        return log;
    }

    long serverId() {
        return serverId;
    }

    SortedMap<Long, Group> groups() {
        return groups;
    }

    /** Returns the groups with any trace in the log or among the snapshots. */
    SortedSet<Long> allGroups(Disk disk) throws IOException {
        SortedSet<Long> all = new TreeSet<>(groups.keySet());
        all.addAll(tombstones.keySet());
        OldFolder.groupFolders(disk).forEach(name -> all.add(Long.parseUnsignedLong(name, 16)));
        return all;
    }

    /** Returns the highest dropped incarnation, by group. */
    SortedMap<Long, Long> tombstones() {
        return tombstones;
    }

    /**
     * Returns the entries that follow a snapshot, by index. There are none if the log does not contain the last entry of the snapshot:
     * the snapshot came from the leader, and replaces the log (Raft §5.1).
     *
     * @param snapshot null if there is none
     * @throws LogException if entries are missing between the snapshot and the log
     */
    SortedMap<Long, Place> tail(long groupId, @Nullable SnapshotMeta snapshot) throws LogException {
        Group group = groups.getOrDefault(groupId, new Group());
        LogPosition last =
                snapshot == null ? new LogPosition(0, 0) : new LogPosition(snapshot.index(), snapshot.term());
        if (last.index() < group.start.index()) {
            throw LogException.damaged(
                    OldFolder.SNAPSHOTS,
                    -1,
                    "group " + groupId + " lacks the snapshot of entry " + group.start.index());
        }
        Place place = group.entries.get(last.index());
        boolean continues = place == null ? last.equals(group.start) : place.term() == last.term();
        return continues ? group.entries.tailMap(last.index(), false) : new TreeMap<>();
    }

    private static List<LogFile> files(Disk disk) throws IOException {
        List<String> names = disk.list(OldFolder.LOG).stream()
                .filter(name -> name.matches("[0-9a-f]{16}\\.wal"))
                .toList();
        List<LogFile> files = new ArrayList<>();
        for (String name : names) {
            String path = OldFolder.LOG + "/" + name;
            long seq = Long.parseUnsignedLong(name.substring(0, 16), 16);
            ByteBuffer header = ByteBuffer.allocate(FILE_HEADER_BYTES);
            try (DiskFile file = disk.open(path)) {
                file.read(header, 0);
                if (header.hasRemaining()
                        || header.getInt(HEADER_CRC_AT) != OldFields.crc(header.slice(0, HEADER_CRC_AT))) {
                    long previous = files.isEmpty() ? 0 : files.get(files.size() - 1).seq;
                    if (files.size() == names.size() - 1 && file.size() <= FILE_HEADER_BYTES && seq == previous + 1) {
                        break; // The file was being created.
                    }
                    throw LogException.damaged(path, 0, "the header of the file is damaged");
                }
            }
            header.position(SERVER_AT);
            files.add(new LogFile(
                    path, header.getLong(), header.getLong(), header.getLong(), header.getLong(), header.getLong()));
        }
        return files;
    }

    /** @param next null for the last file */
    private void replay(LogFile file, ByteBuffer bytes, @Nullable LogFile next) throws LogException {
        long lsn = file.previousLsn;
        int at = FILE_HEADER_BYTES;
        while ((next == null || at < next.previousEnd)
                && isRecord(file, bytes, at)
                && bytes.getLong(at + LSN_AT) == lsn + 1) {
            ByteBuffer items = bytes.duplicate().position(at + RECORD_HEADER_BYTES);
            for (int left = bytes.getInt(at + ITEMS_AT); left > 0; left--) {
                replayItem(file.path, items);
            }
            lsn++;
            at += bytes.getInt(at);
        }
        // Earlier files are deleted only after the summary at the start of this one is durable.
        boolean lacksSummary = at == FILE_HEADER_BYTES && !hasRecords && next == null && file.previousSeq != 0;
        hasRecords |= at > FILE_HEADER_BYTES;
        boolean isWhole = next == null
                ? !lacksSummary && isTorn(file, bytes, at, lsn)
                : next.previousSeq == file.seq && next.previousEnd == at && next.previousLsn == lsn;
        if (!isWhole) {
            throw LogException.damaged(
                    file.path, at, "record " + (lsn + 1) + " was durable, and is damaged or missing");
        }
    }

    private static boolean isRecord(LogFile file, ByteBuffer bytes, int at) {
        int length = bytes.limit() - at < RECORD_HEADER_BYTES ? 0 : bytes.getInt(at);
        return length >= RECORD_HEADER_BYTES
                && length <= bytes.limit() - at
                && length % ALIGNMENT == 0
                && bytes.getInt(at + CRC_AT)
                        == OldFields.crc(
                                OldFields.longs(file.seq, at),
                                bytes.slice(at, CRC_AT),
                                bytes.slice(at + LSN_AT, length - LSN_AT));
    }

    /** Returns whether no later record shows that the one after {@code lsn} was durable. */
    private static boolean isTorn(LogFile file, ByteBuffer bytes, int from, long lsn) {
        for (int at = from; at <= bytes.limit() - RECORD_HEADER_BYTES; at += ALIGNMENT) {
            long durable = bytes.getLong(at + DURABLE_LSN_AT);
            if (durable > lsn && durable - lsn < bytes.limit() && isRecord(file, bytes, at)) {
                return false;
            }
        }
        return true;
    }

    private void replayItem(String path, ByteBuffer in) throws LogException {
        int kind = in.get();
        long id = in.getLong();
        if (kind == TOMBSTONE) {
            addTombstone(id, in.getLong());
            return;
        }
        Group group = groups.computeIfAbsent(id, key -> new Group());
        switch (kind) {
            case HARD_STATE -> group.hardState = hardState(in);
            case ENTRIES, MOVED_ENTRIES -> replayEntries(group, kind == MOVED_ENTRIES, path, in);
            case START, REPLACE -> group.start(new LogPosition(in.getLong(), in.getLong()), kind == REPLACE);
            case DROP -> {
                addTombstone(id, group.incarnation);
                groups.remove(id);
            }
            case GROUP -> {
                group.hardState = hardState(in);
                group.start = new LogPosition(in.getLong(), in.getLong());
                group.lastIndex = in.getLong();
                group.incarnation = in.getLong();
            }
            case REPLICA -> {
                long incarnation = in.getLong();
                if (incarnation != group.incarnation) {
                    addTombstone(id, group.incarnation);
                }
                group.incarnation = incarnation;
            }
            case GENESIS -> group.genesis = OldFields.configuration(in.position(in.position() + Integer.BYTES));
            default -> throw LogException.damaged(path, in.position(), "an item has the unknown kind " + kind);
        }
    }

    private void addTombstone(long groupId, long incarnation) {
        if (incarnation > 0) {
            tombstones.merge(groupId, incarnation, Math::max);
        }
    }

    private static HardState hardState(ByteBuffer in) {
        long term = in.getLong();
        long server = in.getLong();
        long incarnation = in.getLong();
        return new HardState(term, server == 0 ? null : new ReplicaId(server, incarnation));
    }

    private static void replayEntries(Group group, boolean areCopies, String path, ByteBuffer in) {
        long term = in.getLong();
        long first = in.getLong();
        long last = first + in.getInt() - 1;
        if (!areCopies) {
            group.entries.tailMap(first).clear();
            group.lastIndex = last;
        }
        for (long index = first; index <= last; index++) {
            int length = in.getInt();
            int crc = in.getInt();
            group.entries.put(index, new Place(term, path, in.position(), length, crc));
            in.position(in.position() + length);
        }
    }
}

package io.raftkv.raft.firstformat;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.RaftOptions;
import io.raftkv.raft.core.CommandBatch;
import io.raftkv.raft.core.ConfigurationCodec;
import io.raftkv.raft.core.Entry;
import io.raftkv.raft.core.GroupWrite;
import io.raftkv.raft.core.GroupWrite.LogPosition;
import io.raftkv.raft.core.SnapshotMeta;
import io.raftkv.raft.log.AtomicFile;
import io.raftkv.raft.log.Disk;
import io.raftkv.raft.log.Disk.DiskFile;
import io.raftkv.raft.log.LogException;
import io.raftkv.raft.log.SharedLog;
import io.raftkv.raft.rollback.BootHistory;
import io.raftkv.raft.snapshot.SnapshotStore;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/**
 * Writes the content of an old folder in the present format, into sub-folders with the name {@link #FOLDER}. Changes no old file.
 *
 * <p>A replica cannot know which of its entries are committed. So each entry after the newest snapshot keeps its index and term, and each
 * replica its incarnation and vote. The cluster time of old entries is 0.
 *
 * <p>Threads: one at a time.
 */
final class ConvertedCopy {
    static final String FOLDER = "2e5ee30-converted";

    /** The old name of {@link BootHistory#FILE}. */
    static final String LIVES = "lives";

    private static final int BATCH_BYTES = 1 << 20;
    private static final int OLD_ENTRY_HEADER_BYTES = 12;

    /** Without space for later writes: the server continues in a new file. */
    private static final RaftOptions OPTIONS = new RaftOptions().with(options -> options.preallocateBytes = 0);

    private final Disk disk;
    private final OldProgram program;
    private final OldLog old;
    private final SharedLog log;
    private final SnapshotStore snapshots;

    private ConvertedCopy(Disk disk, OldProgram program, OldLog old, SharedLog log) {
        this.disk = disk;
        this.program = program;
        this.old = old;
        this.log = log;
        this.snapshots = new SnapshotStore(disk, OldFolder.SNAPSHOTS + "/" + FOLDER);
    }

    /** Writes the copy. All of it is durable when this method returns. */
    static void write(Disk disk, OldProgram program) throws IOException {
        writeSmallFiles(disk, program);
        OldLog old = OldLog.read(disk);
        String clusterId = program.clusterId();
        if (old.serverId() != 0 && old.serverId() != program.serverId()) {
            throw new IOException("the log belongs to another server");
        } else if (clusterId == null) {
            if (!old.allGroups(disk).isEmpty()) {
                throw new IOException("the folder has replicas, but its file 'cluster' is missing");
            }
            return;
        }
        SharedLog log = SharedLog.open(
                disk, OldFolder.LOG + "/" + FOLDER, OPTIONS, clusterId, program.serverId(), Runnable::run);
        try (log) {
            ConvertedCopy copy = new ConvertedCopy(disk, program, old, log);
            for (long group : old.allGroups(disk)) {
                copy.writeGroup(group);
            }
        }
        IOException failure = log.failure();
        if (failure != null) {
            throw failure;
        }
    }

    private static void writeSmallFiles(Disk disk, OldProgram program) throws IOException {
        disk.createDirectory(FOLDER);
        for (Map.Entry<String, Bytes> file : program.files().entrySet()) {
            new AtomicFile(disk, FOLDER + "/" + file.getKey()).write(file.getValue());
        }
        Optional<Bytes> lives = new AtomicFile(disk, LIVES).read();
        if (lives.isPresent()) {
            String boots =
                    lives.get().toUtf8().replaceFirst("^lives ", "boots ").replace("\nlife ", "\nboot ");
            new AtomicFile(disk, FOLDER + "/" + BootHistory.FILE).write(Bytes.utf8(boots));
        }
    }

    private void writeGroup(long id) throws IOException {
        Long dropped = old.tombstones().get(id);
        if (dropped != null) {
            log.createReplica(id, dropped);
            log.dropGroup(id, () -> {});
        }
        OldProgram.Group converter = program.group();
        SnapshotMeta snapshot = writeSnapshot(id, converter);
        OldLog.Group group = old.groups().get(id);
        if (group == null) {
            return;
        }
        if (group.genesis != null) {
            log.keepGenesis(id, group.genesis, () -> {});
        }
        if (group.incarnation != 0) {
            log.createReplica(id, group.incarnation);
        }
        LogPosition start =
                snapshot == null || snapshot.index() == 0 ? null : new LogPosition(snapshot.index(), snapshot.term());
        append(new GroupWrite(id, group.hardState, start, List.of()));
        writeEntries(id, old.tail(id, snapshot), converter);
    }

    private @Nullable SnapshotMeta writeSnapshot(long id, OldProgram.Group converter) throws IOException {
        try (OldSnapshot snapshot = OldSnapshot.newest(disk, id)) {
            if (snapshot == null) {
                return null;
            }
            snapshots.write(id, snapshot.meta(), out -> {
                if (snapshot.meta().index() > 0) { // Otherwise it has only the first configuration.
                    converter.state(snapshot, out);
                }
                snapshot.readToEnd();
            });
            return snapshot.meta();
        }
    }

    private void writeEntries(long id, SortedMap<Long, OldLog.Place> places, OldProgram.Group converter)
            throws IOException {
        List<Entry> batch = new ArrayList<>();
        long bytes = 0;
        for (Map.Entry<Long, OldLog.Place> place : places.entrySet()) {
            long index = place.getKey();
            Entry entry = Entry.of(index, place.getValue().term(), convert(index, read(place.getValue()), converter));
            batch.add(entry);
            bytes += entry.bytes();
            if (bytes >= BATCH_BYTES || index == places.lastKey()) {
                append(new GroupWrite(id, null, null, batch));
                batch.clear();
                bytes = 0;
            }
        }
    }

    private void append(GroupWrite write) {
        log.append(List.of(write), () -> {});
    }

    private Bytes read(OldLog.Place place) throws IOException {
        ByteBuffer body = ByteBuffer.allocate(place.length());
        try (DiskFile file = disk.open(place.path())) {
            file.read(body, place.offset());
        }
        if (OldFields.crc(body.flip()) != place.crc()) {
            throw LogException.damaged(place.path(), place.offset(), "an entry has a wrong checksum");
        }
        return Bytes.wrap(body.array());
    }

    /** Converts {@code u8 version | u8 type | u16 0 | u64 log time | payload}. */
    private static Bytes convert(long index, Bytes body, OldProgram.Group converter) {
        Entry.Type type = Entry.Type.values()[body.byteAt(1)];
        long timeMs = body.asByteBuffer().slice().getLong(Integer.BYTES);
        Bytes payload = body.slice(OLD_ENTRY_HEADER_BYTES, body.length());
        return switch (type) {
            case NO_OP -> Entry.encodeBody(type, timeMs, 0, payload);
            case CONFIGURATION ->
                Entry.encodeBody(
                        type, timeMs, 0, ConfigurationCodec.encode(OldFields.configuration(payload.asByteBuffer())));
            case COMMANDS -> {
                List<Bytes> commands = new ArrayList<>();
                CommandBatch.forEach(
                        payload, (position, command) -> commands.addAll(converter.command(index, timeMs, command)));
                yield CommandBatch.encodeBody(timeMs, 0, commands);
            }
        };
    }
}

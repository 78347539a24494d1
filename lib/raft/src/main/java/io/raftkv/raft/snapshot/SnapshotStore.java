package io.raftkv.raft.snapshot;

import io.raftkv.raft.core.SnapshotMeta;
import io.raftkv.raft.log.Disk;
import io.raftkv.raft.log.Disk.DiskFile;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Stores the snapshot files of all groups of a server (Raft §5.1).
 *
 * <pre>
 * &lt;group, 16 hex digits&gt;/&lt;index, 16 hex digits&gt;.snap      complete and durable
 *                         &lt;index&gt;.snap.damaged         damaged; kept for an inspection
 *                         &lt;index&gt;.tmp                  being written; useless after a restart
 *                         &lt;index&gt;-&lt;term&gt;-&lt;bytes&gt;-&lt;checksum&gt;.part  being received; continued after a restart
 * </pre>
 *
 * The folder of a group shows that this server had a replica of the group, see {@link #name}. A file gets its final
 * name after it was synced. Older snapshots stay until {@link #retainOnly} is called.
 *
 * <p>Threads: any that may wait for the disk. For one group, one thread at a time writes a snapshot, and one at a time
 * receives and deletes. Reading a deleted file fails with an {@link IOException}.
 */
public final class SnapshotStore {
    private static final String COMPLETE = ".snap";
    private static final String DAMAGED = ".damaged";
    private static final String WRITING = ".tmp";
    private static final String RECEIVING = ".part";

    private final Disk disk;
    private final String directory;
    private final int blockBytes;
    private final long reserveBytes;
    /** The newest snapshot by group, once it was read and checked. */
    private final Map<Long, StoredSnapshot> known = new ConcurrentHashMap<>();

    private final AtomicBoolean namesAreNew = new AtomicBoolean();
    /** Whether the folders that existed at the start are durable. */
    private final AtomicBoolean areFoldersSynced = new AtomicBoolean();

    /** Creates a store with the largest blocks. */
    public SnapshotStore(Disk disk, String directory) {
        this(disk, directory, SnapshotFormat.BLOCK_BYTES, 0);
    }

    /**
     * @param directory created when the first snapshot is written
     * @param blockBytes size of the blocks, each with a checksum; limited to the largest size. After a crash, a
     *     transfer continues at the end of a block
     * @param reserveBytes {@link #write} fails before less than a quarter of this space is left, because a full disk would end the log
     */
    public SnapshotStore(Disk disk, String directory, int blockBytes, long reserveBytes) {
        this.reserveBytes = reserveBytes;
        this.blockBytes = Math.min(blockBytes, SnapshotFormat.BLOCK_BYTES);
        this.disk = disk;
        this.directory = directory;
    }

    /** Writes the state of a state machine. */
    public interface StateWriter {
        void writeTo(OutputStream out) throws IOException;
    }

    /** Returns the groups that have a snapshot. */
    public SortedSet<Long> groups() throws IOException {
        SortedSet<Long> groups = named();
        for (Iterator<Long> each = groups.iterator(); each.hasNext(); ) {
            if (complete(each.next()).isEmpty()) {
                each.remove();
            }
        }
        return groups;
    }

    /** Returns the groups that have a folder, which may be empty. */
    public SortedSet<Long> named() throws IOException {
        SortedSet<Long> groups = new TreeSet<>();
        for (String name : disk.list(directory)) {
            if (name.matches("[0-9a-f]{16}")) {
                groups.add(Long.parseUnsignedLong(name, 16));
            }
        }
        return groups;
    }

    /** Creates the folder of a group. It is durable after the next {@link #syncNames}, which many groups share. */
    public void name(long groupId) throws IOException {
        disk.createDirectory(directory);
        disk.createDirectoryUnsynced(folder(groupId));
        namesAreNew.set(true);
    }

    /** Makes the folders that were created before durable. */
    public void syncNames() throws IOException {
        if (namesAreNew.compareAndSet(true, false)) {
            disk.forceDirectory(directory);
        }
    }

    /**
     * Returns the newest sound snapshot, or empty if the group has no snapshot. If the newest file is damaged, this is
     * an older one. So the caller must check that the log has all entries after it.
     *
     * @throws SnapshotException if all snapshots are damaged; the message names the newest
     */
    public Optional<StoredSnapshot> newest(long groupId) throws IOException {
        StoredSnapshot found = known.get(groupId);
        if (found != null) {
            return Optional.of(found);
        }
        SnapshotException damage = null;
        for (long index : complete(groupId)) {
            try {
                found = StoredSnapshot.verified(disk, path(groupId, index), groupId);
                return Optional.of(remember(groupId, found));
            } catch (SnapshotException e) {
                if (damage == null) {
                    damage = e;
                } else {
                    damage.addSuppressed(e);
                }
            }
        }
        if (damage != null) {
            throw damage;
        }
        return Optional.empty();
    }

    /** Returns the newest snapshot of an open group, or null if there is none. */
    @Nullable
    StoredSnapshot newestOfOpen(long groupId) {
        return known.get(groupId);
    }

    /** Returns the size of the newest snapshot of an open group, or 0. */
    public long newestBytes(long groupId) {
        StoredSnapshot newest = known.get(groupId);
        return newest == null ? 0 : newest.totalBytes();
    }

    /** Returns the size of the newest file of a group that is not open, or 0. Does not check the file. */
    public long uncheckedBytes(long groupId) throws IOException {
        List<Long> indexes = complete(groupId);
        if (indexes.isEmpty()) {
            return 0;
        }
        try (DiskFile file = disk.open(path(groupId, indexes.get(0)))) {
            return file.size();
        }
    }

    /** Returns the size of the newest snapshots of all open groups. */
    public long newestBytes() {
        return known.values().stream().mapToLong(StoredSnapshot::totalBytes).sum();
    }

    /**
     * Renames the damaged snapshots that {@code damage} names, durably, so that they are not read again. They are not
     * deleted, because they may be the last copy of some state.
     */
    public void setAside(long groupId, SnapshotException damage) throws IOException {
        disk.rename(damage.file(), damage.file() + DAMAGED);
        for (Throwable older : damage.getSuppressed()) {
            if (older instanceof SnapshotException also) {
                disk.rename(also.file(), also.file() + DAMAGED);
            }
        }
        disk.forceDirectory(folder(groupId));
    }

    /**
     * Makes the names of the group's snapshots durable. If the process ended before it synced a name, the next process
     * finds the file in the cache of the system, and must not rely on it before this call.
     */
    public void syncFound(long groupId) throws IOException {
        // Groups may be opened side by side, so the flag is set only after the sync.
        if (!areFoldersSynced.get()) {
            disk.forceDirectory(directory);
            areFoldersSynced.set(true);
        }
        disk.forceDirectory(folder(groupId));
    }

    /**
     * Checks the newest snapshot again, because it may have been damaged since. Sets a damaged one aside.
     *
     * @return whether the snapshot is sound
     */
    public boolean recheck(long groupId) throws IOException {
        StoredSnapshot newest = known.get(groupId);
        if (newest == null) {
            return newest(groupId).isPresent();
        }
        try {
            StoredSnapshot.verified(disk, path(groupId, newest.meta().index()), groupId);
            return true;
        } catch (SnapshotException damage) {
            known.remove(groupId, newest);
            setAside(groupId, damage);
            return false;
        }
    }

    /** Writes a snapshot, which is durable on return. After a failure, the file is deleted. */
    public StoredSnapshot write(long groupId, SnapshotMeta meta, StateWriter writer) throws IOException {
        return write(groupId, meta, true, reserveBytes / 4, writer);
    }

    /** Like {@link #write}, for a copy of a durable state. It frees no space, so it must not use the reserve. */
    StoredSnapshot writeCopy(long groupId, SnapshotMeta meta, StateWriter writer) throws IOException {
        return write(groupId, meta, true, reserveBytes, writer);
    }

    /** Like {@link #write}, for a state that is already durable in the state machine. The file only describes it. */
    public StoredSnapshot writeWithoutState(long groupId, SnapshotMeta meta) throws IOException {
        return write(groupId, meta, false, 0, out -> {});
    }

    private StoredSnapshot write(
            long groupId, SnapshotMeta meta, boolean hasState, long keptFreeBytes, StateWriter writer)
            throws IOException {
        disk.createDirectory(folder(groupId));
        deleteAll(groupId, WRITING, index -> true);
        String temporary = path(groupId, digits(meta.index()) + WRITING);
        long bytes;
        int checksum;
        try (DiskFile file = disk.create(temporary)) {
            BlockWriter out = new BlockWriter(
                    file,
                    groupId,
                    meta,
                    hasState,
                    blockBytes,
                    (position, length) -> checkSpace(position, length, keptFreeBytes));
            writer.writeTo(out);
            bytes = out.finish();
            checksum = out.checksum();
        } catch (Throwable e) {
            try {
                disk.delete(temporary);
            } catch (IOException left) {
                e.addSuppressed(left);
            }
            throw e;
        }
        return publish(temporary, groupId, meta, bytes, checksum, hasState);
    }

    /** Measures the disk at each sixteenth of the space that is kept free. So a small snapshot can always replace a large one. */
    private void checkSpace(long position, int bytes, long keptFreeBytes) throws IOException {
        long step = keptFreeBytes / 16;
        if (step > 0 && (position + bytes) / step > position / step && disk.usableBytes() - bytes < keptFreeBytes) {
            throw new IOException("the disk has no room for more than " + position + " bytes of the snapshot");
        }
    }

    /** Deletes unfinished files that cannot be continued after a restart. Called before the group is opened. */
    public void deleteLeftovers(long groupId) throws IOException {
        deleteAll(groupId, WRITING, index -> true);
        List<Long> complete = complete(groupId);
        if (!complete.isEmpty()) {
            deleteAll(groupId, RECEIVING, index -> index <= complete.get(0));
        }
    }

    /**
     * A snapshot file that was read in full.
     *
     * @param problem null if it is sound; then {@code meta} is not null
     */
    public record Checked(
            String path,
            @Nullable SnapshotMeta meta,
            long bytes,
            @Nullable String problem) {}

    /** Checks all complete snapshots of the group, newest first. Changes nothing. */
    public List<Checked> check(long groupId) throws IOException {
        List<Checked> all = new ArrayList<>();
        for (long index : complete(groupId)) {
            String path = path(groupId, index);
            try {
                StoredSnapshot sound = StoredSnapshot.verified(disk, path, groupId);
                all.add(new Checked(path, sound.meta(), sound.totalBytes(), null));
            } catch (SnapshotException e) {
                all.add(new Checked(path, null, 0, e.getMessage()));
            }
        }
        return all;
    }

    /** Gives a synced file its final name. */
    private StoredSnapshot publish(
            String from, long groupId, SnapshotMeta meta, long bytes, int checksum, boolean hasState)
            throws IOException {
        String to = path(groupId, meta.index());
        disk.rename(from, to);
        disk.forceDirectory(folder(groupId));
        StoredSnapshot stored = new StoredSnapshot(disk, to, groupId, meta, bytes, checksum, hasState);
        remember(groupId, stored);
        return stored;
    }

    private StoredSnapshot remember(long groupId, StoredSnapshot stored) {
        return known.merge(
                groupId, stored, (a, b) -> b.meta().index() >= a.meta().index() ? b : a);
    }

    /** Deletes the snapshots before {@code index}, complete or partial. */
    public void retainOnly(long groupId, long index) throws IOException {
        if (!disk.exists(path(groupId, index))) {
            throw new IllegalArgumentException("there is no snapshot " + path(groupId, index) + " to retain");
        }
        boolean changed = deleteAll(groupId, COMPLETE, other -> other < index);
        changed |= deleteAll(groupId, RECEIVING, other -> other <= index);
        if (changed) {
            disk.forceDirectory(folder(groupId));
        }
    }

    /** Deletes all snapshots of the group, durably. */
    public void dropGroup(long groupId) throws IOException {
        known.remove(groupId);
        boolean changed = false;
        for (String suffix : List.of(COMPLETE, RECEIVING, WRITING)) {
            changed |= deleteAll(groupId, suffix, index -> true);
        }
        if (changed) {
            disk.forceDirectory(folder(groupId));
        }
    }

    /**
     * Starts to receive a snapshot, or continues a transfer of the same file. Deletes partial files of other snapshots.
     *
     * @param totalBytes the length of the file as the sender has it
     * @param checksum of that file
     */
    public PartialSnapshot receive(long groupId, SnapshotMeta meta, long totalBytes, int checksum) throws IOException {
        disk.createDirectory(folder(groupId));
        String name = digits(meta.index()) + "-" + Long.toHexString(meta.term()) + "-" + Long.toHexString(totalBytes)
                + "-" + Integer.toHexString(checksum) + RECEIVING;
        for (String other : disk.list(folder(groupId))) {
            if (other.endsWith(RECEIVING) && !other.equals(name)) {
                disk.delete(path(groupId, other));
            }
        }
        String path = path(groupId, name);
        DiskFile file = disk.exists(path) ? disk.open(path) : disk.create(path);
        try {
            disk.forceDirectory(folder(groupId));
            return new PartialSnapshot(
                    disk, path, file, groupId, meta, totalBytes, checksum, SnapshotFormat.unforcedBytes(blockBytes));
        } catch (Throwable e) {
            file.close();
            throw e;
        }
    }

    /** Makes a received and verified snapshot the newest one of its group, durably. */
    public StoredSnapshot publish(PartialSnapshot received) throws IOException {
        received.close();
        return publish(
                received.path(), received.groupId(), received.meta(), received.totalBytes(), received.checksum(), true);
    }

    private boolean deleteAll(long groupId, String suffix, LongPredicate goes) throws IOException {
        boolean changed = false;
        for (String name : disk.list(folder(groupId))) {
            if (name.endsWith(suffix) && isIndexed(name) && goes.test(indexOf(name))) {
                disk.delete(path(groupId, name));
                changed = true;
            }
        }
        return changed;
    }

    /** Returns the indexes of the complete snapshots in descending order. */
    private List<Long> complete(long groupId) throws IOException {
        List<Long> indexes = new ArrayList<>();
        for (String name : disk.list(folder(groupId))) {
            if (name.endsWith(COMPLETE) && isIndexed(name)) {
                indexes.add(indexOf(name));
            }
        }
        indexes.sort(Comparator.reverseOrder());
        return indexes;
    }

    private static boolean isIndexed(String name) {
        return name.matches("[0-7][0-9a-f]{15}[-.].*");
    }

    private static long indexOf(String name) {
        return Long.parseLong(name.substring(0, 16), 16);
    }

    private static String digits(long number) {
        return String.format("%016x", number);
    }

    private String folder(long groupId) {
        return directory.isEmpty() ? digits(groupId) : directory + "/" + digits(groupId);
    }

    private String path(long groupId, String name) {
        return folder(groupId) + "/" + name;
    }

    private String path(long groupId, long index) {
        return path(groupId, digits(index) + COMPLETE);
    }
}

package io.raftkv.raft.log;

import io.raftkv.raft.Configuration;
import io.raftkv.raft.DurationHistogram;
import io.raftkv.raft.RaftMetrics;
import io.raftkv.raft.RaftOptions;
import io.raftkv.raft.core.DiskState;
import io.raftkv.raft.core.Entry;
import io.raftkv.raft.core.GroupWrite;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The log of all groups of a server (Raft §3.8). It has one sequence of files, and one sync makes the writes of all
 * groups durable.
 *
 * <pre>append(..) from any thread -> queue -> a cycle on the log executor: write all, sync once, call back in order
 * </pre>
 *
 * <p>While one cycle waits for the disk, the writes for the next cycle are queued. While no cycle runs, an event loop can
 * write and sync by itself, see {@link #appendHere}.
 *
 * <p>The first I/O error ends the log: nothing is written any more, and no callback runs. A repeated sync could succeed
 * although the data of the failed one is lost.
 *
 * <p>Threads: {@link #append}, {@link #dropGroup} and the getters: any. {@link #read}: any thread that may wait for the
 * disk. Callbacks run on the thread that wrote: the log executor, or the caller of {@link #appendHere}. None of them may be
 * interrupted. This class has no
 * thread of its own.
 */
public final class SharedLog implements Closeable {
    private static final String LOCK = "LOCK";

    /** Estimated memory of a queued operation besides its entries. */
    private static final long OPERATION_BYTES = 64;

    /** Up to this time, a sync takes no longer than two switches between threads. */
    private static final long QUICK_NANOS = TimeUnit.MICROSECONDS.toNanos(300);
    /** After a slow sync, event loops write again when so many syncs of the log thread in a row were quick. */
    private static final int QUICK_SYNCS = 8;

    private final Executor executor;
    private final Closeable lock;
    private final LogWriter writer;
    private final FreeSpace space;
    private final NavigableMap<Long, GroupIndex> groups;
    private final NavigableMap<Long, Long> tombstones;
    private final SortedMap<Long, RecoveredGroup> recovered;

    private final ConcurrentLinkedQueue<QueuedOperation> queue = new ConcurrentLinkedQueue<>();
    private final Set<Long> closedGroups = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean scheduled = new AtomicBoolean();
    private final AtomicLong queuedBytes = new AtomicLong();
    private final DurationHistogram syncTimes = new DurationHistogram();
    private final List<QueuedOperation> batch = new ArrayList<>();
    private volatile boolean closed;
    private volatile boolean freeSpaceRequested;
    private volatile boolean tidyUpRequested;
    private volatile LongSupplier clock = System::nanoTime;
    /** Number of quick syncs since the last slow one, at most QUICK_SYNCS. */
    private volatile int quickSyncs = QUICK_SYNCS;

    private volatile @Nullable IOException failure;
    private volatile LogStats stats;
    private volatile RaftMetrics metrics = RaftMetrics.NONE;
    private volatile Consumer<IOException> onFailure = cause -> {};

    /** Writes one operation. */
    private interface Operation {
        void writeTo(LogWriter writer) throws IOException;
    }

    private record QueuedOperation(Operation operation, long bytes, Runnable durable) {}

    private SharedLog(Executor executor, Closeable lock, Recovery recovery, LogWriter writer, FreeSpace space) {
        this.executor = executor;
        this.lock = lock;
        this.writer = writer;
        this.space = space;
        this.groups = recovery.state().groups();
        this.tombstones = recovery.state().tombstones();
        this.recovered = recovery.state().recovered();
        this.stats = writer.stats();
    }

    /**
     * Opens the log in {@code directory} and recovers its content. Creates the directory if it does not exist.
     *
     * @param logExecutor runs one cycle at a time
     * @throws LogException if the log is damaged, in use, or belongs to another server or cluster; the message names
     *     the file, the offset and the remedy
     */
    public static SharedLog open(
            Disk disk, String directory, RaftOptions options, String clusterId, long serverId, Executor logExecutor)
            throws IOException {
        disk.createDirectory(directory);
        return open(disk, directory, options, SegmentHeader.hashOf(clusterId), serverId, logExecutor);
    }

    /**
     * Opens the log of a stopped server, for a tool that does not know the cluster id.
     *
     * @param cluster the value of {@link LogInspection#cluster}
     * @throws LogException see {@link #open(Disk, String, RaftOptions, String, long, Executor)}
     */
    public static SharedLog reopen(
            Disk disk, String directory, RaftOptions options, long cluster, long serverId, Executor logExecutor)
            throws IOException {
        return open(disk, directory, options, cluster, serverId, logExecutor);
    }

    private static SharedLog open(
            Disk disk, String directory, RaftOptions options, long clusterHash, long serverId, Executor logExecutor)
            throws IOException {
        Closeable lock = lock(disk, directory);
        Recovery recovery = new Recovery(disk, directory, clusterHash, serverId);
        try {
            recovery.run();
            recovery.makeDurable();
            LogWriter writer = new LogWriter(disk, directory, options, recovery);
            FreeSpace space = new FreeSpace(disk, options.reserveBytes, writer::fileBytes);
            space.written(0);
            return new SharedLog(logExecutor, lock, recovery, writer, space);
        } catch (Throwable e) {
            recovery.abandon();
            lock.close();
            throw e;
        }
    }

    static Closeable lock(Disk disk, String directory) throws IOException {
        return disk.lock(directory.isEmpty() ? LOCK : directory + "/" + LOCK);
    }

    /** Sets the monotonic clock that measures syncs, in nanoseconds. */
    public void setClock(LongSupplier newClock) {
        clock = newClock;
    }

    /** Sets where the log reports its syncs. */
    public void setMetrics(RaftMetrics newMetrics) {
        metrics = newMetrics;
    }

    /**
     * Sets the receiver of the first I/O error, which is called on the thread that wrote. Nothing is written afterwards, and the
     * server must stop: after a failed fsync it is unknown what was written, and a second fsync may succeed wrongly.
     */
    public void setOnFailure(Consumer<IOException> newOnFailure) {
        onFailure = newOnFailure;
    }

    /** Returns the recovered groups. The caller owns the map and may remove groups, to release their memory. */
    public SortedMap<Long, RecoveredGroup> recovered() {
        return recovered;
    }

    /**
     * Makes the writes durable, all or none of them, after those of all earlier calls. Then runs {@code durable} on the
     * log executor. Never blocks. After a failure {@code durable} does not run.
     *
     * @throws IllegalStateException if the log is closed
     */
    public void append(List<GroupWrite> writes, Runnable durable) {
        submit(new QueuedOperation(writer -> writer.write(writes), bytes(writes), durable));
    }

    /**
     * Like {@link #append}, but writes, syncs and runs {@code durable} on the calling thread, which saves two switches
     * between threads. Does nothing if the caller could wait for long: if the log is busy, if one of the last syncs was
     * slow, or if a cycle must run first.
     *
     * <p>Call {@link #tidyUp} when no further write follows. Until then, damage to the last write looks like an
     * unfinished write.
     *
     * @return whether the log has accepted the writes. Otherwise call {@link #append}
     */
    public boolean appendHere(List<GroupWrite> writes, Runnable durable) {
        if (quickSyncs < QUICK_SYNCS
                || !queue.isEmpty()
                || closed
                || failure != null
                || !scheduled.compareAndSet(false, true)) {
            return false;
        }
        try {
            synchronized (writer) {
                if (closed || !writer.fitsBetweenCycles(writes)) {
                    return false;
                }
                writer.write(writes);
                sync();
            }
            durable.run();
        } catch (IOException e) {
            fail(space.explained(e));
        } catch (Throwable e) {
            failed(e);
            throw e;
        } finally {
            ended();
        }
        return true;
    }

    /** Runs a cycle after calls of {@link #appendHere}: it marks that they are durable, and deletes old files. */
    public void tidyUp() {
        if (!closed && failure == null) {
            tidyUpRequested = true;
            schedule();
        }
    }

    private static long bytes(List<GroupWrite> writes) {
        long bytes = OPERATION_BYTES;
        for (GroupWrite write : writes) {
            bytes += OPERATION_BYTES;
            for (Entry entry : write.entries()) {
                bytes += entry.bytes();
            }
        }
        return bytes;
    }

    /**
     * Records that everything appended for the group from now on belongs to this replica. Durable together with the
     * next append.
     */
    public void createReplica(long groupId, long incarnation) {
        submit(new QueuedOperation(writer -> writer.replica(groupId, incarnation), OPERATION_BYTES, () -> {}));
    }

    /** A write to another file that must be durable before a record is. */
    @FunctionalInterface
    public interface Preparation {
        /** May wait for the disk. An error ends the log, like an error of the log itself. */
        void run() throws IOException;
    }

    /**
     * Stores the initial configuration of the group, until a snapshot replaces the start of its log. Durable together
     * with the next append, so that many new groups share one sync.
     *
     * @param before runs on the log executor before the configuration is written
     */
    public void keepGenesis(long groupId, Configuration genesis, Preparation before) {
        Operation operation = writer -> {
            before.run();
            writer.genesis(groupId, genesis);
        };
        submit(new QueuedOperation(operation, OPERATION_BYTES, () -> {}));
    }

    /**
     * Gives the replica a later incarnation and applies {@code write}, durably, all or nothing. The present incarnation
     * is never used again, see {@link #dropped}.
     *
     * <p>Use this only if the group no longer contains the present replica, because its votes and acknowledgements are
     * forgotten.
     */
    public void continueAs(long incarnation, GroupWrite write, Runnable durable) {
        submit(new QueuedOperation(writer -> writer.continueAs(incarnation, write), OPERATION_BYTES, durable));
    }

    /**
     * Replaces the entry with the same index and term, durably, all or nothing. Use this only on the log of a stopped
     * server, and on all replicas: Raft does not notice if their entries differ.
     */
    public void replace(long groupId, Entry entry) {
        submit(new QueuedOperation(
                writer -> writer.replace(groupId, entry), OPERATION_BYTES + entry.bytes(), () -> {}));
    }

    /** Resets the log of the group to index 0, without an initial configuration. Keeps term and vote. */
    public void restartGroup(long groupId) {
        submit(new QueuedOperation(writer -> writer.restart(groupId), OPERATION_BYTES, () -> {}));
    }

    /**
     * Deletes the group durably, except for the incarnation of its replica, see {@link #dropped}. The group may be
     * created again by later calls.
     */
    public void dropGroup(long groupId, Runnable durable) {
        submit(new QueuedOperation(writer -> writer.drop(groupId), OPERATION_BYTES, durable));
    }

    /**
     * Finds the groups that prevent the deletion of the oldest file: those with the most entries in it, and as few
     * groups as possible. After they have taken a snapshot, the rest of the file is small enough to be copied. Empty if
     * there are few files, or if the rest is small already.
     *
     * @param found called once, on the log executor; not called after a failure
     */
    public void findGroupsToSnapshot(Consumer<List<Long>> found) {
        List<Long> groupIds = new ArrayList<>();
        submit(new QueuedOperation(
                writer -> groupIds.addAll(writer.groupsToSnapshot()),
                OPERATION_BYTES,
                () -> found.accept(List.copyOf(groupIds))));
    }

    /** Begins a new file, so that the present one can be deleted. Does nothing if the present file is small. */
    public void endFile() {
        submit(new QueuedOperation(LogWriter::endFile, OPERATION_BYTES, () -> {}));
    }

    /**
     * Deletes all files but the newest one, if they have few entries left. These entries are copied.
     *
     * @param copied runs on the log executor; not after a failure
     */
    public void deleteOldFiles(Runnable copied) {
        submit(new QueuedOperation(writer -> writer.emptyOldFiles(space.roomForCopies()), OPERATION_BYTES, copied));
    }

    /**
     * Marks the group as closed until {@link #reopenGroup} or the next start. Its entries are kept, and are copied to the newest
     * file if there are too many files.
     */
    public void closeGroup(long groupId) {
        closedGroups.add(groupId);
        submit(new QueuedOperation(writer -> writer.closed(groupId), OPERATION_BYTES, () -> {}));
    }

    /** Undoes {@link #closeGroup}, so that the group takes snapshots for the log again. Does nothing for any other group. */
    public void reopenGroup(long groupId) {
        if (closedGroups.remove(groupId)) {
            submit(new QueuedOperation(writer -> writer.reopened(groupId), OPERATION_BYTES, () -> {}));
        }
    }

    /**
     * Returns the state of a group as the next start would recover it. Reads all its entries. The writes of the group must be durable,
     * and no further one may follow meanwhile.
     *
     * @throws LogException if durable data is damaged
     */
    public RecoveredGroup recover(long groupId) throws IOException {
        GroupIndex group = groups.get(groupId);
        return group == null
                ? RecoveredGroup.none(groupId)
                : EntryNotes.read(group).describe(group);
    }

    /** Returns the highest incarnation of the group that was dropped from this server, 0 if there is none. */
    public long dropped(long groupId) {
        return tombstones.getOrDefault(groupId, 0L);
    }

    private void submit(QueuedOperation queued) {
        if (closed) {
            throw new IllegalStateException("the log is closed");
        }
        if (failure == null) {
            queuedBytes.addAndGet(queued.bytes());
            queue.add(queued);
            schedule();
        }
    }

    private void schedule() {
        if (scheduled.compareAndSet(false, true)) {
            executor.execute(this::cycle);
        }
    }

    /** The monitor is contended only while {@link #close} writes the queue on its own thread. */
    private void cycle() {
        synchronized (writer) {
            if (!closed) {
                writeQueued();
            }
        }
        ended();
    }

    private void ended() {
        scheduled.set(false);
        if ((!queue.isEmpty() || tidyUpRequested) && !closed) {
            schedule();
        }
    }

    private void writeQueued() {
        for (QueuedOperation queued = queue.poll(); queued != null; queued = queue.poll()) {
            batch.add(queued);
        }
        try {
            boolean measures = freeSpaceRequested;
            boolean onlyLook = measures && !tidyUpRequested && batch.isEmpty();
            freeSpaceRequested = false;
            tidyUpRequested = false;
            if (failure == null && onlyLook) {
                space.measure();
            } else if (failure == null) {
                makeDurable();
                callBack();
                if (writer.collect()) {
                    stats = writer.stats();
                    measures = true;
                }
                if (measures) {
                    space.measure();
                }
                if (queue.isEmpty()) {
                    writer.mark();
                }
            }
        } catch (IOException e) {
            fail(space.explained(e));
        } catch (Throwable e) {
            failed(e);
            throw e;
        } finally {
            batch.clear();
        }
    }

    private void makeDurable() throws IOException {
        for (QueuedOperation queued : batch) {
            queued.operation().writeTo(writer);
        }
        writer.moveOldEntries();
        sync();
        space.written(stats.bytesWritten());
    }

    private void sync() throws IOException {
        long bytesBefore = stats.bytesWritten();
        if (!writer.isDirty()) {
            stats = writer.stats();
            return;
        }
        long begin = clock.getAsLong();
        writer.force();
        long nanos = clock.getAsLong() - begin;
        quickSyncs = nanos > QUICK_NANOS ? 0 : Math.min(QUICK_SYNCS, quickSyncs + 1);
        stats = writer.stats();
        syncTimes.add(nanos);
        metrics.logSynced(stats.bytesWritten() - bytesBefore, nanos);
    }

    private void callBack() {
        for (QueuedOperation queued : batch) {
            queuedBytes.addAndGet(-queued.bytes());
            queued.durable().run();
        }
    }

    /** An invariant is violated, by the caller or by the log. To continue could block the node or lose data. */
    private void failed(Throwable error) {
        fail(new IOException("the log has stopped after an internal error: " + error, error));
    }

    private void fail(IOException e) {
        if (failure == null) {
            failure = e;
            onFailure.accept(e);
        }
    }

    /**
     * Reads the entries {@code [from, to]} from disk, up to {@code maxBytes}, but at least one. Entries at the end may
     * be missing if they are not durable yet.
     *
     * @throws CompactedException if {@code from} is no longer in the log
     * @throws LogException if durable data is damaged
     */
    public List<Entry> read(long groupId, long from, long to, long maxBytes) throws IOException {
        return read(groupId, from, to, maxBytes, length -> true);
    }

    /**
     * The same, as far as there is memory.
     *
     * @param reserve receives the size of each entry before its allocation. If it returns false, the result ends before that entry
     */
    public List<Entry> read(long groupId, long from, long to, long maxBytes, IntPredicate reserve) throws IOException {
        GroupIndex group = groups.get(groupId);
        return group == null ? List.of() : LogReader.read(group, from, to, maxBytes, reserve);
    }

    /**
     * Like {@link #read}, for a caller that will ask for the following entries too. Each call reads a whole record. So if the first record is
     * large, this returns up to half of it, also beyond {@code usualBytes}.
     */
    public List<Entry> readAhead(long groupId, long from, long to, long usualBytes, IntPredicate reserve)
            throws IOException {
        GroupIndex group = groups.get(groupId);
        List<Extent> first = group == null ? List.of() : group.locate(from, from, usualBytes);
        return read(
                groupId,
                from,
                to,
                Math.max(usualBytes, first.isEmpty() ? 0 : first.get(0).bytes() / 2),
                reserve);
    }

    /** Returns whether the free disk space is below {@link RaftOptions#reserveBytes}, as of the last measurement. */
    public boolean isDiskNearlyFull() {
        return space.isLow();
    }

    /** Returns how much of the reserve is in use, as of the last measurement. */
    public DiskState diskState() {
        return !space.isLow() ? DiskState.FREE : space.roomWithReserve() >= 0 ? DiskState.LOW : DiskState.FULL;
    }

    /** Returns whether half of the reserve stays free if {@code bytes} are written after all queued operations. */
    public boolean fits(long bytes) {
        return bytes <= space.roomWithReserve() - queuedBytes.get();
    }

    /** Returns the size of the files of the log, as of the last measurement. */
    public long fileBytes() {
        return space.logBytes();
    }

    /** Returns whether {@link #fileBytes} are more than half of {@link #freeBytes}, as of the last measurement. */
    public boolean isSpaceShort() {
        return space.isShort();
    }

    /** Returns how many bytes can be written until {@link #isDiskNearlyFull}, as of the last measurement. */
    public long freeBytes() {
        return space.room();
    }

    /** Measures the free disk space again, on the log executor. Without writes, no measurement happens by itself. */
    public void refreshFreeSpace() {
        if (!closed && failure == null) {
            freeSpaceRequested = true;
            schedule();
        }
    }

    /** Returns the bytes of all operations whose callback has not run. Use it for back-pressure. */
    public long queuedBytes() {
        return queuedBytes.get();
    }

    /** Returns the durations of all syncs. */
    public DurationHistogram syncTimes() {
        return syncTimes;
    }

    /** Returns the counters since the log was opened. */
    public LogStats stats() {
        return stats;
    }

    /** Returns the error that ended the log, or null. */
    public @Nullable IOException failure() {
        return failure;
    }

    /**
     * Writes all queued operations, runs their callbacks on the calling thread, and closes the files. Concurrent calls
     * of other methods may be dropped.
     */
    @Override
    public void close() throws IOException {
        synchronized (writer) {
            if (closed) {
                return;
            }
            try {
                writeQueued();
                if (failure == null) {
                    writer.mark();
                    writer.force();
                }
            } finally {
                closed = true;
                writer.close();
                lock.close();
            }
        }
    }
}

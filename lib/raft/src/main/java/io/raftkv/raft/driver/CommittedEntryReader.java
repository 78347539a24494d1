package io.raftkv.raft.driver;

import io.raftkv.raft.StateDoesNotFit;
import io.raftkv.raft.core.Entry;
import io.raftkv.raft.core.RaftCore;
import io.raftkv.raft.log.SharedLog;
import io.raftkv.raft.replica.Replica;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Returns the committed entries of one replica in order. Entries that were appended since the start are in memory until
 * they are applied. Older entries are read from disk in batches. A log can be much larger than memory, so
 * {@link ReplayPermits} limit how many replicas hold a batch at a time.
 *
 * <p>Threads: the group's event loop.
 */
final class CommittedEntryReader {
    /** A batch is at most this large, or one entry, or half of a record. */
    private static final int BATCH_BYTES = 1 << 20;
    /** After so many reads without memory, the replica is closed. Its own later entries may hold that memory. */
    private static final int MAX_RETRIES = 100;

    private final Replica replica;
    private final RaftCore core;
    private final SharedLog log;
    private final Executor reader;
    private final ReplayPermits permits;
    private final ArrayDeque<Entry> batch = new ArrayDeque<>();
    private final TransitMemory transit;
    /** The memory of the batch. Null without a permit. */
    private TransitMemory.@Nullable Reservation memory;

    private int retries;
    private boolean isReading;
    /** First index of the batch that is being read. 0 if a snapshot replaces the state meanwhile. */
    private long wanted;

    CommittedEntryReader(Replica replica, NodeResources node) {
        this.replica = replica;
        this.core = replica.core();
        this.log = node.log();
        this.reader = node.options().readExecutor();
        this.permits = node.replayPermits();
        this.transit = node.transit();
    }

    /** Returns whether {@link #take} would return null. */
    boolean isReading() {
        return isReading;
    }

    /**
     * Returns the committed entry at {@code index}. Null if the entry must be read from disk, which then wakes the
     * replica.
     */
    @Nullable
    Entry take(long index) {
        if (isReading) {
            return null;
        }
        if (core.isInMemory(index)) {
            dropBatch();
            return core.entry(index);
        }
        Entry next = batch.poll();
        if (next == null || next.index() != index) {
            dropBatch();
            isReading = true;
            wanted = index;
            permits.acquire(() -> replica.loop().execute(() -> read(index)));
            return null;
        }
        if (batch.isEmpty()) {
            dropBatch();
        }
        return next;
    }

    private void read(long index) {
        TransitMemory.Reservation reservation = transit.newReservation();
        memory = reservation;
        if (replica.isClosed() || index != wanted) {
            endReading();
            return;
        }
        long last = core.commitIndex();
        replica.inBackground(
                reader,
                () -> log.readAhead(replica.groupId(), index, last, BATCH_BYTES, reservation::tryAdd),
                entries -> arrived(index, entries, reservation.wasRefused()),
                failure -> {
                    if (index == wanted) {
                        // The next start sets the damaged file aside and recovers.
                        replica.failNode(failure);
                    } else {
                        endReading();
                    }
                });
    }

    private void arrived(long index, List<Entry> entries, boolean lacksMemory) {
        if (index != wanted) {
            endReading();
            return;
        }
        if (entries.isEmpty() && lacksMemory) {
            retryLater(index);
            return;
        } else if (entries.isEmpty()) {
            replica.failNode(new IllegalStateException("group " + replica.groupId()
                    + ": the log lacks the committed entry " + index + "; stop this server and keep its data folder"));
            return;
        }
        isReading = false;
        retries = 0;
        batch.addAll(entries);
        replica.wake();
    }

    private void retryLater(long index) {
        dropBatch();
        if (retries++ < MAX_RETRIES) {
            replica.loop().schedule(TransitMemory.RETRY_NANOS, this::endReading);
        } else {
            replica.fail(new StateDoesNotFit("the heap has no room for entry " + index + " of the log; raise -Xmx"));
        }
    }

    /** Drops the batch, which is no longer needed, and returns the permit. */
    private void endReading() {
        isReading = false;
        dropBatch();
        replica.wake();
    }

    private void dropBatch() {
        batch.clear();
        if (memory != null) {
            memory.close();
            memory = null;
            permits.release();
        }
    }

    /** The replica was closed, or a snapshot replaces its state. */
    void close() {
        wanted = 0;
        retries = 0;
        dropBatch();
    }
}

package io.raftkv.kvserver.shard.upkeep;

import io.raftkv.kvserver.resources.ServerMemory;
import io.raftkv.raft.Completion;
import io.raftkv.raft.RaftException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a restart within the heap. A shard in memory repeats its log then, and so passes its largest size since its last snapshot. After
 * deletions or a split, other shards may have taken that room. So a shard that has shrunk takes a snapshot before they do.
 * The same holds for the memory of a long write, also in a shard on disk.
 *
 * <p>Threads: the loop of the shard.
 */
public final class RestartPeak {
    /** A snapshot is worth its work if the shard has shrunk by this part of its size, and by {@link #HEAP_PART} of the heap. */
    private static final int SHARD_PART = 8;

    private static final int HEAP_PART = 256;
    /** Even a full server has this part of its heap for a write. */
    private static final int SMALL_WRITE_PART = 32;
    /** A snapshot follows a write above this part even in an empty server. */
    private static final int LARGE_WRITE_PART = 10;
    /** The pause after a snapshot has failed. */
    private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final ServerMemory memory;
    private final Consumer<Completion> takeSnapshot;
    /** The largest size since the last request for a snapshot. */
    private long peakBytes;
    /** The largest size before that request, until the snapshot is durable. */
    private long earlierPeakBytes;
    /** The most memory of a write since that request. */
    private long writeBytes;
    /** The same before the request, until the snapshot is durable. */
    private long earlierWriteBytes;

    private long countedBytes;
    private boolean isTaking;
    /** When a snapshot was last seen in progress. */
    private long takingNanos;

    public RestartPeak(ServerMemory memory, Consumer<Completion> takeSnapshot) {
        this.memory = memory;
        this.takeSnapshot = takeSnapshot;
    }

    /** Notes the most memory that a write has had, also if it was undone. */
    public void wrote(long bytes) {
        writeBytes = Math.max(writeBytes, bytes);
    }

    /** Notes the heap that the data have now. Must also be called while only other shards change. */
    public void check(long bytes, long nowNanos) {
        peakBytes = Math.max(peakBytes, bytes);
        long shrunk = Math.max(peakBytes, earlierPeakBytes) - bytes;
        long ofServer = count(shrunk);
        takingNanos = isTaking ? nowNanos : takingNanos;
        boolean waits = isTaking || earlierPeakBytes + earlierWriteBytes > 0 && nowNanos - takingNanos < PAUSE_NANOS;
        // The other half of the room is for the writes during the snapshot.
        boolean hasShrunk = shrunk > Math.max(bytes / SHARD_PART, memory.heapBytes() / HEAP_PART)
                && ofServer > (memory.dataLimit() - memory.dataBytes()) / 2;
        long write = Math.max(writeBytes, earlierWriteBytes);
        if (!waits && (hasShrunk || !isRepeatable(write))) {
            earlierWriteBytes = write;
            writeBytes = 0;
            earlierPeakBytes = bytes + shrunk;
            peakBytes = bytes;
            takingNanos = nowNanos;
            request();
        }
    }

    private boolean isRepeatable(long bytes) {
        long room =
                Math.min(memory.heapBytes() / LARGE_WRITE_PART, memory.ledger().lastingFreeBytes() / 2);
        return bytes <= Math.max(memory.heapBytes() / SMALL_WRITE_PART, room);
    }

    private void request() {
        isTaking = true;
        takeSnapshot.accept(new Completion() {
            @Override
            public void succeeded(@Nullable Object index) {
                isTaking = false;
                earlierPeakBytes = 0;
                earlierWriteBytes = 0;
            }

            /** The group reports the cause, and a later check tries again. */
            @Override
            public void failed(RaftException failure) {
                isTaking = false;
            }
        });
    }

    private long count(long shrunkBytes) {
        long ofServer = memory.addShrunk(shrunkBytes - countedBytes);
        countedBytes = shrunkBytes;
        return ofServer;
    }

    /** The replica has stopped, or a snapshot of the leader replaces its state. */
    public void clear() {
        peakBytes = 0;
        earlierPeakBytes = 0;
        writeBytes = 0;
        earlierWriteBytes = 0;
        count(0);
    }
}

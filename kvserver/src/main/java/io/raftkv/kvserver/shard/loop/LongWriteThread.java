package io.raftkv.kvserver.shard.loop;

import io.raftkv.kvserver.apply.LongWork;
import io.raftkv.kvserver.engine.Engine;
import io.raftkv.kvserver.resources.HeapTurn;
import io.raftkv.kvserver.resources.ReplicaRoom;
import io.raftkv.raft.ApplyElsewhere;
import io.raftkv.resp.PackedItems;
import io.raftkv.resp.RespValue;
import java.util.Locale;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Moves a shard to a thread of its own for a long write, and tells operators what it does there.
 *
 * <p>Threads: the loop of the shard, unless stated otherwise.
 */
public final class LongWriteThread implements LongWork {
    /**
     * A restart repeats so many steps in a few seconds. Raft also takes a snapshot after slow commands, but not for a shard on disk, and
     * it does not count a write that runs while a snapshot is written.
     */
    private static final long STEPS_PER_SNAPSHOT = 20_000_000;

    /** A snapshot writes so many bytes in the time of a step. */
    private static final int BYTES_PER_STEP = 32;

    /** A result itself, and its copy on the way into a page. */
    private static final int COPIES_ON_DISK = 2;

    /** A shard whose commit copies more results keeps its turn until then. */
    private static final int SMALL_COMMIT_BYTES = 1 << 20;

    /** Half of the time between heartbeats. */
    private static final long MAX_BUSY_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /** The time to send the result of a long write, and to serve the requests behind it. */
    private static final long CATCH_UP_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final ShardLoop loop;
    private final Supplier<@Nullable Engine> engine;
    private final Supplier<ReplicaRoom> room;
    private final LongSupplier countSessions;
    private Runnable takeSnapshot = () -> {};
    /** Whether this shard has the {@link HeapTurn}. */
    private boolean hasTurn;
    /** Whether the present command has reserved memory. */
    private boolean hasMemory;
    /** The results of long writes that the next commit of a shard on disk may copy. */
    private long batchResultBytes;

    private long stepsSinceSnapshot;
    /** See {@link #takePeakBytes}. */
    private long mostBytes;

    private volatile OptionalLong endedNanos = OptionalLong.empty();
    private volatile @Nullable Running running;

    private record Running(String name, long sinceNanos) {}

    /**
     * @param engine returns the engine if it is in the heap, or else null
     * @param countSessions counts the results that sessions have kept, and returns their bytes or more
     */
    public LongWriteThread(
            ShardLoop loop, Supplier<@Nullable Engine> engine, Supplier<ReplicaRoom> room, LongSupplier countSessions) {
        this.loop = loop;
        this.engine = engine;
        this.room = room;
        this.countSessions = countSessions;
    }

    /** Sets what happens when a restart should not repeat the long writes, because of their time. */
    public void onMuchWork(Runnable snapshot) {
        takeSnapshot = snapshot;
    }

    @Override
    public void begin(String name) {
        leaveHome();
        running = new Running(name, loop.nowNanos());
    }

    @Override
    public void leaveHome() {
        if (!loop.isAway()) {
            throw new ApplyElsewhere(batch -> loop.away().execute(() -> applyBatch(batch)));
        }
    }

    @Override
    public void nextEntry() {
        if (loop.busyNanos() > MAX_BUSY_NANOS || mayWaitForReaders()) {
            leaveHome();
        }
    }

    private boolean mayWaitForReaders() {
        Engine inHeap = engine.get();
        return inHeap != null && inHeap.isFrozen() && room.get().isNearlyUsedUp();
    }

    @Override
    public void reserveMemory(long bytes) {
        if (!hasTurn) {
            HeapTurn.take();
            hasTurn = true;
        }
        if (!hasMemory) {
            hasMemory = true;
            handOverResults();
        }
        room.get().countLongWrite(bytes);
    }

    @Override
    public void countArguments(long bytes) {
        room.get().countArguments(bytes);
    }

    @Override
    public void countCompiler(long bytes) {
        room.get().countCompiler(bytes);
    }

    @Override
    public void end(long steps, long peakBytes) {
        running = null;
        endedNanos = OptionalLong.of(loop.nowNanos());
        stepsSinceSnapshot += steps;
        mostBytes = Math.max(mostBytes, peakBytes);
        Engine inHeap = engine.get();
        long dataBytes = inHeap == null ? 0 : inHeap.bytes(); // On disk, a snapshot is only a checkpoint.
        if (stepsSinceSnapshot > STEPS_PER_SNAPSHOT + dataBytes / BYTES_PER_STEP) {
            stepsSinceSnapshot = 0;
            loop.execute(takeSnapshot);
        }
    }

    /** Returns the most memory that a long write has had since the last call. */
    public long takePeakBytes() {
        long bytes = mostBytes;
        mostBytes = 0;
        return bytes;
    }

    /**
     * Returns the result of a command in the form that may outlive its long write; null if the command has none.
     *
     * @param isCopied whether the next commit copies the whole result into one page
     */
    public @Nullable RespValue keep(@Nullable RespValue result, boolean isCopied) {
        if (!hasMemory) {
            return result;
        }
        hasMemory = false;
        RespValue packed = result == null ? null : PackedItems.pack(result);
        long bytes = packed == null ? 0 : packed.heapBytes();
        batchResultBytes += isCopied ? bytes : 0;
        long sessionBytes = packed == null || PackedItems.isPacked(packed) ? 0 : bytes;
        room.get().countResults(isCopied ? batchResultBytes + COPIES_ON_DISK * bytes : bytes + sessionBytes);
        room.get().endLongWrite();
        if (batchResultBytes < SMALL_COMMIT_BYTES) {
            releaseTurn();
        }
        return packed;
    }

    private void applyBatch(Runnable batch) {
        try {
            batch.run();
            handOverResults();
        } finally {
            batchResultBytes = 0;
            room.get().countResults(0);
            releaseTurn();
        }
    }

    /** Earlier results belong to their sessions and clients. A commit copies no more than the sessions keep. */
    private void handOverResults() {
        batchResultBytes = Math.min(batchResultBytes, countSessions.getAsLong());
        room.get().countResults(batchResultBytes);
    }

    private void releaseTurn() {
        if (hasTurn) {
            hasTurn = false;
            HeapTurn.release();
        }
    }

    /** Returns whether the last long write has ended less than so long ago. */
    public boolean hasEndedWithin(long nanos) {
        return endedNanos.isPresent() && loop.nowNanos() - endedNanos.getAsLong() < nanos;
    }

    /** Returns whether requests may be late because of a long write, which runs or has just ended. Threads: any. */
    public boolean holdsUpShard() {
        return loop.isAway() || hasEndedWithin(CATCH_UP_NANOS);
    }

    /** Returns the long write that runs, such as "EVAL for 12 s"; or an empty text. Threads: any. */
    public String describe() {
        Running now = running;
        return now == null
                ? ""
                : now.name.toUpperCase(Locale.ROOT) + " for "
                        + TimeUnit.NANOSECONDS.toSeconds(loop.nowNanos() - now.sinceNanos) + " s";
    }
}

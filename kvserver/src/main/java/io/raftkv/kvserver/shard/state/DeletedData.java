package io.raftkv.kvserver.shard.state;

import io.raftkv.kvserver.engine.StoredEngine;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Returns the disk space of deleted data, also if no further write follows. When a shard on disk has become smaller, there are
 * three steps:
 *
 * <ol>
 *   <li>A checkpoint replaces the one that still holds the deleted pages.
 *   <li>A second checkpoint deletes these pages in the store.
 *   <li>The store compacts its files.
 * </ol>
 *
 * <p>Threads: the data loop of the shard.
 */
final class DeletedData {
    /** The data must shrink by this part, and by {@link #MIN_BYTES}. */
    private static final int MIN_PART = 16;

    private static final long MIN_BYTES = 1 << 20;
    /** Limits the checkpoints of a shard that grows and shrinks all the time, such as a queue. */
    private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final StoredEngine stored;
    private final Runnable checkpoint;
    /** The largest size of the data since the first step last began. */
    private long peakBytes;

    private int stepsDone;
    /** When the last step was done; null before the first time. */
    private @Nullable Long endedNanos;

    /** @param checkpoint begins a checkpoint, even if no command was applied since the last one */
    DeletedData(StoredEngine stored, Runnable checkpoint) {
        this.stored = stored;
        this.checkpoint = checkpoint;
        // The process may have ended between a deletion and the last step.
        this.peakBytes = stored.storeBytes();
    }

    /** Records the size of the data after some commands. */
    void changed() {
        peakBytes = Math.max(peakBytes, stored.engine().bytes());
    }

    /** Begins the next step, if one is due. The last checkpoint must have ended, and the engine must have been tidied since. */
    void step(long nowNanos) {
        if (stepsDone == 0) {
            long bytes = stored.engine().bytes();
            if (peakBytes - bytes < Math.max(MIN_BYTES, peakBytes / MIN_PART)
                    || (endedNanos != null && nowNanos - endedNanos < PAUSE_NANOS)) {
                return;
            }
            peakBytes = bytes;
        }
        if (++stepsDone < 3) {
            checkpoint.run();
        } else {
            stored.compactStore();
            stepsDone = 0;
            endedNanos = nowNanos;
        }
    }
}

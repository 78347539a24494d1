package io.raftkv.raft.snapshot;

import io.raftkv.raft.RaftOptions;
import io.raftkv.raft.pace.Pacer;
import io.raftkv.raft.pace.Throttle;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/**
 * Resources that the snapshots of all groups of a node share. Threads: any.
 *
 * @param taking permits to take a snapshot, by group id
 * @param sending permits to send a snapshot, by group id and receiver
 * @param receiving permits to receive a snapshot, by group id
 * @param pacer slows down all background work of the node
 * @param sendThrottle delays what the node sends to new replicas, so that requests do not wait for it
 * @param receiveThrottle does the same for the snapshots that the node receives and writes
 * @param backgroundExecutor writes, checks and loads snapshots, which can take minutes
 * @param readExecutor reads chunks of snapshots
 * @param fileExecutor writes received chunks and deletes files
 * @param thresholdBytes a snapshot is due when the log has grown by this and by the size of the newest snapshot
 * @param chunkBytes largest part of a snapshot in one message
 * @param windowBytes bytes in flight to one receiver
 */
public record SnapshotResources(
        SnapshotStore store,
        FairPermits taking,
        FairPermits sending,
        FairPermits receiving,
        Pacer pacer,
        Throttle sendThrottle,
        Throttle receiveThrottle,
        Executor backgroundExecutor,
        Executor readExecutor,
        Executor fileExecutor,
        long thresholdBytes,
        int chunkBytes,
        long windowBytes) {
    /** A transfer without progress for this long loses its permit to others, and continues when it gets one again. */
    private static final long IDLE_TRANSFER_NANOS = TimeUnit.SECONDS.toNanos(5);

    public static SnapshotResources of(
            SnapshotStore store,
            RaftOptions options,
            Pacer pacer,
            Executor backgroundExecutor,
            Executor readExecutor,
            Executor fileExecutor) {
        return new SnapshotResources(
                store,
                // A frozen state needs more memory with each write, and two writers would share one disk.
                new FairPermits(1, Long.MAX_VALUE),
                // One slow receiver does not block all others.
                new FairPermits(2, IDLE_TRANSFER_NANOS),
                // The first snapshot is complete early.
                new FairPermits(1, IDLE_TRANSFER_NANOS),
                pacer,
                new Throttle(options.snapshotBytesPerSecond, pacer),
                new Throttle(Long.MAX_VALUE, pacer),
                pacer.watch(backgroundExecutor),
                readExecutor,
                fileExecutor,
                options.snapshotThresholdBytes,
                options.snapshotChunkBytes,
                (long) options.snapshotWindowChunks * options.snapshotChunkBytes);
    }
}

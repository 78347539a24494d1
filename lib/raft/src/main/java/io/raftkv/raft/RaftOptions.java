package io.raftkv.raft;

import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Times and limits of a server and its replicas. Each default is safe. The defaults fit a local network, many groups and
 * small commands:
 *
 * <pre>{@code
 * RaftOptions betweenCities = new RaftOptions().with(o -> {
 *     o.electionMinMs = 2000;
 *     o.electionMaxMs = 4000;
 * });
 * }</pre>
 *
 * <p>Threads: any. {@link #with} changes a copy, and a server copies the settings when it starts. Write to no field
 * elsewhere.
 */
public final class RaftOptions implements Cloneable {
    /** The largest message between servers, without its header. See {@code FrameCodec.MAX_BYTES}. */
    private static final int MAX_MESSAGE_BYTES = 62 << 20;

    // Times.

    /** Time between two heartbeats of a leader. All groups of a process send them at the same time. */
    public int heartbeatMs = 100;
    /** A follower refuses votes for this time after a message from its leader. At least 2 * heartbeatMs. */
    public int electionMinMs = 600;
    /**
     * A follower without a leader campaigns after a random time in [min, max]. A leader steps down if no
     * quorum has replied within the maximum.
     */
    public int electionMaxMs = 1200;
    /**
     * A group without requests for this time hibernates; 0: never. Should be much longer than an election time-out,
     * because a wake-up costs a round of messages.
     */
    public int hibernateAfterMs = 6000;
    /**
     * A leader whose disk has not finished a write for this time transfers its leadership; 0: never. Should be longer than
     * a slow disk takes, because the group does not wait for that disk.
     */
    public int diskStallMs = 2000;
    /** A leader with a stalled disk steps down if no transfer has succeeded within this time. At least diskStallMs. */
    public int diskDeadMs = 10_000;
    /**
     * Age from which a restored copy of the data folder is detected, see docs/internals/data-loss.md. Costs a small write on this
     * server and its peers per period with writes.
     */
    public int bootEpochMs = 60_000;

    // Replication.

    /** Number of new replicas that a membership change adds at a time. */
    public int maxJoining = 1;
    /** Size of the entries in one message. A larger entry is sent alone. */
    public int maxAppendBytes = 256 << 10;
    /** Number of appends to one follower without a reply. */
    public int maxInflightMessages = 256;
    /** Size of the entries in these appends. */
    public long maxInflightBytes = 4 << 20;
    /** Size of the entries that are not committed. Above it, a leader refuses proposals. */
    public long maxUncommittedBytes = 16 << 20;
    /**
     * Size of the committed entries that are not applied, which are all in memory. Above it, a leader refuses proposals,
     * and sends no more entries to a follower that reports it.
     */
    public long maxUnappliedBytes = 16 << 20;
    /** Size of the applied entries in memory, for followers that are slightly behind. */
    public long cacheBytes = 4 << 20;
    /** Size of the entries that stay in the log although a snapshot covers them, for followers that are further behind. */
    public long tailBytes = 2 << 20;
    /**
     * Like tailBytes, but on a leader, and only for followers that reply and need these entries, for example while they
     * receive a snapshot.
     * 64 MiB is what a busy group writes while a snapshot of 100 MiB is sent.
     */
    public long lagBytes = 64 << 20;

    // Proposals.

    /** Largest sum of commands in one log entry. A larger command gets an entry of its own. */
    public int maxBatchBytes = 64 << 10;
    /** Largest number of commands in one log entry. */
    public int maxBatchCommands = 1024;
    /** Largest command. At most 62 MiB, because it must fit one frame between servers. */
    public int maxCommandBytes = 9 << 20;
    /** Limit for the commands of one group that wait for the next loop iteration. Above it, proposals fail with Busy. */
    public long maxPendingBytes = 32 << 20;
    /** Limit for the bytes that wait for the disk. Above it, proposals fail with Busy. */
    public long maxLogQueueBytes = 64 << 20;
    /** Limit for the commands of all groups that are not completed. Above it, proposals fail with Busy. */
    public long maxHeldBytes = Math.max(16 << 20, Runtime.getRuntime().maxMemory() / 4);
    /** Limit for the entries of all groups that are kept in memory for followers. The event loops share it equally. */
    public long maxCachedBytes = Math.max(8 << 20, Runtime.getRuntime().maxMemory() / 8);
    /**
     * Limit for the bytes that wait for one other server. Above it, that server receives no new entries, so that votes and
     * heartbeats are not delayed by a slow link.
     */
    public long maxPeerQueueBytes = 16 << 20;
    /** Size of the entries that a group applies per loop iteration. Then the other groups follow. */
    public int applyBudgetBytes = 1 << 20;

    // Snapshots.

    /**
     * A group takes a snapshot when its new entries are larger than this, and larger than the last snapshot. The replicas
     * of a group take turns, so the first snapshot of a replica may come earlier. A state in memory also gets one when the entries have taken
     * some seconds to apply. That time grows with this value.
     *
     * <p>The log keeps these entries. With the default, 16 busy groups fill about half of {@link #maxSegments} files. If
     * they filled all of them, the groups would take snapshots out of turn to shorten the log.
     */
    public long snapshotThresholdBytes = 32 << 20;
    /** Largest part of a snapshot in one message. */
    public int snapshotChunkBytes = 256 << 10;
    /** Chunks in flight to one receiver. The default keeps link and disk busy, even if all threads wait for a processor. */
    public int snapshotWindowChunks = 16;
    /**
     * Limit for all snapshots that the server sends, and for old entries that learners receive. New entries are not limited.
     * Below this limit, the server finds the rate that does not slow down its requests.
     */
    public long snapshotBytesPerSecond = 1 << 30;

    // The log.

    /**
     * Size at which a new file begins, at least 1 KiB. A larger write gets a longer file. Files are deleted as a whole, and
     * the log needs at least a few of them.
     */
    public int segmentBytes = 64 << 20;
    /** Size of the write buffer, at least 4 KiB. */
    public int stagingBytes = 1 << 20;
    /** Zeros written ahead of the end; 0 for none. Then {@code fdatasync} need not write a new file size each time. */
    public int preallocateBytes = 1 << 20;
    /**
     * Number of files above which the few remaining entries of the oldest file are copied to the newest one, so that the
     * old file can be deleted.
     */
    public int keepSegments = 4;
    /** Number of files above which the groups with the oldest entries take snapshots. Limits the log to about 1 GiB. */
    public int maxSegments = 16;

    /** Size by which the log may exceed {@link #maxSegments} files, for the entries of {@link RaftGroup#keepLog}. */
    public long maxKeptBytes = 4L << 30;
    /**
     * Free disk space below which new requests are refused; 0 for no limit. The first half of the reserve is for
     * {@link RaftGroup#proposeUsingReserve}. The rest is for elections, and for the snapshots that replace the log.
     */
    public long reserveBytes = 64 << 20;

    /**
     * Returns a copy with some changes.
     *
     * @throws IllegalArgumentException if a setting is out of its range
     */
    public RaftOptions with(Consumer<RaftOptions> changes) {
        try {
            RaftOptions copy = (RaftOptions) clone();
            changes.accept(copy);
            copy.check();
            return copy;
        } catch (CloneNotSupportedException e) {
            throw new AssertionError(e);
        }
    }

    private void check() {
        if (heartbeatMs < 1 || electionMinMs < 2 * heartbeatMs || electionMaxMs <= electionMinMs) {
            throw new IllegalArgumentException("heartbeat " + heartbeatMs + " ms, election [" + electionMinMs + ", "
                    + electionMaxMs + "] ms: need 1 <= heartbeat, 2 * heartbeat <= min < max");
        }
        atLeast(0, "hibernateAfterMs", hibernateAfterMs);
        atLeast(0, "diskStallMs", diskStallMs);
        atLeast(diskStallMs, "diskDeadMs", diskDeadMs);
        atLeast(1, "bootEpochMs", bootEpochMs);
        atLeast(1, "maxJoining", maxJoining);
        fitsMessage("maxAppendBytes", maxAppendBytes);
        atLeast(1, "maxInflightMessages", maxInflightMessages);
        atLeast(1, "maxInflightBytes", maxInflightBytes);
        atLeast(1, "maxUncommittedBytes", maxUncommittedBytes);
        atLeast(1, "maxUnappliedBytes", maxUnappliedBytes);
        atLeast(0, "cacheBytes", cacheBytes);
        atLeast(0, "tailBytes", tailBytes);
        atLeast(0, "lagBytes", lagBytes);
        fitsMessage("maxBatchBytes", maxBatchBytes);
        atLeast(1, "maxBatchCommands", maxBatchCommands);
        fitsMessage("maxCommandBytes", maxCommandBytes);
        atLeast(maxCommandBytes, "maxPendingBytes", maxPendingBytes);
        atLeast(maxCommandBytes, "maxLogQueueBytes", maxLogQueueBytes);
        atLeast(maxCommandBytes, "maxHeldBytes", maxHeldBytes);
        atLeast(0, "maxCachedBytes", maxCachedBytes);
        atLeast(1, "maxPeerQueueBytes", maxPeerQueueBytes);
        atLeast(1, "applyBudgetBytes", applyBudgetBytes);
        atLeast(1, "snapshotThresholdBytes", snapshotThresholdBytes);
        fitsMessage("snapshotChunkBytes", snapshotChunkBytes);
        atLeast(1, "snapshotWindowChunks", snapshotWindowChunks);
        atLeast(1, "snapshotBytesPerSecond", snapshotBytesPerSecond);
        atLeast(1 << 10, "segmentBytes", segmentBytes);
        atLeast(4 << 10, "stagingBytes", stagingBytes);
        atLeast(0, "preallocateBytes", preallocateBytes);
        atLeast(1, "keepSegments", keepSegments);
        atLeast(keepSegments, "maxSegments", maxSegments);
        atLeast(0, "maxKeptBytes", maxKeptBytes);
        atLeast(0, "reserveBytes", reserveBytes);
    }

    private static void atLeast(long least, String name, long value) {
        if (value < least) {
            throw new IllegalArgumentException(name + " is " + value + "; it must be at least " + least);
        }
    }

    private static void fitsMessage(String name, int bytes) {
        atLeast(1, name, bytes);
        if (bytes > MAX_MESSAGE_BYTES) {
            throw new IllegalArgumentException(name + " is " + bytes + "; a message between servers carries at most "
                    + MAX_MESSAGE_BYTES + " bytes. Split larger values into several commands");
        }
    }

    public long heartbeatNanos() {
        return TimeUnit.MILLISECONDS.toNanos(heartbeatMs);
    }

    public long electionMinNanos() {
        return TimeUnit.MILLISECONDS.toNanos(electionMinMs);
    }

    public long electionMaxNanos() {
        return TimeUnit.MILLISECONDS.toNanos(electionMaxMs);
    }
}

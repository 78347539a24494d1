package io.raftkv.raft.snapshot;

import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.core.Entry;
import io.raftkv.raft.core.RaftCore;
import io.raftkv.raft.replica.Replica;
import java.util.SortedSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Decides when the next snapshot of a replica is due: when the log has grown, or when a restart would take long to apply it.
 *
 * <p>All replicas of a group apply the same entries, so their logs grow equally. If they took their snapshots at the same
 * moment, no replica would be left to reply quickly. So the replicas take turns:
 *
 * <ul>
 *   <li>A cycle is the growth of the log after which a snapshot is due. It has {@value #TURNS} parts, and the turns of the
 *       voters are spread over the parts.
 *   <li>A snapshot in part {@code i} is taken at an index with {@code index % TURNS == i}. So the index of the newest
 *       snapshot shows in which part the cycle was, also after a restart, and if the snapshot came from the leader.
 *   <li>A replica that was late takes its next snapshot earlier, so that it returns to its turn.
 *   <li>The time for applying differs between replicas, so it has no common cycle. A later turn has a longer limit.
 * Such a snapshot keeps the place in the cycle of the log.
 * </ul>
 *
 * <p>Threads: the group's event loop, except {@link #spent}.
 */
final class SnapshotSchedule {
    private static final int TURNS = 8;

    /** The time that entries may take since the last snapshot, however small the state is. It grows with a threshold above the usual one. */
    private static final long APPLY_NANOS = TimeUnit.SECONDS.toNanos(5);

    private static final double USUAL_THRESHOLD_BYTES = 32 << 20;

    /** The same for each byte of a large state: several times what the byte takes to load, because each snapshot must be written too. */
    private static final long APPLY_NANOS_PER_BYTE = 10;

    private final RaftCore core;
    private final SnapshotResources node;
    private final long groupId;
    private final boolean isStateDurable;

    /** Bytes of the entries that were applied since the last snapshot. */
    private long bytesSince;

    /** The part of {@link #bytesSince} that the snapshot covers which was begun last. */
    private long bytesCovered;

    /** The bytes of the present part, if a snapshot is due within it. They count for the next one too. */
    private long bytesOfPart;

    /** The time for which the state machine has applied entries since the last snapshot was complete. */
    private final AtomicLong nanosSince = new AtomicLong();

    private @Nullable SortedSet<ReplicaId> lastVoters;
    private int lastTurn;

    SnapshotSchedule(Replica replica, SnapshotResources node, boolean isStateDurable) {
        this.core = replica.core();
        this.groupId = replica.groupId();
        this.node = node;
        this.isStateDurable = isStateDurable;
    }

    void applied(Entry entry) {
        bytesSince += entry.bytes();
    }

    /** Counts time for which the state machine has applied entries. Threads: any. */
    void spent(long nanos) {
        nanosSince.addAndGet(nanos);
    }

    /** A snapshot of the present state begins. */
    void begun() {
        bytesCovered = bytesSince - bytesOfPart;
        bytesOfPart = 0;
    }

    /** The snapshot is durable. The time until now does not count, because commands may have waited for the snapshot. */
    void stored() {
        bytesSince = Math.max(0, bytesSince - bytesCovered);
        nanosSince.set(0);
    }

    /** A snapshot from the leader replaced the state. */
    void installed() {
        bytesOfPart = 0;
        bytesSince = 0;
        nanosSince.set(0);
    }

    boolean isDue(long lastApplied) {
        SortedSet<ReplicaId> voters = core.configuration().voters();
        int turn = turnAmong(voters);
        if (isStateDurable) {
            // Such a state is cheap to sync, and a new replica receives a new state sooner than it applies a long log.
            return hasGrown(node.thresholdBytes(), voters.size(), turn, lastApplied);
        }
        long newestBytes = node.store().newestBytes(groupId);
        long cycleBytes = Math.max(node.thresholdBytes(), newestBytes);
        bytesOfPart = 0;
        if (hasGrown(cycleBytes, voters.size(), turn, lastApplied)) {
            return true;
        }
        double limits = nanosSince.get() / limitNanos(newestBytes, turn);
        // A snapshot would delay a replica that applies its log from the disk after a start.
        boolean isReplaying = lastApplied < core.commitIndex() && !core.isInMemory(lastApplied + 1);
        // The second limit is for a group whose next entries do not come, or skip the indexes that show the part.
        boolean isSlow = !isReplaying
                && (limits >= 2 || limits >= 1 && (voters.size() == 1 || showsPart(cycleBytes, lastApplied)));
        bytesOfPart = isSlow && voters.size() > 1 ? bytesSince % partBytes(cycleBytes) : 0;
        return isSlow;
    }

    /** Runs in each iteration of the loop, so the result is kept. */
    @SuppressWarnings("ReferenceEquality") // An equal set only costs a computation.
    private int turnAmong(SortedSet<ReplicaId> voters) {
        if (voters != lastVoters) {
            lastVoters = voters;
            lastTurn = TURNS * voters.headSet(core.self()).size() / voters.size();
        }
        return lastTurn;
    }

    private double limitNanos(long newestBytes, int turn) {
        double least = APPLY_NANOS * Math.max(1, node.thresholdBytes() / USUAL_THRESHOLD_BYTES);
        return Math.max(least, (double) newestBytes * APPLY_NANOS_PER_BYTE) * (TURNS + turn) / TURNS;
    }

    private static long partBytes(long cycleBytes) {
        return Math.max(1, cycleBytes / TURNS);
    }

    private boolean showsPart(long cycleBytes, long lastApplied) {
        return (core.snapshot().index() + bytesSince / partBytes(cycleBytes) - lastApplied) % TURNS == 0;
    }

    private boolean hasGrown(long cycleBytes, int voters, int turn, long lastApplied) {
        if (voters == 1) {
            return bytesSince >= cycleBytes;
        }
        int partsUntilTurn = TURNS - Math.floorMod(core.snapshot().index() - turn, TURNS);
        long parts = bytesSince / partBytes(cycleBytes);
        // The second limit bounds the log, because large entries can skip the indexes that show the part.
        return (parts >= partsUntilTurn && showsPart(cycleBytes, lastApplied)) || parts >= 2 * TURNS;
    }
}

package io.raftkv.kvserver.reopen;

import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides how one replica returns, from its first closing until it has run for {@link #STABLE_NANOS}. Reads no clock.
 *
 * <p>Threads: one.
 */
final class ClosedReplica {
    private static final long FIRST_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long LONGEST_PAUSE_NANOS = TimeUnit.MINUTES.toNanos(10);
    private static final long STABLE_NANOS = 2 * LONGEST_PAUSE_NANOS;
    /** Eviction gets so long to make room, and an opened replica to fill it. */
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(30);
    /** This part of its size stays free when a replica opens, unless its shard is down. */
    private static final int MARGIN_PART = 16;

    enum Action {
        WAIT,
        /** Open the replica with its own snapshot and log. */
        OPEN,
        /** Keep {@link #wantedBytes} free by eviction. */
        EVICT,
        /** Let the leader take a snapshot, because its last one may be large. */
        ASK_FOR_SNAPSHOT,
        /** Give up the state, and open the replica empty. */
        DISCARD
    }

    /**
     * The memory for data on this server.
     *
     * @param reachableBytes what would be free if eviction removed all it can, at best
     * @param lastResortBytes what a replica can take before it is closed again
     */
    record Room(long freeBytes, long reachableBytes, long lastResortBytes) {
        long evictableBytes() {
            return reachableBytes - freeBytes;
        }
    }

    /** A lower bound of the heap that the snapshot and the log need. */
    private long neededBytes;
    /** The commit index when the replica was closed. The entry that did not fit is no later. */
    private long closedIndex;

    private long wantedBytes;
    /** Half as much again as the largest need. That is only a lower bound, and a shard that is down should need few attempts. */
    private long ampleBytes;
    /** See {@link #keptBytes}. */
    private boolean keepsRoom;

    private long pauseNanos = FIRST_PAUSE_NANOS;
    private long dueNanos;
    private long decidedNanos;
    private long openedNanos;
    private boolean isOpen;
    private boolean isEvicting;
    private long evictsSinceNanos;
    /** The index since which the state of the leader has been small enough; -1 if it is not. */
    private long smallSince = -1;

    /** Notes that the replica was closed when it had {@code heapBytes}. */
    void closed(long heapBytes, long commitIndex, long nowNanos) {
        isOpen = false;
        keepsRoom = false;
        neededBytes = heapBytes;
        ampleBytes = Math.max(ampleBytes, heapBytes + heapBytes / 2);
        closedIndex = commitIndex;
        smallSince = -1;
        pause(nowNanos);
    }

    private void pause(long nowNanos) {
        isEvicting = false;
        dueNanos = nowNanos + pauseNanos;
        pauseNanos = Math.min(2 * pauseNanos, LONGEST_PAUSE_NANOS);
    }

    void opened(long nowNanos) {
        isOpen = true;
        openedNanos = nowNanos;
    }

    boolean isOpen() {
        return isOpen;
    }

    /** Returns whether the replica has run for so long that its next pause may be short again. */
    boolean isStable(long nowNanos) {
        return isOpen && nowNanos - openedNanos > STABLE_NANOS;
    }

    /** Returns the room that the last decision was about, with the margin. */
    long wantedBytes() {
        return wantedBytes;
    }

    /** Returns the heap that an opened replica with {@code heapBytes} may still take while it catches up. */
    long expectedBytes(long heapBytes, long nowNanos) {
        return isOpen && nowNanos - openedNanos < PATIENCE_NANOS ? Math.max(0, wantedBytes - heapBytes) : 0;
    }

    /**
     * Returns the heap that eviction must keep free for a shard that may be down, whatever {@code maxmemory} is. A cache would fill that
     * room again, so it is kept until the replica has applied the entry that closed it. It ends earlier if no leader comes.
     *
     * @param dataBytes the lasting memory that the replica has now
     */
    long keptBytes(long dataBytes, long applied, long commitIndex, long nowNanos) {
        boolean isBehind = !isOpen || applied < closedIndex;
        boolean isApplying = isOpen && applied < commitIndex;
        boolean isRecent = nowNanos - (isOpen ? openedNanos : decidedNanos) < PATIENCE_NANOS;
        return keepsRoom && isBehind && (isApplying || isRecent) ? Math.max(0, ampleBytes - dataBytes) : 0;
    }

    /** @param leader asks the other servers; returns null if the shard may need this replica */
    Action next(Room room, Supplier<@Nullable LeaderCopy> leader, long nowNanos) {
        if (nowNanos - dueNanos < 0) {
            return Action.WAIT;
        }
        long own = withMargin(neededBytes);
        wantedBytes = own;
        decidedNanos = nowNanos;
        LeaderCopy copy = leader.get();
        if (copy == null) {
            smallSince = -1;
            return nextWithWholeHeap(room, nowNanos);
        }
        keepsRoom = false;
        if (own <= room.freeBytes()) {
            return Action.OPEN;
        }
        long other = withMargin(copy.heapBytes());
        if (other <= room.freeBytes()) {
            wantedBytes = other;
            smallSince = smallSince < 0 ? copy.applied() : smallSince;
            return copy.snapshot() >= smallSince ? Action.DISCARD : Action.ASK_FOR_SNAPSHOT;
        }
        smallSince = -1;
        wantedBytes = own <= room.reachableBytes() ? own : other;
        return wantedBytes <= room.reachableBytes() && mayEvict(nowNanos) ? Action.EVICT : Action.WAIT;
    }

    /** A long write may have closed the replica, and may need more for a moment than the data may have. See {@link #keptBytes}. */
    private Action nextWithWholeHeap(Room room, long nowNanos) {
        long available = Math.max(room.lastResortBytes(), room.freeBytes());
        boolean fits = neededBytes <= available;
        boolean evictionHelps = fits
                ? available < ampleBytes && room.evictableBytes() > neededBytes / MARGIN_PART
                : neededBytes <= available + room.evictableBytes();
        boolean evicts = evictionHelps && mayEvict(nowNanos);
        keepsRoom = fits || evicts;
        return fits && !evicts ? Action.OPEN : Action.WAIT;
    }

    /** Gives up for a while if too few keys may be evicted, because the cache stays empty meanwhile. */
    private boolean mayEvict(long nowNanos) {
        if (!isEvicting) {
            isEvicting = true;
            evictsSinceNanos = nowNanos;
        } else if (nowNanos - evictsSinceNanos > PATIENCE_NANOS) {
            pauseNanos = Math.max(pauseNanos, 2 * PATIENCE_NANOS);
            pause(nowNanos);
            return false;
        }
        return true;
    }

    private static long withMargin(long bytes) {
        return bytes + bytes / MARGIN_PART;
    }
}

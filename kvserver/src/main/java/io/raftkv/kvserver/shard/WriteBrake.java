package io.raftkv.kvserver.shard;

import java.util.concurrent.TimeUnit;

/**
 * Spreads the last free memory over the time for which a shard stays frozen. Its writes copy pages. At full speed they would use up that
 * memory at once, and then all wait for the end of the snapshot.
 *
 * <p>That end is not known. So after the time {@code t}, old pages may have taken the part {@code t / (t + HALF_NANOS)} of the room: writes
 * become slower and slower, and some room is always left.
 *
 * <p>Threads: the loop of the shard.
 */
final class WriteBrake {
    /** The time for half of the room. A snapshot of some gigabytes needs about as long, because it no longer pauses. */
    private static final long HALF_NANOS = TimeUnit.SECONDS.toNanos(2);

    private boolean isOn;
    private long sinceNanos;
    private long firstOldBytes;
    private long firstRoomBytes;

    /**
     * Returns whether the next write must wait. The first call after {@link #release} begins to count.
     *
     * @param oldBytes the memory of the old pages
     * @param roomBytes by how much it can grow before all writes stop
     */
    boolean holds(long nowNanos, long oldBytes, long roomBytes) {
        if (!isOn) {
            isOn = true;
            sinceNanos = nowNanos;
            firstOldBytes = oldBytes;
            firstRoomBytes = Math.max(0, roomBytes);
        }
        double nanos = nowNanos - sinceNanos;
        return oldBytes - firstOldBytes > firstRoomBytes * nanos / (nanos + HALF_NANOS);
    }

    /** The shard is not frozen, or memory is not short. */
    void release() {
        isOn = false;
    }
}

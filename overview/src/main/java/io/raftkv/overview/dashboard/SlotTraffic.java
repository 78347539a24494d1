package io.raftkv.overview.dashboard;

import io.raftkv.resp.RespValue;
import java.util.List;

/**
 * The bytes that clients have sent to both ports, for {@value #ROWS} ranges of hash slots.
 *
 * <p>Threads: immutable.
 */
final class SlotTraffic {
    static final int ROWS = 256;
    static final int SLOTS_PER_ROW = 64;

    private final long[] bytes;

    private SlotTraffic(long[] bytes) {
        this.bytes = bytes;
    }

    /** @param replies of the servers to RKV.TRAFFIC */
    static SlotTraffic of(List<RespValue> replies) {
        long[] bytes = new long[ROWS];
        for (RespValue reply : replies) {
            for (RespValue slot : reply.asList()) {
                List<RespValue> row = slot.asRow(2);
                bytes[(int) row.get(0).asLong() / SLOTS_PER_ROW] += row.get(1).asLong();
            }
        }
        return new SlotTraffic(bytes);
    }

    /** Returns the bytes of each range since an earlier moment. Counts begin again when a server starts. */
    long[] since(SlotTraffic earlier) {
        long[] growth = new long[ROWS];
        for (int i = 0; i < ROWS; i++) {
            growth[i] = Math.max(0, bytes[i] - earlier.bytes[i]);
        }
        return growth;
    }
}

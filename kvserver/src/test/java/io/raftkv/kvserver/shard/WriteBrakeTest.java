package io.raftkv.kvserver.shard;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class WriteBrakeTest {
    private static final long ROOM_BYTES = 48 << 20;
    private static final int PAGE_BYTES = 4 << 10;

    /** Without the brake, these writes would use up the room in a quarter of a second. */
    private static final int WRITES_PER_STEP = 500;

    private final WriteBrake brake = new WriteBrake();
    private long nowNanos = -7;
    private long oldBytes = 300 << 20;
    private long roomBytes = ROOM_BYTES;

    /** Lets 10 ms pass, as between two retries of held requests. Returns the number of writes that pass then. */
    private int step() {
        nowNanos += TimeUnit.MILLISECONDS.toNanos(10);
        int writes = 0;
        for (; writes < WRITES_PER_STEP && !brake.holds(nowNanos, oldBytes, roomBytes); writes++) {
            oldBytes += PAGE_BYTES;
            roomBytes -= PAGE_BYTES;
        }
        return writes;
    }

    @Test
    void writesPassAtEachRetryAndLeaveRoom() {
        for (int i = 0; i < 1_000; i++) {
            assertThat(step()).as("writes in step %d", i).isBetween(1, 70);
        }
        assertThat(roomBytes).isBetween(ROOM_BYTES / 10, ROOM_BYTES / 5);
    }

    @Test
    void writesThatCopyNoPageAreNotHeld() {
        assertThat(brake.holds(0, oldBytes, 0)).isFalse();
        assertThat(brake.holds(1, oldBytes, -1)).isFalse();
    }

    @Test
    void theNextShortageHasItsOwnRoomAndTime() {
        for (int i = 0; i < 1_000; i++) {
            step();
        }
        brake.release();
        roomBytes = ROOM_BYTES;
        assertThat(step() + step()).isBetween(50, 70);
    }
}

package io.raftkv.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class PeerClocksTest {
    private static final long PEER = 2;
    /** By how much the clock of the peer is ahead of the monotonic clock of this server. */
    private static final long AHEAD_MS = 1_700_000_000_000L;

    private final ManualNodes time = new ManualNodes();
    private final PeerClocks clocks = new PeerClocks(time.loop);

    private long nowMs() {
        return time.nowNanos() / 1_000_000;
    }

    /** A frame arrives that was sent {@code delayMs} ago, when the clock of the peer was wrong by {@code errorMs}. */
    private void receive(long delayMs, long errorMs) {
        clocks.received(PEER, nowMs() + AHEAD_MS + errorMs - delayMs);
    }

    private long errorMs() {
        return clocks.clockMs(PEER) - AHEAD_MS - nowMs();
    }

    @Test
    void theClockOfAnUnknownServerIsZero() {
        assertThat(clocks.clockMs(PEER)).isZero();
    }

    @Test
    void delayedFramesDoNotChangeTheEstimate() {
        time.advance(5000);
        for (int i = 0; i < 100; i++) {
            receive(i % 10 == 0 ? 1 : 700, 0);
            assertThat(errorMs()).isEqualTo(-1);
            time.advance(100);
        }
    }

    @Test
    void followsAJumpForwardImmediately() {
        receive(1, 0);
        time.advance(100);
        receive(1, 3_600_000);
        assertThat(errorMs()).isEqualTo(3_599_999);
    }

    @Test
    void followsAJumpBackWithinTwoWindows() {
        for (int i = 0; i < 50; i++) {
            receive(1, 0);
            time.advance(100);
        }
        for (int i = 0; i <= 2 * PeerClocks.WINDOW_MS / 100; i++) {
            receive(1, -3_600_000);
            time.advance(100);
        }
        assertThat(errorMs()).isEqualTo(-3_600_001);
    }

    @Test
    void theClockOfASilentServerContinues() {
        receive(1, 0);
        time.advance(60_000);
        assertThat(errorMs()).isEqualTo(-1);
        // What was seen before the silence does not outlive the next frame.
        receive(1, -500);
        assertThat(errorMs()).isEqualTo(-501);
    }
}

package io.raftkv.raft.driver;

import io.raftkv.raft.EventLoop;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Estimates the wall clocks of other servers from their frames. The estimate continues at the speed of this server's
 * monotonic clock, so a jump of the own wall clock has no effect.
 *
 * <p>A delayed frame makes its sender look late. So the frame that shows the latest time counts, among those of the last
 * 2 to 4 s. Within this time, the estimate follows any jump of the other clock. The clock of a silent server continues
 * from its last frames.
 *
 * <p>Threads: any.
 */
final class PeerClocks {
    static final int WINDOW_MS = 2000;

    private static final class Peer {
        /** The largest difference to the monotonic clock of this server, in the present window. */
        private long aheadMs;

        /** The largest difference in the window before. */
        private long aheadBeforeMs;

        private long windowBeganMs;

        Peer(long nowMs, long clockMs) {
            begin(nowMs, clockMs);
            aheadBeforeMs = aheadMs;
        }

        private void begin(long nowMs, long clockMs) {
            windowBeganMs = nowMs;
            aheadMs = clockMs - nowMs;
        }

        synchronized void received(long nowMs, long clockMs) {
            if (nowMs - windowBeganMs < WINDOW_MS) {
                aheadMs = Math.max(aheadMs, clockMs - nowMs);
                return;
            }
            long before = aheadMs;
            boolean isRecent = nowMs - windowBeganMs < 2 * WINDOW_MS;
            begin(nowMs, clockMs);
            aheadBeforeMs = isRecent ? before : aheadMs;
        }

        synchronized long clockMs(long nowMs) {
            return nowMs + Math.max(aheadMs, aheadBeforeMs);
        }
    }

    private final EventLoop loop;
    private final Map<Long, Peer> peers = new ConcurrentHashMap<>();

    /** @param loop provides the monotonic clock */
    PeerClocks(EventLoop loop) {
        this.loop = loop;
    }

    private long nowMs() {
        return TimeUnit.NANOSECONDS.toMillis(loop.nowNanos());
    }

    /** A frame from {@code server} has arrived, which was sent at {@code clockMs} by the clock of that server. */
    void received(long server, long clockMs) {
        long nowMs = nowMs();
        peers.computeIfAbsent(server, id -> new Peer(nowMs, clockMs)).received(nowMs, clockMs);
    }

    /** Returns the present wall clock of {@code server}, or 0 if no frame from that server has arrived yet. */
    long clockMs(long server) {
        Peer peer = peers.get(server);
        return peer == null ? 0 : peer.clockMs(nowMs());
    }
}

package io.raftkv.raft.pace;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.raft.DurationHistogram;
import java.util.List;
import java.util.function.DoubleUnaryOperator;
import org.junit.jupiter.api.Test;

/** Transfers run as fast as the throttle allows, beside requests whose duration depends on their rate. All in virtual time. */
class ThrottleTest {
    private static final int CHUNK_BYTES = 256 << 10;
    private static final long MS = 1_000_000;
    private static final double MIB = 1 << 20;

    private final DurationHistogram requests = new DurationHistogram();
    private long now = -5 * MS;
    private final Pacer pacer = new Pacer(List.of(new DurationHistogram(), requests), () -> now, () -> 0, () -> 0);
    private Throttle throttle = new Throttle(Long.MAX_VALUE, pacer);
    private long nextChunk = now;

    /**
     * Transfers for some time, with a request per millisecond.
     *
     * @param durations the milliseconds that a request takes, from the MiB that are transferred per second
     * @return the MiB that were transferred per second
     */
    private double transfer(int forMs, DoubleUnaryOperator durations) {
        double rate = 0;
        long all = 0;
        for (int ms = 0; ms < forMs; ms++) {
            now += MS;
            int chunks = 0;
            while (nextChunk <= now && chunks < 4) {
                nextChunk = now + throttle.delayNanos(CHUNK_BYTES, now);
                chunks++;
            }
            all += chunks;
            // What was transferred in the last milliseconds still has an effect.
            rate = 0.7 * rate + 0.3 * chunks * CHUNK_BYTES / MIB * 1000;
            requests.add((long) (durations.applyAsDouble(rate) * MS));
        }
        return all * CHUNK_BYTES / MIB * 1000 / forMs;
    }

    @Test
    void usesTheWholeBandwidthWhileNoRequestIsSlower() {
        transfer(3000, rate -> 2);
        assertThat(transfer(2000, rate -> 2)).isBetween(800.0, 1000.0);
    }

    @Test
    void givesWayAtOnce() {
        transfer(3000, rate -> 2);
        transfer(300, rate -> rate > 1 ? 20 : 2);
        assertThat(transfer(1000, rate -> rate > 1 ? 20 : 2)).isLessThan(100);
        transfer(1000, rate -> rate > 1 ? 20 : 2);
        // A transfer ends even if it always slows down requests.
        assertThat(transfer(10_000, rate -> rate > 1 ? 20 : 2)).isBetween(27.0, 33.0);
    }

    @Test
    void findsTheRateThatRequestsDoNotNotice() {
        transfer(5000, rate -> rate > 100 ? 10 : 2);
        assertThat(transfer(10_000, rate -> rate > 100 ? 10 : 2)).isBetween(50.0, 110.0);
    }

    @Test
    void ignoresSlowRequestsThatAreNoQuickerWithoutTransfers() {
        transfer(3000, rate -> 2);
        transfer(4000, rate -> 30);
        assertThat(transfer(2000, rate -> 30)).isGreaterThan(800);
    }

    @Test
    void obeysTheLimit() {
        throttle = new Throttle(1 << 20, pacer);
        assertThat(transfer(10_000, rate -> 2)).isBetween(0.9, 1.1);
    }

    @Test
    void doesNotPauseSmallTransfers() {
        long end = now;
        for (int bytes = 0; bytes < 4 << 20; bytes += CHUNK_BYTES) {
            end = now + throttle.delayNanos(CHUNK_BYTES, now);
        }
        assertThat(end - now).isLessThan(125 * MS);
    }
}

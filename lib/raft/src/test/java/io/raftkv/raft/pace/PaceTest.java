package io.raftkv.raft.pace;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.raft.DurationHistogram;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Work of 256 KiB per millisecond runs beside requests, in virtual time. */
class PaceTest {
    private static final long MS = 1_000_000;
    private static final int PIECE_BYTES = 256 << 10;

    private final DurationHistogram requests = new DurationHistogram();
    private long now;
    private long logBytes;
    private double pressure;
    private final Pacer pacer = new Pacer(List.of(requests), () -> now, () -> logBytes, () -> pressure);
    private final Pace pace = new Pace(pacer, nanos -> pass(nanos, 1));

    private boolean hasRequests = true;
    private long loggedPerMs;

    /** Lets time pass. Each millisecond has a request that takes {@code requestMs}. */
    private void pass(long nanos, long requestMs) {
        for (long ms = now / MS; ms < (now + nanos) / MS; ms++) {
            logBytes += loggedPerMs;
            if (hasRequests) {
                requests.add(requestMs * MS);
            }
        }
        now += nanos;
    }

    /** Returns the share of the time that the work gets after its first seconds, if a request beside it takes {@code requestMs}. */
    private double share(long requestMs) {
        work(5_000, requestMs);
        return work(10_000, requestMs);
    }

    private double work(long forMs, long requestMs) {
        long begin = now;
        long pieces = 0;
        for (; now - begin < forMs * MS; pieces++) {
            pass(MS, requestMs);
            pace.advance(PIECE_BYTES);
        }
        return (double) pieces * MS / (now - begin);
    }

    @Test
    void idleServerGivesAllItsTime() {
        hasRequests = false;

        work(1_000, 1);
        assertThat(work(1_000, 1)).isGreaterThan(0.99);
    }

    @Test
    void harmlessWorkGetsNearlyHalfOfTheTime() {
        assertThat(share(1)).isBetween(0.43, 0.5);
    }

    @Test
    void harmfulWorkStillGetsAnEighth() {
        assertThat(share(50)).isBetween(0.10, 0.14);
    }

    @Test
    void givesWayWhenRequestsBegin() {
        hasRequests = false;
        work(60_000, 1);
        hasRequests = true;
        work(900, 50);

        assertThat(work(900, 50)).isLessThan(0.15);
    }

    @Test
    void shareRisesWithThePressure() {
        pressure = 0.5;
        assertThat(share(50)).isBetween(0.18, 0.25);

        pressure = 1;
        assertThat(share(50)).isEqualTo(1);
    }

    @Test
    void staysAheadOfTheLog() {
        loggedPerMs = PIECE_BYTES / 5;

        assertThat(share(50)).isBetween(3 * 0.2, 0.7);
    }

    @Test
    void hurriesWhileAnotherTaskWaitsForTheThread() {
        List<Runnable> queue = new ArrayList<>();
        pacer.watch(queue::add).execute(() -> {});
        assertThat(share(50)).isEqualTo(1);

        queue.forEach(Runnable::run);
        assertThat(share(50)).isLessThan(0.14);
    }

    @Test
    void hurriesForASecondOnRequest() {
        assertThat(share(50)).isLessThan(0.14);

        pacer.hurry();
        assertThat(work(900, 50)).isEqualTo(1);
        assertThat(share(50)).isLessThan(0.14);
    }

    @Test
    void pausesNeitherForWaitsNorForLong() {
        pass(60_000 * MS, 1);
        pace.resume();
        pass(MS, 1);
        pace.advance(PIECE_BYTES);
        assertThat(now).isEqualTo(60_008 * MS);

        pass(60_000 * MS, 1);
        pace.advance(PIECE_BYTES);
        assertThat(now).isEqualTo(120_258 * MS);
    }

    @Test
    void streamPausesAfterEachPiece() throws IOException {
        ByteArrayOutputStream written = new ByteArrayOutputStream();
        OutputStream out = pace.output(written);
        pass(MS, 1);

        out.write(new byte[PIECE_BYTES - 1]);
        assertThat(now).isEqualTo(MS);
        out.write(1);
        assertThat(now).isEqualTo(8 * MS);
        assertThat(written.size()).isEqualTo(PIECE_BYTES);
    }
}

package io.raftkv.raft.pace;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftkv.raft.sim.world.ManualLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class RoundsTest {
    private final ManualLoop loop = new ManualLoop();
    private final long beginMs = loop.wallClockMs();
    private final List<Long> timesMs = new ArrayList<>();
    private LongSupplier task = () -> Rounds.REST_NANOS;
    private final Rounds rounds = new Rounds(loop, 100_000_000, () -> {
        timesMs.add(loop.wallClockMs() - beginMs);
        return task.getAsLong();
    });

    @BeforeEach
    void start() {
        rounds.start();
    }

    @Test
    void sleepsUntilTheTaskIsDue() {
        loop.advanceMs(25_000);

        assertThat(timesMs).containsExactly(100L, 10_100L, 20_100L);
    }

    @Test
    void afterAChangeItRunsAsIfItHadNeverSlept() {
        loop.advanceMs(1_030);
        rounds.wake();
        rounds.wake();
        loop.advanceMs(5_000);

        assertThat(timesMs).containsExactly(100L, 1_100L);
    }

    @Test
    void aChangeDuringARoundGetsAnotherOne() {
        task = () -> {
            task = () -> Rounds.REST_NANOS;
            rounds.wake();
            return Rounds.REST_NANOS;
        };
        loop.advanceMs(5_000);

        assertThat(timesMs).containsExactly(100L, 200L);
    }

    @Test
    void steadyChangesNeitherDelayNorHurryTheRounds() {
        for (int i = 0; i < 50; i++) {
            rounds.wake();
            loop.advanceMs(7);
        }

        assertThat(timesMs).containsExactly(100L, 200L, 300L);
    }

    @Test
    void continuesAfterAnExceptionAndEndsWhenClosed() {
        task = () -> {
            task = () -> 0;
            throw new IllegalStateException("planted");
        };
        assertThatThrownBy(() -> loop.advanceMs(100)).hasMessage("planted");
        loop.advanceMs(250);
        rounds.close();
        rounds.wake();
        loop.advanceMs(20_000);

        assertThat(timesMs).containsExactly(100L, 200L, 300L);
    }
}

package io.raftkv.kvserver.migration;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.raft.sim.SimFailure;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Runs {@link SplitSimulation}. {@code -Dsim.seeds=M -Dsim.first=N} selects the runs, and {@code -Dsim.seed=N} prints the events of one. */
@ExtendWith(QuietLog.class)
@Tag("simulation")
@Tag("full")
class SplitSimulationTest {
    @Test
    void splitsAndMergesKeepTheKeyspaceLinearizable() {
        Long traced = Long.getLong("sim.seed");
        if (traced != null) {
            new SplitSimulation(traced, System.out).run();
            return;
        }
        long first = Long.getLong("sim.first", 3);
        LongStream.range(first, first + Long.getLong("sim.seeds", 1)).forEach(SplitSimulationTest::run);
    }

    @Test
    void theSameSeedGivesTheSameRun() {
        SplitSimulation run = run(7);
        assertThat(run.mapVersion()).isGreaterThan(6);
        assertThat(run.history().operations()).isEqualTo(run(7).history().operations());
    }

    /** Seed 5 has no faults. The others have a single server. */
    @Test
    @Tag("soak")
    void furtherRunsPass() {
        LongStream.of(4, 5, 8).forEach(SplitSimulationTest::run);
    }

    static SplitSimulation run(long seed) {
        try {
            return new SplitSimulation(seed, null).run();
        } catch (SimFailure | RuntimeException e) {
            throw new SimFailure("-Dsim.seed=" + seed + " repeats this: " + e.getMessage(), e);
        }
    }
}

package io.raftkv.kvserver.migration;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.raft.sim.SimFailure;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Runs {@link TrySimulation}, with the properties of {@link SplitSimulationTest}. */
@ExtendWith(QuietLog.class)
@Tag("simulation")
@Tag("full")
class TrySimulationTest {
    @Test
    void writesThatChangeNothingAreLinearizable() {
        Long traced = Long.getLong("sim.seed");
        if (traced != null) {
            new TrySimulation(traced, System.out).run();
            return;
        }
        long first = Long.getLong("sim.first", 1);
        LongStream.range(first, first + Long.getLong("sim.seeds", 1)).forEach(TrySimulationTest::run);
    }

    @Test
    @Tag("soak")
    void theSameSeedGivesTheSameRun() {
        assertThat(run(1).operations()).hasSizeGreaterThan(200).isEqualTo(run(1).operations());
    }

    private static KeyspaceHistory run(long seed) {
        try {
            return new TrySimulation(seed, null).run();
        } catch (SimFailure | RuntimeException e) {
            throw new SimFailure("-Dsim.seed=" + seed + " repeats this: " + e.getMessage(), e);
        }
    }
}

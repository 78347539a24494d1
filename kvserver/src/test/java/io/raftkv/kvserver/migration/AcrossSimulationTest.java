package io.raftkv.kvserver.migration;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.raft.sim.SimFailure;
import java.util.EnumSet;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Runs {@link AcrossSimulation}, with the properties of {@link SplitSimulationTest}. */
@ExtendWith(QuietLog.class)
@Tag("simulation")
class AcrossSimulationTest {
    @Test
    void bothPortsAreStrictlySerializable() {
        Long traced = Long.getLong("sim.seed");
        if (traced != null) {
            new AcrossSimulation(traced, System.out).run();
            return;
        }
        long first = Long.getLong("sim.first", 1);
        LongStream.range(first, first + Long.getLong("sim.seeds", 1)).forEach(AcrossSimulationTest::run);
    }

    /** Seed 2 flushes, and seed 5 has no faults. */
    @Test
    @Tag("full")
    void furtherRunsPassAndRepeat() {
        assertThat(run(5).history().operations()).hasSizeGreaterThan(200);
        assertThat(run(2).history().operations()).isEqualTo(run(2).history().operations());
    }

    @Test
    @Tag("full")
    void shardsMoveWhileTransactionsAreOpen() {
        AcrossSimulation run = run(4);
        Set<MoveEvent> reached = EnumSet.copyOf(run.cluster().reached);
        // Each fourth seed moves shards. A change of the server can change what it reaches.
        for (long seed = 8; seed <= 40 && reached.size() < MoveEvent.values().length; seed += 4) {
            reached.addAll(run(seed).cluster().reached);
        }
        assertThat(reached).containsExactly(MoveEvent.values());
        assertThat(run.history().operations())
                .hasSizeGreaterThan(100)
                .isEqualTo(run(4).history().operations());
    }

    private static AcrossSimulation run(long seed) {
        try {
            return new AcrossSimulation(seed, null).run();
        } catch (SimFailure | RuntimeException e) {
            throw new SimFailure("-Dsim.seed=" + seed + " repeats this: " + e.getMessage(), e);
        }
    }
}

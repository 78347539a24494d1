package io.raftkv.kvserver.migration;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.protocol.Change;
import io.raftkv.raft.sim.SimFailure;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Runs {@link FeedSimulation}, with the properties of {@link SplitSimulationTest}. */
@ExtendWith(QuietLog.class)
@Tag("simulation")
@Tag("full")
class FeedSimulationTest {

    @Test
    void readersRebuildTheStateOfTheModel() {
        Long traced = Long.getLong("sim.seed");
        if (traced != null) {
            new FeedSimulation(traced, System.out).run();
            return;
        }
        long first = Long.getLong("sim.first", 1);
        LongStream.range(first, first + Long.getLong("sim.seeds", 1)).forEach(FeedSimulationTest::run);
    }

    /** Seed 2 flushes. */
    @Test
    @Tag("soak")
    void aRunWithFlushesRepeats() {
        List<Change> changes = run(2);

        assertThat(changes).extracting(Change::event).contains("set", "mset", "rename", "del", Change.FLUSH);
        assertThat(run(2).stream().map(Change::toReply))
                .isEqualTo(changes.stream().map(Change::toReply).toList());
    }

    private static List<Change> run(long seed) {
        try {
            return new FeedSimulation(seed, null).run();
        } catch (SimFailure | RuntimeException e) {
            throw new SimFailure("-Dsim.seed=" + seed + " repeats this: " + e.getMessage(), e);
        }
    }
}

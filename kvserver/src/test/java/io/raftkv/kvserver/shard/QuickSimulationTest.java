package io.raftkv.kvserver.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.raft.sim.Simulator;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A few runs for the quick build. The full tests have other seeds, and enough runs to check statistics. */
class QuickSimulationTest {
    @Test
    void commands() {
        run(Simulator.of(ShardWorkload::new, ShardSimulationTest.class));
    }

    private static void run(Simulator simulator) {
        assertThat(simulator.run(List.of(1_000L, 1_001L)).operations()).isGreaterThan(200);
    }
}

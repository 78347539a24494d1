package io.raftkv.coordinator.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.raft.sim.Simulator;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A few runs for the quick build. {@link CoordinatorSimulationTest} has other seeds, and enough runs to check statistics. */
@Tag("full")
@Tag("soak")
class QuickSimulationTest {
    @Test
    void staysConsistentWhileNodesFailAndAreReplaced() {
        Simulator simulator =
                Simulator.of(() -> new CoordinatorWorkload(new SimOperators.Counts()), CoordinatorSimulationTest.class);
        assertThat(simulator.run(List.of(1_000L, 1_001L, 1_002L)).operations()).isGreaterThan(500);
    }
}

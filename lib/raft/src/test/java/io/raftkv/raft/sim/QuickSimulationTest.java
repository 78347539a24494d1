package io.raftkv.raft.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.raft.sim.clients.KvWorkload;
import io.raftkv.raft.sim.clients.SessionWorkload;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A few runs of each workload for the quick build. The full tests have other seeds, and enough runs to check statistics. */
@Tag("simulation")
class QuickSimulationTest {
    @Test
    void commands() {
        run(Simulator.of(KvWorkload::new, SimulationTest.class), 4);
    }

    @Test
    @Tag("full")
    void sessions() {
        run(Simulator.of(SessionWorkload::new, SessionSimulationTest.class), 3);
    }

    @Test
    @Tag("full")
    void statesOnDisk() {
        run(Simulator.of(() -> new SessionWorkload(true), DurableStateSimulationTest.class), 2);
    }

    private static void run(Simulator simulator, int runs) {
        Report report =
                simulator.run(LongStream.range(1_000, 1_000 + runs).boxed().toList());
        assertThat(report.operations()).isGreaterThan(100L * runs);
    }
}

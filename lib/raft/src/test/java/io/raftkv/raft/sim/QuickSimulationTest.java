package io.raftkv.raft.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.raft.sim.clients.KvWorkload;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** A few runs for the quick build. The full tests have other seeds, and enough runs to check statistics. */
class QuickSimulationTest {
    @Test
    void commands() {
        run(Simulator.of(KvWorkload::new, SimulationTest.class), 4);
    }

    private static void run(Simulator simulator, int runs) {
        Report report =
                simulator.run(LongStream.range(1_000, 1_000 + runs).boxed().toList());
        assertThat(report.operations()).isGreaterThan(100L * runs);
    }
}

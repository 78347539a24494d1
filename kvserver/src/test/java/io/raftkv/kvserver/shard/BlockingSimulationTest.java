package io.raftkv.kvserver.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.raft.sim.Report;
import io.raftkv.raft.sim.Simulator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Simulates clients that wait for elements of lists, with the faults of {@link ShardSimulationTest}. Each element is delivered once, or an
 * outcome is unknown.
 */
@Tag("full")
@Tag("simulation")
class BlockingSimulationTest {
    @Test
    void eachElementIsDeliveredOnceUnderFaults() throws Exception {
        Report report = Simulator.of(BlockingWorkload::new, BlockingSimulationTest.class)
                .run(6);
        System.out.println("blocking simulation: " + report + ", replies after a wait: " + BlockingWorkload.waits());
        assertThat(report.operations()).isGreaterThan(200L * report.runs());
        assertThat(BlockingWorkload.waits()).isGreaterThan(20L * report.runs());
        if (report.runs() >= 5) {
            assertThat(report.leaderChanges()).isGreaterThan(5L * report.runs());
        }
    }
}

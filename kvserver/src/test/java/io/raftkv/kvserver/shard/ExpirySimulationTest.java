package io.raftkv.kvserver.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.raft.sim.Report;
import io.raftkv.raft.sim.Simulator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Simulates the expiry of keys with wrong clocks and the faults of {@link ShardSimulationTest}. Requests pass through {@link ShardService}. */
@Tag("full")
class ExpirySimulationTest {
    @Test
    void keysExpireAtTheirDeadlinesUnderFaults() throws Exception {
        Report report =
                Simulator.of(ExpiryWorkload::new, ExpirySimulationTest.class).run(20);
        System.out.println("expiry simulation: " + report);
        assertThat(report.operations()).isGreaterThan(500L * report.runs());
        if (report.runs() >= 20) {
            assertThat(report.leaderChanges()).isGreaterThan(5L * report.runs());
            assertThat(report.snapshotInstalls()).isPositive();
        }
    }
}

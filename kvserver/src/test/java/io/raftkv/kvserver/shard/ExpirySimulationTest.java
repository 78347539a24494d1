package io.raftkv.kvserver.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.raft.sim.Report;
import io.raftkv.raft.sim.Simulator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Simulates the expiry of keys and fields with wrong clocks and the faults of {@link ShardSimulationTest}. Requests pass through {@link ShardService}. */
@Tag("full")
@Tag("simulation")
class ExpirySimulationTest {
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void keysAndFieldsExpireAtTheirDeadlinesUnderFaults(boolean usesFields) throws Exception {
        Report report = Simulator.of(() -> new ExpiryWorkload(usesFields), ExpirySimulationTest.class)
                .run(5);
        System.out.println("expiry simulation: " + report);
        assertThat(report.operations()).isGreaterThan(500L * report.runs());
        if (report.runs() >= 5) {
            assertThat(report.leaderChanges()).isGreaterThan(5L * report.runs());
            assertThat(report.snapshotInstalls()).isPositive();
        }
    }
}

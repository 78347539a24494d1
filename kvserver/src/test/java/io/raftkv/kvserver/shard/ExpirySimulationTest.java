package io.raftkv.kvserver.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.raft.sim.Report;
import io.raftkv.raft.sim.Simulator;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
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

    /** In this seed, the clocks are behind the cluster time, and a leader steps down before it serves a confirmed {@code PTTL}. */
    @Test
    void aFormerLeaderReadsByItsOwnTime() {
        Report report = Simulator.of(() -> new ExpiryWorkload(false), ExpirySimulationTest.class)
                .run(List.of(60L));
        assertThat(report.leaderChanges()).isPositive();
    }
}

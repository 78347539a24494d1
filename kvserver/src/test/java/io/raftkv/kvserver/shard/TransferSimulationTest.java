package io.raftkv.kvserver.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.raft.sim.Report;
import io.raftkv.raft.sim.Simulator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Simulates transactions with WATCH, scripts and blocking commands that move values between keys, with the faults of {@link
 * ShardSimulationTest}.
 */
@Tag("full")
@Tag("simulation")
class TransferSimulationTest {
    @Test
    void nothingIsLostOrDoubledBetweenKeysUnderFaults() throws Exception {
        Report report = Simulator.of(TransferWorkload::new, TransferSimulationTest.class)
                .run(6);
        System.out.println("transfer simulation: " + report + ", transactions: " + TransferWorkload.executed()
                + ", ended by WATCH: " + TransferWorkload.refused());
        assertThat(report.operations()).isGreaterThan(200L * report.runs());
        assertThat(TransferWorkload.executed()).isGreaterThan(20L * report.runs());
        assertThat(TransferWorkload.refused()).isGreaterThan(5L * report.runs());
        if (report.runs() >= 5) {
            assertThat(report.leaderChanges()).isGreaterThan(5L * report.runs());
            assertThat(report.snapshotInstalls()).isPositive();
        }
    }
}

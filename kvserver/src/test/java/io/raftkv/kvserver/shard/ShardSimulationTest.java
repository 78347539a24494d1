package io.raftkv.kvserver.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.raft.sim.Report;
import io.raftkv.raft.sim.Simulator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Simulates shards with crashes, partitions, slow disks and membership changes. In half of the runs leaders read by lease, while
 * processes pause and clocks are up to 5 % wrong.
 */
@Tag("full")
@Tag("simulation")
class ShardSimulationTest {
    @Test
    void redisCommandsAreLinearizableUnderFaults() throws Exception {
        Report report =
                Simulator.of(ShardWorkload::new, ShardSimulationTest.class).run(6);
        System.out.println("shard simulation: " + report + ", reads by lease: " + report.leaseReads()
                + ", sent again in sessions: " + ShardWorkload.repetitions());
        assertThat(ShardWorkload.repetitions()).isGreaterThan(20L * report.runs());
        assertThat(report.operations()).isGreaterThan(500L * report.runs());
        if (report.runs() >= 5) {
            assertThat(report.snapshotInstalls()).isPositive();
            assertThat(report.crashes()).isPositive();
            assertThat(report.leaseReads()).isGreaterThan(100L * report.runs());
            assertThat(report.unknownOutcomes()).isPositive();
        }
    }
}

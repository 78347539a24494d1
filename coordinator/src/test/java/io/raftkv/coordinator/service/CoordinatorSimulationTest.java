package io.raftkv.coordinator.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.raft.sim.Report;
import io.raftkv.raft.sim.Simulator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Simulates coordinator nodes, except JGroups, on virtual time: with crashes, partitions, slow disks and changes of the nodes.
 */
@Tag("full")
@Tag("simulation")
class CoordinatorSimulationTest {
    @Test
    void staysConsistentWhileNodesFailAndAreReplaced() throws Exception {
        SimOperators.Counts counts = new SimOperators.Counts();
        Report report = Simulator.of(() -> new CoordinatorWorkload(counts), CoordinatorSimulationTest.class)
                .run(6);
        System.out.println("coordinator simulation: " + report + "; " + counts);
        assertThat(report.operations()).isGreaterThan(500L * report.runs());
        if (report.runs() >= 5) {
            assertThat(report.snapshotInstalls()).isPositive();
            assertThat(report.crashes()).isPositive();
            assertThat(report.unknownOutcomes()).isPositive();
            // About 60 % of the runs change the nodes.
            assertThat(counts.accepted.get()).isGreaterThan(2L * report.runs());
            assertThat(counts.joined.get()).isGreaterThan(report.runs() / 2);
            assertThat(counts.left.get()).isGreaterThan(report.runs());
            assertThat(counts.cancelled.get()).isPositive();
            assertThat(counts.refused.get()).isPositive();
            assertThat(counts.moved.get()).isPositive();
        }
    }
}

package io.raftkv.raft.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.raft.sim.clients.SessionWorkload;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Simulates state machines that keep their state on disk ({@link io.raftkv.raft.DurableState}). Half of the servers apply
 * commands on another thread. {@link Simulator} lists the system properties.
 */
@Tag("full")
@Tag("simulation")
class DurableStateSimulationTest {
    private static final Simulator SIMULATOR =
            Simulator.of(() -> new SessionWorkload(true), DurableStateSimulationTest.class);

    @Test
    void statesOnDiskSurviveAllFaults() throws Exception {
        Report report = SIMULATOR.run(6);
        System.out.printf(
                "durable states: %s%ndurable states: %d starts with a state on disk%n",
                report, report.sum(run -> run.statesKept));
        if (report.runs() < 5) {
            // Too few runs for shares.
            return;
        }
        assertThat(report.runsWith(run -> run.statesKept)).isGreaterThan(report.runs() / 2);
        assertThat(report.runsWith(run -> run.snapshotInstalls)).isGreaterThan(report.runs() / 4);
    }
}

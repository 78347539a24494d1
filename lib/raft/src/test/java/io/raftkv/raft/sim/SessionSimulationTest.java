package io.raftkv.raft.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.raft.sim.clients.SessionClient;
import io.raftkv.raft.sim.clients.SessionWorkload;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Checks that commands in sessions are executed exactly once under all faults; see {@link SessionClient}. {@link
 * Simulator} lists the system properties.
 */
@Tag("full")
@Tag("simulation")
class SessionSimulationTest {
    private static final Simulator SIMULATOR = Simulator.of(SessionWorkload::new, SessionSimulationTest.class);

    @Test
    void everyAcknowledgedCommandIsExecutedOnce() throws Exception {
        Report report = SIMULATOR.run(20);
        System.out.printf(
                "sessions: %s%nsessions: %d sessions, %d expired under their clients, %d commands done, %d copies%n",
                report,
                report.sum(run -> run.sessions),
                report.sum(run -> run.sessionsLost),
                report.sum(run -> run.sessionCommands),
                report.sum(run -> run.repeatedSessionCommands));
        if (report.runs() < 20) {
            // Too few runs for shares.
            return;
        }
        assertThat(report.sum(run -> run.sessionCommands) / report.runs())
                .as("commands done in sessions in a run")
                .isGreaterThan(100);
        assertThat(report.runsWith(run -> run.repeatedSessionCommands)).isGreaterThan(report.runs() / 2);
        assertThat(report.runsWith(run -> run.sessionsLost)).isGreaterThan(report.runs() / 4);
    }
}

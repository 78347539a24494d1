package io.raftkv.coordinator.sim;

import io.raftkv.raft.sim.world.SimWorld;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;

/**
 * Runs a {@link ServiceSimulation} on {@link SlowNodes}, and kills a client now and then. A running client must keep its session. That of a dead
 * one must end within its time-out plus the pauses, while the leader stays.
 */
final class SessionChecks {
    private static final int STEP_MS = 10;
    /** For the ticks of the leader, a round trip, and the commit of the end. */
    private static final int MARGIN_MS = 250;
    /** The clock of a {@link Machine} may be slow by a twentieth. */
    private static final double SLOW_CLOCK = 1.06;

    private final ServiceSimulation run;
    private final Map<Program, Long> sessions = new IdentityHashMap<>();
    private final List<Dead> dead = new ArrayList<>();

    private static final class Dead {
        long session;
        SimCoordinator leader;
        /** The time since the kill in which no node was delayed. */
        int awakeMs;
    }

    SessionChecks(long seed, PrintStream trace) {
        run = new ServiceSimulation(seed, trace, List.of(1_000, 2_000, 2_000, 4_000));
    }

    /** Returns how often each thing has happened. */
    Map<String, Long> run(SlowNodes kind) {
        Map<String, Long> counts = run.run(() -> run.world.after(SimWorld.seconds(3), () -> {
            kind.begin(run);
            SlowNodes.repeat(run, SimWorld.seconds(7), this::killClient);
            check();
        }));
        if (kind == SlowNodes.SLOW_SYNCS
                && (counts.containsKey("warnings") || counts.containsKey("sessions SUSPENDED"))) {
            throw run.world.failure("a slow write has suspended a client");
        }
        return counts;
    }

    private void killClient() {
        Program victim = run.programs.get(run.world.random.nextInt(run.programs.size()));
        if (victim.sessionId() != 0) {
            Dead killed = new Dead();
            killed.session = victim.sessionId();
            killed.leader = run.node(run.leadingNode());
            dead.add(killed);
        }
        run.restart(victim);
    }

    private void check() {
        for (Program program : run.programs) {
            Long before = sessions.put(program, program.sessionId());
            if (before != null && before != 0) {
                program.expect("the session of a running client", program.sessionId(), before);
            }
        }
        boolean isAwake = SlowNodes.nodes(run).stream().noneMatch(SimCoordinator::isDelayed);
        dead.removeIf(killed -> !killed.leader.service.leads() || hasEnded(killed, isAwake ? STEP_MS : 0));
        run.world.after(SimWorld.millis(STEP_MS), this::check);
    }

    private boolean hasEnded(Dead killed, int awakeMs) {
        if (killed.leader.state.session(killed.session) == null) {
            run.count("sessions ended in time");
            return true;
        }
        killed.awakeMs += awakeMs;
        if (killed.awakeMs > SLOW_CLOCK * run.sessionTimeoutMs + MARGIN_MS) {
            throw run.world.failure(
                    "a dead client still has its session after " + killed.awakeMs + " ms without pauses");
        }
        return false;
    }
}

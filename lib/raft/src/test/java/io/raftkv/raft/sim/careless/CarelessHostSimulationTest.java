package io.raftkv.raft.sim.careless;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.raft.sim.Logging;
import io.raftkv.raft.sim.SimFailure;
import io.raftkv.raft.sim.world.SimWorld;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs the library inside a careless program. {@code -Dsim.seeds=N} sets the number of runs, and {@code -Dsim.seed=N} executes one
 * run and prints its events.
 */
@Tag("full")
@Tag("simulation")
class CarelessHostSimulationTest {
    private static final int SEEDS = 50;

    @Test
    void replicasStayEqualOrStopAndEveryCallEnds() throws IOException {
        Logging.silence();
        Long chosen = Long.getLong("sim.seed");
        if (chosen != null) {
            new CarelessRun(new SimWorld(chosen, System.out)).run();
            return;
        }
        Map<String, Integer> counts = new TreeMap<>();
        for (long seed = 1; seed <= Integer.getInteger("sim.seeds", SEEDS); seed++) {
            try {
                new CarelessRun(new SimWorld(seed, null))
                        .run()
                        .forEach((event, count) -> counts.merge(event, count, Integer::sum));
            } catch (Throwable found) {
                throw new SimFailure("repeat it with -Dsim.seed=" + seed + ": " + found, found);
            }
        }
        System.out.println("careless hosts: " + counts);
        assertThat(counts).containsKeys("replica stopped", "close inside a callback");
        assertThat(List.of(
                        "apply",
                        "save",
                        "restore",
                        "canApply",
                        "decode",
                        "query",
                        "completion",
                        "listener",
                        "link",
                        "metrics",
                        "memory",
                        "onInvited"))
                .allSatisfy(callback ->
                        assertThat(counts).containsKeys("throw inside " + callback, "call inside " + callback));
        assertThat(List.of("propose", "forward", "read", "session", "takeSnapshot", "changeMembers"))
                .allSatisfy(call -> assertThat(counts).containsKeys(call + " succeeded", call + " failed"));
    }
}

package io.raftkv.raft.sim.careless;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.raft.sim.Logging;
import io.raftkv.raft.sim.SimFailure;
import io.raftkv.raft.sim.world.SimWorld;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs the library inside a careless program. {@code -Dsim.seeds=N} sets the number of runs, and {@code -Dsim.seed=N} executes one
 * run and prints its events.
 */
@Tag("full")
@Tag("simulation")
class CarelessHostSimulationTest {
    private static final int SEEDS = 20;

    private interface Run {
        Map<String, Integer> in(SimWorld world) throws IOException;
    }

    /** @param check gets how often each event occurred in all runs, unless one seed is chosen */
    private static void simulate(Run run, Consumer<Map<String, Integer>> check) throws IOException {
        Logging.silence();
        Long chosen = Long.getLong("sim.seed");
        if (chosen != null) {
            run.in(new SimWorld(chosen, System.out));
            return;
        }
        Map<String, Integer> counts = new TreeMap<>();
        for (long seed = 1; seed <= Integer.getInteger("sim.seeds", SEEDS); seed++) {
            try {
                run.in(new SimWorld(seed, null)).forEach((event, count) -> counts.merge(event, count, Integer::sum));
            } catch (Throwable found) {
                throw new SimFailure("repeat it with -Dsim.seed=" + seed + ": " + found, found);
            }
        }
        System.out.println("careless hosts: " + counts);
        check.accept(counts);
    }

    @Test
    void changedWrappersCodecsAndPeersStopReplicasBeforeTheyDiffer() throws IOException {
        simulate(world -> new ChangingRun(world).run(), counts -> assertThat(counts.keySet())
                .containsAll(ChangingRun.CAUSES)
                .contains("recovered", "enabled sessions", "enabled codec 2"));
    }

    @Test
    void replicasStayEqualOrStopAndEveryCallEnds() throws IOException {
        simulate(world -> new CarelessRun(world).run(), CarelessHostSimulationTest::assertEachMischief);
    }

    private static void assertEachMischief(Map<String, Integer> counts) {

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

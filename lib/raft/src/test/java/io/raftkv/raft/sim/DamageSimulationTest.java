package io.raftkv.raft.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.raft.sim.clients.KvWorkload;
import io.raftkv.raft.sim.clients.SessionWorkload;
import io.raftkv.raft.sim.faults.DiskDamage;
import io.raftkv.raft.sim.world.SimWorld;
import java.io.PrintStream;
import java.util.Arrays;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs with damaged disks (faults L11, L12). Properties: {@code sim.seeds} divided by 4 (default 15) runs of each kind,
 * starting with {@code sim.first}, or {@code sim.seed} to execute a single run and print it.
 */
@Tag("full")
@Tag("simulation")
class DamageSimulationTest {
    private static final int SEEDS = Math.max(4, Integer.getInteger("sim.seeds", 60) / 4);
    private static final long FIRST = Long.getLong("sim.first", 1);
    private static final Long SEED = Long.getLong("sim.seed");

    /** All damage is detected, no acknowledged entry is lost, and in the end all replicas are complete. */
    @Test
    void damageToAMinorityIsRepairedFromTheOthers() {
        RunCounters[] runs = run(DiskDamage.Extent.MINORITY);

        assertThat(sum(runs, run -> run.damagedDisks)).as("damaged disks").isGreaterThan(5L * runs.length);
        assertThat(sum(runs, run -> run.damagedReplicas)).as("damage found").isGreaterThan(2L * runs.length);
        assertThat(sum(runs, run -> run.recoveries)).as("recoveries").isGreaterThan(2L * runs.length);
        System.out.printf(
                "damage: %d restored disks, %d detected, %d damaged disks, %d recoveries in %d runs%n",
                sum(runs, run -> run.restoredDisks),
                sum(runs, run -> run.detectedRollbacks),
                sum(runs, run -> run.damagedDisks),
                sum(runs, run -> run.recoveries),
                runs.length);
        assertThat(sum(runs, run -> run.restoredDisks)).as("older copies").isGreaterThan(runs.length);
        assertThat(sum(runs, run -> run.detectedRollbacks))
                .as("detected rollbacks")
                .isGreaterThan(runs.length / 2);
    }

    /**
     * Replicas with damaged disks join and leave groups, and no acknowledged entry is lost. In half of the runs the state machines
     * keep their state on disk.
     */
    @Test
    void damageWhileMembersChangeIsRepaired() {
        RunCounters[] runs = run(DiskDamage.Extent.DURING_CHANGES);

        System.out.printf(
                "damage while members change: %d changes, %d moves, %d damaged disks, %d recoveries in %d runs%n",
                sum(runs, run -> run.changesDone),
                sum(runs, run -> run.movesDone),
                sum(runs, run -> run.damagedDisks),
                sum(runs, run -> run.recoveries),
                runs.length);
        assertThat(sum(runs, run -> run.recoveries)).as("recoveries").isGreaterThan(runs.length);
        assertThat(sum(runs, run -> run.changesDone)).as("changes").isGreaterThan(runs.length);
    }

    /** A group may lose its leader forever, but no reply is wrong. */
    @Test
    void damageToAMajorityElectsNoLeaderWithMissingEntries() {
        RunCounters[] runs = run(DiskDamage.Extent.ANY);

        assertThat(sum(runs, run -> run.damagedReplicas)).as("damage found").isGreaterThan(2L * runs.length);
    }

    private static RunCounters[] run(DiskDamage.Extent damage) {
        Logging.silence();
        LongStream seeds = SEED == null ? LongStream.range(FIRST, FIRST + SEEDS) : LongStream.of(SEED);
        return seeds.mapToObj(seed -> runOne(seed, damage)).toArray(RunCounters[]::new);
    }

    private static RunCounters runOne(long seed, DiskDamage.Extent damage) {
        PrintStream trace = SEED == null ? null : System.out;
        try {
            SimWorld world = new SimWorld(seed, trace);
            Function<SimWorld, RunSettings> settings = from -> RunSettings.of(from, damage);
            Simulation<?, ?> simulation = damage == DiskDamage.Extent.DURING_CHANGES
                    ? new Simulation<>(new SessionWorkload(seed % 2 == 0), world, settings)
                    : new Simulation<>(new KvWorkload(), world, settings);
            return simulation.run();
        } catch (Throwable found) {
            throw new SimFailure(
                    "seed " + seed + " with damage " + damage + ": " + found.getMessage()
                            + "\nrepeat it with: ./mvnw -pl lib/raft -am"
                            + " test -Dtest=DamageSimulationTest -Dsim.seed="
                            + seed,
                    found);
        }
    }

    private static long sum(RunCounters[] runs, ToLongFunction<RunCounters> field) {
        return Arrays.stream(runs).mapToLong(field).sum();
    }
}

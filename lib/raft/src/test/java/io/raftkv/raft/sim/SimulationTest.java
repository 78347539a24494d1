package io.raftkv.raft.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.raft.core.Effect.TransferStarted.Trigger;
import io.raftkv.raft.sim.clients.KvWorkload;
import io.raftkv.raft.sim.faults.MoveFaults.Kind;
import io.raftkv.raft.sim.faults.MoveFaults.Phase;
import io.raftkv.raft.sim.world.FaultyDisk;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToLongFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;

/** Runs many seeds with a small key-value store. {@link Simulator} lists the system properties. */
@Tag("simulation")
class SimulationTest {
    private static final Simulator SIMULATOR = Simulator.of(KvWorkload::new, SimulationTest.class);
    private static final int SEEDS = 120;
    /**
     * The minimum share of runs in which each kind of event must occur. A smaller share would mean that the faults have
     * too little effect.
     */
    private static final double BUSY_SHARE = 0.2;
    /**
     * The minimum share for rare events. Disks are damaged in a quarter of the runs only, and each run injects only
     * some of the faults.
     */
    private static final double RARE_SHARE = 0.05;
    /** The minimum number of each fault in each phase of a move, over {@link #RUNS_FOR_STRIKES}. The mean in the rarest phase is 11. */
    private static final int MIN_STRIKES = 3;

    private static final int RUNS_FOR_STRIKES = 500;

    @Test
    @Tag("full")
    void allPropertiesHoldUnderFaults() throws Exception {
        Report report = SIMULATOR.run(SEEDS);
        System.out.println("simulation: " + report);
        if (report.runs() < 20) {
            // Too few runs for statistics.
            return;
        }
        busy(report, "leader changes", run -> run.leaderChanges - 1);
        busy(report, "truncations", run -> run.truncations);
        busy(report, "snapshot installs", run -> run.snapshotInstalls);
        busy(report, "snapshot transfers", run -> run.snapshotTransfers);
        long resumed = report.sum(run -> run.resumedSnapshotTransfers);
        System.out.println("simulation: " + resumed + "  snapshot transfers continued after a restart");
        if (report.runs() >= 100) {
            assertThat(resumed).as("resumed transfers").isPositive();
        }
        busy(report, "crashes", run -> run.crashes);
        busy(report, "crashes with lost writes", run -> run.crashesWithLoss);
        busy(report, "unknown outcomes", run -> run.unknownOutcomes);
        busy(report, "configurations", run -> run.configurations);
        busy(report, "joint configurations", run -> run.jointConfigurations);
        busy(report, "finished changes of members", run -> run.changesDone);
        busy(report, "replicas that learned of their removal", run -> run.removals);
        busy(report, "removed and replaced replicas", run -> run.replicasDropped);
        busy(report, "goals of groups", run -> run.goals);
        busy(report, "moves begun", run -> run.movesBegun);
        busy(report, "moves aborted", run -> run.movesAborted, RARE_SHARE);
        busy(report, "moves done", run -> run.movesDone);
        for (Phase phase : Phase.values()) {
            for (Kind kind : Kind.values()) {
                checkOccurrences(report, phase, kind);
            }
        }
        busy(report, "damaged replicas", run -> run.damagedReplicas, RARE_SHARE);
        busy(report, "recoveries from damage", run -> run.recoveries, RARE_SHARE);
        busy(report, "disks restored from older copies", run -> run.restoredDisks, RARE_SHARE);
        busy(report, "detected rollbacks", run -> run.detectedRollbacks, RARE_SHARE);
        for (FaultyDisk.Failure kind : FaultyDisk.Failure.values()) {
            busy(report, "I/O errors of kind " + kind, run -> run.diskErrors[kind.ordinal()], RARE_SHARE);
        }
        busy(report, "starts refused for an I/O error", run -> run.startsRefused, RARE_SHARE);
        busy(report, "failed calls to open a group that were repeated", run -> run.opensRepeated, RARE_SHARE);
        busy(report, "servers stopped by an I/O error", run -> run.stopsByDisk, RARE_SHARE);
        busy(report, "full disks", run -> run.fullDisks, RARE_SHARE);
        busy(report, "proposals refused without disk space", run -> run.refusedWithoutSpace, RARE_SHARE);
        busy(report, "reads by replicas that do not lead", run -> run.followerReads);
        busy(report, "forwarded proposals", run -> run.forwards);
        busy(report, "reads by a lease", run -> run.leaseReads);
        busy(
                report,
                "leadership transfers to preferred leaders",
                run -> run.leadershipTransfers.getOrDefault(Trigger.PREFERRED, 0L),
                RARE_SHARE);
        for (Trigger trigger : Trigger.values()) {
            long transfers = report.sum(run -> run.leadershipTransfers.getOrDefault(trigger, 0L));
            System.out.println("simulation: " + transfers + " leadership transfers because of " + trigger);
            if (report.runs() >= 100) {
                assertThat(transfers)
                        .as("leadership transfers because of " + trigger)
                        .isPositive();
            }
        }
        busy(report, "stalled disks", run -> run.diskStalls, RARE_SHARE);
        busy(report, "leaderships transferred before a shutdown", run -> run.drainedGroups, RARE_SHARE);
        System.out.printf(
                "simulation: %d replicas hibernated, %d woke up%n",
                report.sum(run -> run.hibernations), report.sum(run -> run.wakeUps));
        assertThat(report.sum(run -> run.wakeUps)).as("replicas that woke up").isPositive();
        assertThat(report.sum(run -> run.pauses)).as("detected pauses").isPositive();
        assertThat(report.operations() / report.simulatedSeconds())
                .as("operations per second")
                .isGreaterThan(20);
        if (report.runs() >= 100) {
            assertThat(report.simulatedSeconds() / report.faults())
                    .as("seconds per fault")
                    .isLessThan(6);
        }
    }

    private static void checkOccurrences(Report report, Phase phase, Kind kind) {
        long strikes = report.sum(run -> run.moveFaults[phase.ordinal()][kind.ordinal()]);
        System.out.printf("simulation: %d times %s in phase %s%n", strikes, kind, phase);
        if (report.runs() >= RUNS_FOR_STRIKES) {
            assertThat(strikes).as(kind + " in phase " + phase).isGreaterThanOrEqualTo(MIN_STRIKES);
        }
    }

    /** Each of these seeds has found a bug. */
    @Test
    @DisabledIfSystemProperty(named = "sim.seed", matches = ".+")
    void seedsOfFixedBugsPass() throws Exception {
        List<Long> seeds = new ArrayList<>();
        for (String line : resource("/sim/seeds.txt").split("\n")) {
            if (!line.isBlank() && !line.startsWith("#")) {
                seeds.add(Long.parseLong(line.split(" ")[0]));
            }
        }
        assertThat(seeds).isNotEmpty();
        assertThat(SIMULATOR.run(seeds).runs()).isEqualTo(seeds.size());
    }

    @Test
    @DisabledIfSystemProperty(named = "sim.seed", matches = ".+")
    void theSameSeedGivesTheSameRun() {
        for (long seed = 1; seed <= 3; seed++) {
            assertThat(SIMULATOR.traceHash(seed)).isEqualTo(SIMULATOR.traceHash(seed));
        }
    }

    /** Detects a dependency on identity hash codes, which differ between processes. */
    @Test
    @DisabledIfSystemProperty(named = "sim.seed", matches = ".+")
    @Tag("full")
    void anotherProcessGivesTheSameRun() throws Exception {
        Process other = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:+UseSerialGC",
                        "-cp",
                        System.getProperty("java.class.path"),
                        SimulationTest.class.getName())
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        String hashes = new String(other.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(hashes.strip()).endsWith(hashes());
    }

    public static void main(String[] args) {
        System.out.println(hashes());
    }

    private static String hashes() {
        return SIMULATOR.traceHash(4) + " " + SIMULATOR.traceHash(5);
    }

    private static String resource(String name) throws IOException {
        try (InputStream in = SimulationTest.class.getResourceAsStream(name)) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    private static void busy(Report report, String what, ToLongFunction<RunCounters> field) {
        busy(report, what, field, BUSY_SHARE);
    }

    private static void busy(Report report, String what, ToLongFunction<RunCounters> field, double share) {
        long with = report.runsWith(field);
        System.out.printf("simulation: %d %s, in %d of %d runs%n", report.sum(field), what, with, report.runs());
        // A few runs are too few for a share.
        assertThat(report.runs() < 100 ? 1 : (double) with / report.runs())
                .as("share of runs with " + what)
                .isGreaterThanOrEqualTo(share);
    }
}

package io.raftkv.raft.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.raft.sim.clients.KvWorkload;
import io.raftkv.raft.sim.faults.DiskDamage;
import io.raftkv.raft.sim.faults.Fault;
import io.raftkv.raft.sim.world.SimWorld;
import java.lang.management.ManagementFactory;
import java.util.EnumSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Measures the cost of a simulated second with 3 servers, 20 operations per second, all faults and all checks. {@code
 * -Dsim.bench=N} measures N runs.
 */
class SimulationSpeedTest {
    private static final int RUNS = Integer.getInteger("sim.bench", 5);
    /** A larger number would mean that idle servers cause too many events. */
    private static final long MAX_EVENTS_PER_SECOND = 700;

    @Test
    @Tag("full")
    void aSimulatedSecondHasFewEvents() {
        Logging.silence();
        // The first half only warms up the compiler.
        RunCounters all = new RunCounters();
        long cpuNanos = 0;
        for (int seed = 1; seed <= RUNS; seed++) {
            long before = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
            RunCounters run =
                    new Simulation<>(new KvWorkload(), new SimWorld(seed, null), SimulationSpeedTest::settings).run();
            if (seed > RUNS / 2) {
                cpuNanos += ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() - before;
                all.events += run.events;
                all.operations += run.operations;
                all.simulatedNanos += run.simulatedNanos;
            }
        }
        double seconds = all.simulatedNanos / 1e9;
        System.out.printf(
                "simulation: %.0f simulated s per s and core; %.0f events and %.1f operations per simulated s%n",
                (double) all.simulatedNanos / cpuNanos, all.events / seconds, all.operations / seconds);
        assertThat(all.events / seconds).as("events per simulated second").isLessThan(MAX_EVENTS_PER_SECOND);
    }

    private static RunSettings settings(SimWorld world) {
        // Members change, and small groups cannot repair damaged disks.
        EnumSet<Fault> faults = EnumSet.complementOf(EnumSet.of(Fault.DISK_DAMAGE, Fault.DISK_ROLLBACK));
        return new RunSettings(
                3,
                3,
                false,
                1,
                1,
                6,
                220,
                false,
                0,
                faults,
                1,
                1,
                true,
                1,
                true,
                3000,
                500,
                0,
                2000,
                2000,
                8,
                16 << 20,
                32 << 10,
                1000,
                4 << 10,
                4000,
                4,
                1 << 20,
                1 << 20,
                0.1,
                1000,
                60,
                DiskDamage.Extent.SOMETIMES,
                true,
                // Clients with leases read continuously.
                false,
                false);
    }
}

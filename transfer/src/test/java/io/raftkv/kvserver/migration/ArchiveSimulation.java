package io.raftkv.kvserver.migration;

import io.raftkv.raft.sim.world.SimWorld;
import io.raftkv.transfer.archive.Archiver;
import io.raftkv.transfer.archive.BaseRun;
import io.raftkv.transfer.archive.Catalog;
import io.raftkv.transfer.archive.MemoryStore;
import io.raftkv.transfer.archive.Rebuilt;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/**
 * One run in which an archiver follows {@link Payments}, splits, merges and faults. Its uploads fail, and it is killed. Then random times are
 * rebuilt, and compared with the model. One run in 8 has no faults, and its archive must have no gap.
 *
 * <p>This class is in the package of {@link SimulatedCluster}, which comes with the tests of kvserver.
 */
final class ArchiveSimulation {
    private static final long BUSY_NANOS = SimWorld.seconds(3);
    private static final int CLIENTS = 4;
    private static final int RESTORES = 40;
    private static final long BASE_AGE_MS = 700;
    /** Cluster time follows the clocks of a majority, and these differ. */
    private static final long ERROR_MS = 3 * SimulatedServer.CLOCK_ERROR_MS;

    final MemoryStore store = new MemoryStore();
    final List<String> gaps = new ArrayList<>();

    private final SimWorld world;
    private final SimulatedCluster cluster;
    private final SimulatedLogs logs;
    private final Payments payments;
    private final long seed;

    private Archiver archiver;
    private BaseRun bases;

    /** @param trace receives the events, or null */
    ArchiveSimulation(long seed, PrintStream trace) {
        this.seed = seed;
        world = new SimWorld(seed, trace);
        cluster = AcrossSimulation.sharing(world, 2 + world.random.nextInt(2));
        logs = new SimulatedLogs(cluster);
        payments = new Payments(cluster);
    }

    /** Throws a {@link io.raftkv.raft.sim.SimFailure} if a check fails. */
    ArchiveSimulation run(Path folder) {
        long endNanos = world.nowNanos() + BUSY_NANOS;
        if (seed % 8 != 5) {
            SplitFaults.start(cluster, endNanos);
            store.fates = () -> world.chance(0.85)
                    ? MemoryStore.Fate.STORED
                    : MemoryStore.Fate.values()[1 + world.random.nextInt(2)];
        }
        IntStream.range(0, CLIENTS).forEach(client -> payments.addClient(endNanos));
        do {
            step();
        } while (!cluster.hasFaults && !archiver.covers());
        SplitSimulation.operate(cluster, 100, endNanos);
        if (!cluster.hasFaults) {
            world.run(BUSY_NANOS / 3); // New shards take snapshots before the archiver finds them.
        }
        while (world.nowNanos() < endNanos) {
            world.run(world.exponential(SimWorld.millis(60)));
            archiver = cluster.hasFaults && world.chance(0.05) ? null : archiver;
            step();
        }
        long endMs = world.rightTimeMs() + SimulatedLogs.MAX_SKEW_MS;
        for (int steps = 0; store.catalog().lastCoveredMs() < endMs; steps++) {
            if (steps == 1_000) {
                throw world.failure("liveness: the archive does not reach the end");
            }
            world.run(SimWorld.millis(30));
            step();
        }
        if (!cluster.hasFaults && !gaps.isEmpty()) {
            throw world.failure("without any fault, the archive has a gap: " + gaps);
        }
        List<Catalog.Span> spans = store.catalog().spans();
        for (int i = 0; i < RESTORES; i++) {
            Catalog.Span span = spans.get(world.random.nextInt(spans.size()));
            // The first and the last time of a span have the smallest windows.
            check(
                    i % 8 == 0 ? span.fromMs() : i % 8 == 1 ? span.toMs() : world.between(span.fromMs(), span.toMs()),
                    folder);
        }
        return this;
    }

    /** Makes a round, and saves at most one snapshot. So rounds go on while bases are taken. */
    private void step() {
        try {
            if (archiver == null) {
                bases = null;
                archiver = new Archiver(logs, store, world.rightTimeMs(), gaps::add);
            }
            archiver.round();
            bases = bases == null || !archiver.canUse(bases) ? archiver.dueBases(BASE_AGE_MS) : bases;
            if (bases != null) {
                bases.step(logs, store);
                if (bases.isDone()) {
                    archiver.finish(bases);
                    bases = null;
                }
            }
        } catch (IOException e) {
            world.trace(() -> "the archiver repeats its step: " + e);
        }
    }

    private void check(long timeMs, Path folder) {
        try {
            Rebuilt rebuilt = Rebuilt.at(store, timeMs, folder, 1L << 30);
            payments.check(rebuilt.values, timeMs - SimulatedLogs.MAX_SKEW_MS - ERROR_MS, timeMs + ERROR_MS);
            if (rebuilt.result.sharedDatabase() != 0) {
                throw world.failure("at " + timeMs + ", database 0 is not shared");
            }
        } catch (IOException e) {
            throw world.failure("the restore of " + timeMs + " has failed: " + e.getMessage());
        }
    }
}

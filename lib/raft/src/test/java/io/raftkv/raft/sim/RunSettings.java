package io.raftkv.raft.sim;

import io.raftkv.raft.sim.cluster.GroupGoals;
import io.raftkv.raft.sim.faults.DiskDamage;
import io.raftkv.raft.sim.faults.Fault;
import io.raftkv.raft.sim.world.SimWorld;
import java.util.EnumSet;
import java.util.Set;

/**
 * The settings of a run. Each seed selects a random subset of the faults and random sizes. If all faults occurred in
 * each run, they would hide bugs that need quiet phases.
 *
 * @param faultySeconds the duration of the faults; many short runs find more than few long ones, but not everything
 * @param naps whether clients send requests only half of the time, so that groups hibernate
 * @param prefersLeaders whether replicas have preferred leaders, which change from time to time
 * @param leases whether leaders may serve reads by lease
 * @param electionsDiffer whether election time-outs differ between starts of servers
 * @param moves whether groups follow goals ({@link GroupGoals}) instead of requests for changes, unless there is an
 *     {@link Embedder}
 * @param firstVoters the number of initial voters; the other servers join by changes of members
 */
public record RunSettings(
        int servers,
        int firstVoters,
        boolean moves,
        int maxJoining,
        int groups,
        int clients,
        double thinkMs,
        boolean hasQuietPhases,
        int hibernateAfterMs,
        Set<Fault> faults,
        double networkDelayMs,
        double bulkDelayMs,
        boolean reorders,
        double forceMs,
        boolean clocksDrift,
        int snapshotEveryBytes,
        int tailBytes,
        int lagBytes,
        int cacheBytes,
        int maxAppendBytes,
        int maxInflight,
        int maxPeerQueueBytes,
        int segmentBytes,
        int maxSegments,
        int preallocateBytes,
        int snapshotChunkBytes,
        int snapshotWindowChunks,
        int snapshotBytesPerSecond,
        int applyBudgetBytes,
        double applyMs,
        int bootEpochMs,
        double faultySeconds,
        DiskDamage.Extent damage,
        boolean prefersLeaders,
        boolean leases,
        boolean electionsDiffer) {
    /** Returns a limit that runs with slow state machines reach. */
    public int maxUnappliedBytes() {
        return cacheBytes > 1 << 16 ? 16 << 20 : 1000;
    }

    public static RunSettings of(SimWorld world) {
        return of(world, DiskDamage.Extent.SOMETIMES);
    }

    public static RunSettings of(SimWorld world, DiskDamage.Extent damage) {
        Set<Fault> faults = EnumSet.noneOf(Fault.class);
        for (Fault fault : Fault.values()) {
            if (world.chance(0.7)) {
                faults.add(fault);
            }
        }
        boolean changesMembers = (world.chance(0.6) && damage == DiskDamage.Extent.SOMETIMES)
                || damage == DiskDamage.Extent.DURING_CHANGES;
        boolean moves = changesMembers && world.chance(0.6);
        // Leaves enough servers for a complete replacement.
        int firstVoters = moves || world.chance(0.6) ? 3 : 5;
        if (changesMembers) {
            faults.add(Fault.CHANGE_MEMBERS);
        } else {
            faults.remove(Fault.CHANGE_MEMBERS);
            faults.remove(Fault.ABORT_CHANGE);
        }
        if (changesMembers) {
            // A group with few members can lose the majority of its undamaged disks.
            faults.remove(Fault.DISK_DAMAGE);
            faults.remove(Fault.DISK_ROLLBACK);
        }
        if (damage != DiskDamage.Extent.SOMETIMES) {
            faults.remove(Fault.DISK_ERROR);
            faults.remove(Fault.FULL_DISK);
        }
        if (faults.isEmpty()) {
            faults.add(Fault.CRASH_ONE);
        }
        int groups = world.chance(0.3) ? 2 : 1;
        return new RunSettings(
                servers(world, changesMembers, moves, firstVoters),
                firstVoters,
                moves,
                pick(world, 1, 1, 7),
                groups,
                pick(world, 6, 8, 12),
                150,
                world.chance(0.4),
                pick(world, 0, 500, 1500),
                faults,
                pick(world, 0.3, 1, 5),
                pick(world, 0.3, 5, 50),
                world.chance(0.4),
                pick(world, 0.2, 1, 4),
                world.chance(0.5),
                pick(world, 1000, 3000, 10_000),
                pick(world, 0, 500, 4000),
                pick(world, 0, 0, 2000, 20_000),
                pick(world, 0, 2000, 1 << 20),
                pick(world, 100, 2000, 256 << 10),
                pick(world, 2, 8, 256),
                pick(world, 500, 16 << 20),
                pick(world, 8 << 10, 32 << 10, 256 << 10),
                pick(world, 2, 4, 1000),
                pick(world, 0, 4 << 10),
                pick(world, 20, 100, 256 << 10),
                pick(world, 1, 4, 16),
                pick(world, 20_000, 200_000, 1 << 30),
                pick(world, 1, 1 << 20),
                pick(world, 0.002, 0.1, 2, 10),
                pick(world, 300, 1000, 5000),
                pick(world, 15, 30, 60),
                damage,
                world.chance(0.5),
                world.chance(0.5),
                world.chance(0.5));
    }

    private static int servers(SimWorld world, boolean changesMembers, boolean moves, int firstVoters) {
        if (moves) {
            return 6 + world.random.nextInt(2);
        }
        return changesMembers ? 5 + world.random.nextInt(3) : firstVoters;
    }

    private static int pick(SimWorld world, int... choices) {
        return choices[world.random.nextInt(choices.length)];
    }

    private static double pick(SimWorld world, double... choices) {
        return choices[world.random.nextInt(choices.length)];
    }
}

package io.raftkv.raft.sim;

import io.raftkv.raft.core.Effect.TransferStarted.Trigger;
import io.raftkv.raft.sim.faults.MoveFaults;
import io.raftkv.raft.sim.world.FaultyDisk;
import java.util.EnumMap;
import java.util.Map;

/** Counts the events of a run. */
public final class RunCounters {
    public long leaderChanges;
    public long truncations;
    public long snapshotInstalls;
    public long snapshotsTaken;
    /** Starts of replicas whose state was on disk. */
    public long statesKept;

    public long snapshotTransfers;
    public long resumedSnapshotTransfers;
    public long crashes;
    public long crashesWithLoss;
    public long faults;
    public long configurations;
    public long jointConfigurations;
    public long changesDone;
    public long goals;
    public long movesBegun;
    public long movesAborted;
    public long movesDone;
    /** The injected faults, by phase of a move and fault. */
    public final long[][] moveFaults = new long[MoveFaults.Phase.values().length][MoveFaults.Kind.values().length];

    public long removals;
    public long pauses;
    public long replicasDropped;
    public long damagedDisks;
    /** The failed disk operations, by kind. */
    public final long[] diskErrors = new long[FaultyDisk.Failure.values().length];

    public long startsRefused;
    /** The failed and repeated calls to open a group. */
    public long opensRepeated;

    public long stopsByDisk;
    public long fullDisks;
    public long refusedWithoutSpace;
    public long restoredDisks;
    public long detectedRollbacks;
    public long damagedReplicas;
    public long recoveries;
    public long hibernations;
    public long wakeUps;
    /** The successful leadership transfers, by trigger. */
    public final Map<Trigger, Long> leadershipTransfers = new EnumMap<>(Trigger.class);

    public long diskStalls;
    public long shutdowns;
    public long drainedGroups;
    public long operations;
    public long reads;
    public long followerReads;
    public long leaseReads;
    public long forwards;
    public long unknownOutcomes;
    public long sessions;
    public long sessionsLost;
    public long sessionCommands;
    public long repeatedSessionCommands;
    long events;
    long simulatedNanos;
}

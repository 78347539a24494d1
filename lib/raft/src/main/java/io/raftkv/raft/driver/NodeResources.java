package io.raftkv.raft.driver;

import io.raftkv.raft.RaftOptions;
import io.raftkv.raft.log.SharedLog;
import io.raftkv.raft.replica.Replica;
import io.raftkv.raft.replica.ReplicaMetrics.RequestTimes;
import io.raftkv.raft.rollback.BootHandshake;
import io.raftkv.raft.snapshot.SnapshotResources;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Resources that all replicas of a node share. Threads: any.
 *
 * @param requestTimes how long the requests of all replicas take
 * @param transferring the replica that transfers leadership to its preferred leader now
 * @param isStopped whether the node was closed or has failed
 * @param onFailure stops the node
 */
record NodeResources(
        RaftNodeOptions options,
        DataFolder folder,
        SharedLog log,
        SnapshotResources snapshots,
        BootHandshake handshake,
        PeerLiveness liveness,
        PeerClocks clocks,
        MemoryBudget budget,
        TransitMemory transit,
        Shortages shortages,
        ReplayPermits replayPermits,
        RequestTimes requestTimes,
        AtomicReference<@Nullable Replica> transferring,
        BooleanSupplier isStopped,
        Consumer<Throwable> onFailure) {
    RaftOptions raft() {
        return options.raft();
    }
}

package io.raftkv.raft.driver;

import io.raftkv.raft.Configuration;
import io.raftkv.raft.EventLoop;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.StateMachine;
import io.raftkv.raft.core.GroupWrite.LogPosition;
import io.raftkv.raft.core.RaftCore;
import io.raftkv.raft.core.StoredLog;
import io.raftkv.raft.log.RecoveredGroup;
import io.raftkv.raft.log.SharedLog;
import io.raftkv.raft.replica.HostedMachine;
import io.raftkv.raft.rollback.RollbackGuard;
import java.io.IOException;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArraySet;
import org.jspecify.annotations.Nullable;

/** Opens, closes and drops the replicas of a node. {@link RaftNode} documents the methods. Threads: any. */
final class ReplicaOpener {
    private final NodeResources node;
    private final RaftNodeOptions options;
    private final DataFolder folder;
    private final SharedLog log;
    private final OpenReplicas replicas;
    private final List<LoopScheduler> schedulers;
    private final RollbackGuard rollbackGuard;
    private final ReleasedGroups released;
    /** The drops that are not durable in the log yet. */
    private final Queue<CompletableFuture<@Nullable Void>> drops = new ConcurrentLinkedQueue<>();

    private final Set<ReplicaDriver> ending = new CopyOnWriteArraySet<>();

    ReplicaOpener(
            NodeResources node, OpenReplicas replicas, List<LoopScheduler> schedulers, RollbackGuard rollbackGuard) {
        this.node = node;
        this.options = node.options();
        this.folder = node.folder();
        this.log = node.log();
        this.replicas = replicas;
        this.schedulers = schedulers;
        this.rollbackGuard = rollbackGuard;
        this.released = new ReleasedGroups(node);
    }

    /** See {@link RaftNode#incarnationOnDisk}. */
    long incarnationOnDisk(long groupId) {
        return replicas.opened().contains(groupId) ? released.incarnation(groupId) : folder.incarnation(groupId);
    }

    /** See {@link RaftNode#openGroup}. */
    ReplicaDriver open(long groupId, ReplicaId self, @Nullable Configuration genesis, StateMachine machine)
            throws IOException {
        if (self.server() != options.serverId()) {
            throw new IllegalArgumentException(self + " is not a replica of server " + options.serverId());
        }
        FormatGuard guard = new FormatGuard(groupId, machine);
        HostedMachine hosted = HostedMachine.of(guard);
        RecoveredGroup again = released.take(groupId);
        if (again != null) {
            folder.recovered().put(groupId, again);
        } else if (!replicas.opened().add(groupId)) {
            // The recovered state lacks what the replica has written since. It would forget its votes.
            throw new IllegalStateException(
                    "group " + groupId
                            + " was opened before, or is being dropped; wait for the end of the drop, or release the group first");
        }
        int storedLosses = rollbackGuard.storedLosses();
        LoopScheduler scheduler = LoopScheduler.of(groupId, schedulers);
        DataFolder.Start start;
        RaftCore core;
        try {
            checkIdentity(groupId, self);
            start = recover(groupId, self, genesis, guard);
            core = createCore(groupId, self, start.recovered(), scheduler.loop());
        } catch (Throwable e) {
            // The folder keeps the recovered votes and entries for the next call.
            replicas.opened().remove(groupId);
            throw e;
        }
        folder.opened(groupId);
        log.reopenGroup(groupId);
        // From here on, only the event loop uses the core.
        Set<ReplicaId> members = core.configuration().members();
        ReplicaDriver replica = new ReplicaDriver(node, scheduler, groupId, core, hosted, guard, start.notLoaded());
        replicas.put(groupId, replica);
        rollbackGuard.opened(groupId, storedLosses, () -> scheduler.loop().runInLoop(replica::recover));
        members.stream().filter(member -> !member.equals(self)).forEach(member -> node.handshake()
                .greet(member.server()));
        return replica;
    }

    private DataFolder.Start recover(
            long groupId, ReplicaId self, @Nullable Configuration genesis, StateMachine machine) throws IOException {
        boolean joins = Configuration.EMPTY.equals(genesis);
        if (joins) {
            folder.joins(groupId);
        }
        DataFolder.Start start = folder.recover(groupId, self.incarnation(), joins ? null : genesis, machine);
        // After the first configuration: a replica without one in the log was added by others.
        folder.createReplica(groupId, self.incarnation());
        return start;
    }

    private RaftCore createCore(long groupId, ReplicaId self, RaftCore.Recovered start, EventLoop loop) {
        RaftCore core = new RaftCore(
                groupId, self, options.raft(), random(options, groupId, loop.nowNanos()), start, loop.nowNanos());
        observeRecovery(groupId, core, start);
        return core;
    }

    private void observeRecovery(long groupId, RaftCore core, RaftCore.Recovered start) {
        // If the snapshot is newer than the log on disk, the core has replaced that log.
        LogPosition from = new LogPosition(core.firstIndex() - 1, core.termAt(core.firstIndex() - 1));
        StoredLog stored = from.equals(start.log().start()) ? start.log() : StoredLog.EMPTY;
        if (core.isRecovering()) {
            options.observer().recovering(groupId, core.self());
        }
        options.observer()
                .recovered(
                        groupId,
                        core.self(),
                        start.hardState(),
                        from,
                        () -> stored.isEmpty()
                                ? List.of()
                                : log.read(groupId, from.index() + 1, stored.lastIndex(), Long.MAX_VALUE));
    }

    /**
     * Returns the source of randomness of a group. It depends on the time, so that the run id of a replica differs after a restart,
     * even with the same seed.
     */
    static SplittableRandom random(RaftNodeOptions options, long groupId, long nowNanos) {
        long mixed = (options.seed() ^ nowNanos) * 0x9E3779B97F4A7C15L;
        return new SplittableRandom(mixed ^ groupId * 0xBF58476D1CE4E5B9L ^ options.serverId());
    }

    /** Checks that the data on disk belongs to this replica, and that the replica was not dropped. */
    private void checkIdentity(long groupId, ReplicaId self) throws IOException {
        RecoveredGroup found = folder.recovered().get(groupId);
        if (self.incarnation() <= log.dropped(groupId)) {
            throw new IOException("replica " + self + " of group " + groupId
                    + " was removed, and its data was deleted; open the replica with the next incarnation");
        }
        long incarnation = folder.incarnation(groupId);
        // After damage, the recovery mark may be all that is left of a replica. A later incarnation may replace it.
        boolean isReplaced = found == null && incarnation < self.incarnation();
        if (incarnation != 0 && incarnation != self.incarnation() && !isReplaced) {
            throw new IOException("the folder holds replica " + new ReplicaId(self.server(), incarnation) + " of group "
                    + groupId + ", not " + self + "; if the group has removed that replica, drop it first");
        }
    }

    private @Nullable ReplicaDriver remove(long groupId) {
        ReplicaDriver replica = replicas.remove(groupId);
        if (replica != null) {
            ending.add(replica);
            replica.stateClosed().thenRun(() -> ending.remove(replica));
        }
        return replica;
    }

    /** Returns the replicas that were closed or dropped, and whose state machines may still work. */
    List<ReplicaDriver> ending() {
        return List.copyOf(ending);
    }

    /** See {@link RaftNode#closeGroup}. */
    void close(long groupId) {
        ReplicaDriver replica = remove(groupId);
        if (replica != null) {
            replica.closeFromOutside("the group was closed");
            if (!node.isStopped().getAsBoolean()) {
                log.closeGroup(groupId);
            }
        }
    }

    /**
     * See {@link RaftNode#releaseGroup} and {@link RaftNode#discardState}.
     *
     * @param discard why the replica gives up its state; null to keep it
     */
    CompletionStage<@Nullable Void> release(long groupId, @Nullable String discard) {
        ReplicaDriver replica = remove(groupId);
        if (replica == null) {
            throw new IllegalStateException("group " + groupId + " is not open on this server");
        }
        return released.add(replica, LoopScheduler.of(groupId, schedulers), discard);
    }

    /** See {@link RaftNode#dropGroup}. */
    CompletionStage<@Nullable Void> drop(long groupId) {
        CompletionStage<@Nullable Void> release = released.remove(groupId);
        return release == null ? dropNow(groupId) : release.thenCompose(ended -> dropNow(groupId));
    }

    private CompletionStage<@Nullable Void> dropNow(long groupId) {
        CompletableFuture<@Nullable Void> done = new CompletableFuture<>();
        drops.add(done);
        if (node.isStopped().getAsBoolean()) {
            failPending();
            return done;
        }
        // The group cannot be opened before its data is deleted.
        boolean wasOpened = !replicas.opened().add(groupId);
        ReplicaDriver replica = remove(groupId);
        long incarnation = wasOpened ? 0 : folder.incarnation(groupId);
        if (incarnation > 0) {
            // The id may be known from a recovery mark only, and the log must remember it.
            folder.createReplica(groupId, incarnation);
        }
        // Always in a later task: the writes of the present loop iteration must be in the log before the group is
        // dropped from it.
        LoopScheduler.of(groupId, schedulers).loop().execute(() -> {
            if (replica != null) {
                replica.close("the group was dropped");
            }
            Runnable drop = () -> log.dropGroup(groupId, () -> {
                drops.removeIf(pending -> pending == done);
                options.fileExecutor().execute(() -> deleteFiles(groupId, done));
            });
            if (replica == null) {
                drop.run();
            } else {
                // A snapshot that is being written would be left behind.
                replica.replica().whenIdle(drop);
            }
        });
        return done;
    }

    /** Fails the drops and releases that wait for the log, because the node has stopped. */
    void failPending() {
        released.failAll();
        for (var drop = drops.poll(); drop != null; drop = drops.poll()) {
            drop.completeExceptionally(
                    new RaftException.Stopped("the server has stopped; drop the group after the next start"));
        }
    }

    private void deleteFiles(long groupId, CompletableFuture<@Nullable Void> done) {
        folder.recovered().remove(groupId);
        try {
            folder.snapshots().dropGroup(groupId);
        } catch (IOException e) {
            done.completeExceptionally(e);
            return;
        }
        replicas.opened().remove(groupId);
        done.complete(null);
    }
}

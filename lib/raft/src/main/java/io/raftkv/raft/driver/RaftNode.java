package io.raftkv.raft.driver;

import io.raftkv.raft.Completion;
import io.raftkv.raft.Configuration;
import io.raftkv.raft.DurationHistogram;
import io.raftkv.raft.EventLoop;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.RaftOptions;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.StateMachine;
import io.raftkv.raft.core.Input;
import io.raftkv.raft.log.SharedLog;
import io.raftkv.raft.pace.Pacer;
import io.raftkv.raft.replica.ReplicaMetrics.RequestTimes;
import io.raftkv.raft.replica.UserCode;
import io.raftkv.raft.rollback.BootEpochTimer;
import io.raftkv.raft.rollback.BootHandshake;
import io.raftkv.raft.rollback.BootHistoryWriter;
import io.raftkv.raft.rollback.RollbackGuard;
import io.raftkv.raft.snapshot.ExportedSnapshot;
import io.raftkv.raft.snapshot.SnapshotResources;
import io.raftkv.raft.snapshot.SnapshotStore;
import io.raftkv.raft.transfer.NodeDrain;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the replicas of one server. They share a log with one sync for all concurrent writes, one connection to each
 * peer, and a few event loops. Each group stays on one event loop.
 *
 * <p>Most programs use {@link io.raftkv.raft.server.RaftServer}, which creates a node with its threads and its
 * transport.
 *
 * <p>Life cycle: {@link #open} recovers the log, {@link #openGroup} starts replicas, {@link #close} ends all. After a
 * disk failure the node stops to reply, see {@link RaftNodeOptions#onFailure}. An exception from a state machine, or a
 * broken invariant, stops only the replica that it concerns, see {@link io.raftkv.raft.GroupFailure}.
 *
 * <p>Threads: any.
 */
public final class RaftNode implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RaftNode.class);

    private static final long SYNC_CHECK_MS = 100;

    private final RaftNodeOptions options;
    private final SharedLog log;
    private final NodeResources resources;
    private final OpenReplicas replicas = new OpenReplicas();
    private final ReplicaOpener opener;
    private final List<LoopScheduler> schedulers = new ArrayList<>();
    private final BootHandshake handshake;
    private final BootEpochTimer epochTimer;
    private final PeerLiveness liveness;
    private final ShortageWatch shortages;
    /** The drain in progress. */
    private final AtomicReference<@Nullable NodeDrain> drain = new AtomicReference<>();

    private final AtomicLong cachedBytes = new AtomicLong();
    private final AtomicBoolean stopped = new AtomicBoolean();
    private volatile boolean isClosed;

    private RaftNode(RaftNodeOptions options, DataFolder folder) throws IOException {
        RaftOptions raft = options.raft();
        EventLoop first = options.loops().get(0);
        this.options = options;
        this.log = folder.log();
        log.setClock(first::nowNanos);
        SplittableRandom random = ReplicaOpener.random(options, 0, first.nowNanos());
        RollbackGuard rollbackGuard =
                new RollbackGuard(options.loops(), options.logExecutor(), folder, replicas, this::fail);
        this.handshake = new BootHandshake(
                options.serverId(),
                options.transport(),
                first,
                folder.bootHistory(random.nextLong() | 1),
                new BootHistoryWriter(options.disk(), options.logExecutor(), first, this::fail),
                random,
                options.metrics(),
                rollbackGuard,
                this::fail);
        this.epochTimer = new BootEpochTimer(first, handshake, () -> log.stats().records(), raft.bootEpochMs);
        this.liveness = new PeerLiveness(
                options, handshake, server -> replicas.forEachInLoop(replica -> replica.serverLost(server)));
        this.shortages = new ShortageWatch(options, log, replicas, stopped::get);
        RequestTimes requestTimes = new RequestTimes();
        DurationHistogram loopDelays = new DurationHistogram();
        Pacer pacer = new Pacer(
                List.of(requestTimes.writes(), requestTimes.reads(), log.syncTimes(), loopDelays),
                first::nowNanos,
                () -> log.stats().bytesWritten(),
                () -> log.isSpaceShort() ? 1 : options.lender().pressure());
        this.resources = new NodeResources(
                options,
                folder,
                log,
                SnapshotResources.of(
                        folder.snapshots(),
                        raft,
                        pacer,
                        options.backgroundExecutor(),
                        options.readExecutor(),
                        options.fileExecutor()),
                handshake,
                liveness,
                new PeerClocks(first),
                new MemoryBudget(raft.maxHeldBytes, options.lender()),
                new TransitMemory(options.lender(), first::nowNanos),
                shortages,
                // One replica can read from disk while each event loop applies the entries of another replica.
                new ReplayPermits(options.loops().size() + 1),
                requestTimes,
                new AtomicReference<>(),
                stopped::get,
                this::fail);
        LogTrimmer trimmer = new LogTrimmer(resources, replicas);
        for (EventLoop loop : options.loops()) {
            schedulers.add(new LoopScheduler(
                    loop,
                    new LogWrites(log, loop, loopDelays),
                    new OutboundMessages(loop, handshake, raft.maxPeerQueueBytes),
                    new EntryCacheEvictor(raft.maxCachedBytes / options.loops().size(), cachedBytes, options.lender()),
                    () -> {
                        trimmer.trimIfTooLong();
                        shortages.check();
                    },
                    this::fail));
        }
        this.opener = new ReplicaOpener(resources, replicas, schedulers, rollbackGuard);
    }

    /**
     * Recovers the log and starts to receive messages.
     *
     * @throws IOException if the data folder is in use, belongs to another server, or is damaged and
     *     {@link RaftNodeOptions#onDamage} is {@code REFUSE}; the message says what to do
     */
    public static RaftNode open(RaftNodeOptions options) throws IOException {
        DataFolder folder = DataFolder.open(options);
        RaftNode node;
        try {
            folder.finishDrops();
            node = new RaftNode(options, folder);
        } catch (Throwable e) {
            try {
                folder.log().close();
            } catch (Throwable alsoFailed) {
                e.addSuppressed(alsoFailed);
            }
            throw e;
        }
        node.log.setOnFailure(node::fail);
        if (node.log.failure() != null) {
            throw new IOException("the log failed while it was opened");
        }
        node.handshake.start(new InboundMessages(node.resources, node.replicas, node.schedulers));
        node.firstLoop().runInLoop(() -> {
            if (!node.stopped.get()) {
                node.epochTimer.start();
                node.shortages.start();
            }
        });
        return node;
    }

    private EventLoop firstLoop() {
        return options.loops().get(0);
    }

    // Groups.

    /** Returns the event loop that a group has, or will have when it is opened. */
    public EventLoop loopOf(long groupId) {
        return LoopScheduler.of(groupId, schedulers).loop();
    }

    /**
     * Returns the incarnation of this server's replica on disk, even after damage to the log. 0 if there is none, or if
     * the group was opened since the start and not {@linkplain #releaseGroup released}.
     */
    public long incarnationOnDisk(long groupId) {
        return opener.incarnationOnDisk(groupId);
    }

    /** Returns the highest incarnation whose data {@link #dropGroup} deleted, or 0. */
    public long droppedIncarnation(long groupId) {
        return log.dropped(groupId);
    }

    /** Returns the groups that have any data on disk. */
    public Set<Long> groupsOnDisk() throws IOException {
        return resources.folder().groups();
    }

    /** Returns the size of the snapshot that {@link #openGroup} would load, or 0. The group must not be open. */
    public long snapshotBytesOnDisk(long groupId) throws IOException {
        return resources.folder().snapshots().uncheckedBytes(groupId);
    }

    /**
     * Starts this server's replica of a group. Reads its newest snapshot on the calling thread.
     *
     * <p>The replica and its first configuration are durable before the replica sends its first message, and after
     * {@link #sync}. Groups that are opened one after the other share the syncs of the log.
     *
     * <p>A call that failed can be repeated, with a machine in any state that {@link StateMachine#load} can replace.
     *
     * @param genesis the first configuration, the same on all servers; ignored if the disk holds the group. Null if the
     *     disk holds the group, or for a replica that a leader will add: it neither votes nor campaigns before it has
     *     received a log or snapshot. {@link Configuration#EMPTY} for a replica that a leader will add, although it may
     *     have been opened with a first configuration by mistake
     */
    public RaftGroup openGroup(long groupId, ReplicaId self, @Nullable Configuration genesis, StateMachine machine)
            throws IOException {
        if (isClosed) {
            // Another process may use the folder by now.
            throw new IllegalStateException("the server is closed; start it again to open group " + groupId);
        }
        ReplicaDriver replica = opener.open(groupId, self, genesis, machine);
        NodeDrain current = drain.get();
        if (current != null) {
            replica.startDrain(current);
        }
        if (stopped.get()) {
            // The node may have been stopped before the replica was visible.
            closeGroup(groupId);
        }
        return replica.handle();
    }

    /**
     * Founds a group with the state of an exported snapshot, see {@code RaftServer.foundGroup}. The folder must not hold the group. After a failure it does not hold the group either.
     */
    public RaftGroup foundGroup(
            long groupId, ReplicaId self, Configuration genesis, StateMachine machine, Path snapshot)
            throws IOException {
        if (isClosed || holds(groupId)) {
            throw new IllegalStateException("the server is closed, or has group " + groupId + " already");
        }
        SnapshotStore store = resources.folder().snapshots();
        ExportedSnapshot.found(store, groupId, genesis, snapshot);
        try {
            return openGroup(groupId, self, null, machine);
        } catch (Throwable e) {
            store.dropGroup(groupId);
            throw e;
        }
    }

    /** Returns whether the folder has a replica of the group, open or not. */
    public boolean holds(long groupId) throws IOException {
        return replicas.opened().contains(groupId) || groupsOnDisk().contains(groupId);
    }

    /** See {@code RaftServer.exportSnapshot}. Blocks. */
    public InputStream exportSnapshot(long groupId) throws IOException {
        ReplicaDriver replica = replicas.get(groupId);
        if (replica == null) {
            throw new IOException("group " + groupId + " is not open on this server");
        }
        try {
            return replica.snapshotWithState().toCompletableFuture().get().openFile();
        } catch (ExecutionException e) {
            throw new IOException("group " + groupId + " could not take a snapshot: " + e.getCause(), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while a snapshot was taken", e);
        }
    }

    /**
     * Takes a snapshot as {@link RaftGroup#takeSnapshot()} does, and deletes the whole log before it, except the entries of
     * {@link RaftGroup#keepLog}. A follower that needs a deleted entry receives the snapshot.
     *
     * @return fails with a {@link RaftException}
     */
    public CompletionStage<@Nullable Object> trimLog(long groupId) {
        ReplicaDriver replica = replicas.get(groupId);
        if (replica == null) {
            return CompletableFuture.failedStage(
                    new RaftException.Stopped("group " + groupId + " is not open on this server"));
        }
        // The trim alone would be content with a snapshot that has begun before this call.
        return replica.handle()
                .takeSnapshot()
                .thenCompose(
                        index -> Completion.stage(trimmed -> replica.trim(new Input.TrimLog(false, true), trimmed)));
    }

    /**
     * Closes this server's replica of a group. Its data stays on disk. The group can be opened again after a restart
     * only.
     */
    public void closeGroup(long groupId) {
        opener.close(groupId);
    }

    /**
     * Closes this server's replica of a group, which may have stopped by itself, so that {@link #openGroup} can open it again with a new
     * state machine. The replica keeps its votes and entries, as in a restart.
     *
     * @return completes on another thread when the group can be opened. Fails if its entries cannot be read, or with
     *     {@link io.raftkv.raft.RaftException.Stopped} if the node stops before
     * @throws IllegalStateException if the group was not opened, or was closed by a call
     */
    public CompletionStage<@Nullable Void> releaseGroup(long groupId) {
        return opener.release(groupId, null);
    }

    /**
     * Like {@link #releaseGroup}, but deletes the snapshots and entries of a replica whose state is in memory. When it is opened again, it
     * recovers from its leader as after a data loss: until then it neither votes nor counts for a majority.
     *
     * <p>Check first that a majority of the voters runs without this replica, and has all committed entries. Otherwise the group stays
     * without a leader, and the last copy of an entry may be lost.
     *
     * @param why is stored with the recovery mark
     */
    public CompletionStage<@Nullable Void> discardState(long groupId, String why) {
        return opener.release(groupId, why);
    }

    /**
     * Closes this server's replica of a group and deletes its data. Call this method only for a replica that the group
     * has removed, see {@link RaftGroup.GroupListener#removed}: a voter without its votes and entries breaks its group.
     *
     * <p>The log remembers the incarnation, which cannot be opened again. The group can be opened with a later one.
     *
     * @return completes on another thread when the data is deleted, durably. Fails with
     *     {@link io.raftkv.raft.RaftException.Stopped} if the node stops before
     */
    public CompletionStage<@Nullable Void> dropGroup(long groupId) {
        return opener.drop(groupId);
    }

    /**
     * Returns when everything that was opened and written before is durable. Waits for the disk; do not call this
     * method on an event loop.
     *
     * @throws IOException if the log failed or was closed
     */
    public void sync() throws IOException {
        CompletableFuture<@Nullable Void> durable = new CompletableFuture<>();
        log.append(List.of(), () -> durable.complete(null));
        while (!durable.isDone()) {
            IOException failure = log.failure();
            if (failure != null || stopped.get()) {
                throw new IOException("the node stopped before the sync was complete", failure);
            }
            try {
                durable.get(SYNC_CHECK_MS, TimeUnit.MILLISECONDS);
            } catch (TimeoutException again) {
                // The log does not report a failed sync to the waiting callers. So check for a failure.
                LOG.trace("waiting for the log", again);
            } catch (ExecutionException e) {
                throw new IOException(e);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IOException("interrupted while the log was synced", e);
            }
        }
    }

    /**
     * Transfers the leadership of all groups that this node leads to other voters (Raft §3.10). Close the node
     * afterwards: so no client has to wait for an election.
     *
     * <p>Until the drain has ended, no group of this node becomes leader. Proposals fail with
     * {@code TransferInProgress} or {@code NotLeader}.
     *
     * @param timeoutMs positive. A call during a drain joins that drain
     * @return completes with the number of groups that this node still leads, because time was up or no other voter is
     *     available. Never fails. May complete on an event loop
     */
    public CompletionStage<Integer> drain(int timeoutMs) {
        if (timeoutMs < 1) {
            throw new IllegalArgumentException("timeoutMs is " + timeoutMs + "; must be positive");
        }
        NodeDrain next = new NodeDrain(
                replicas.all().stream().map(ReplicaDriver::replica).toList());
        NodeDrain current = drain.compareAndExchange(null, next);
        if (current != null) {
            return current.ended();
        }
        CompletionStage<Integer> ended = next.ended().thenApply(stillLed -> {
            drain.set(null);
            replicas.all().forEach(ReplicaDriver::endDrain);
            return stillLed;
        });
        if (!replicas.all().isEmpty()) {
            EventLoop loop = firstLoop();
            loop.runInLoop(() -> loop.schedule(TimeUnit.MILLISECONDS.toNanos(timeoutMs), next::timeOut));
            replicas.all().forEach(replica -> replica.startDrain(next));
        }
        return ended;
    }

    // End.

    /** Stops the node, because it can no longer keep its promises. */
    private void fail(Throwable failure) {
        if (stopped.compareAndSet(false, true)) {
            try {
                boolean saysAll = failure instanceof IOException && failure.getCause() == null;
                LOG.error("this server stops: {}", failure.toString(), saysAll ? null : failure);
                firstLoop().runInLoop(this::stopSending);
                replicas.forEachInLoop(replica -> replica.close("the server stopped: " + failure));
                opener.failPending();
            } finally {
                // Also if memory is too short for the steps above.
                UserCode.call(options.onFailure(), () -> options.onFailure().accept(failure));
            }
        }
    }

    /**
     * Stops the heartbeats and handshakes of the server, so that peers notice its end. Threads: the first event loop.
     */
    private void stopSending() {
        liveness.close();
        handshake.stop();
        epochTimer.stop();
    }

    /** Closes all groups, then the transport and the log. Waits for that; do not call this method on an event loop. */
    @Override
    public void close() throws IOException {
        isClosed = true;
        stopped.set(true);
        // Unlocks the folder even if the event loops do not end.
        try (log;
                handshake) {
            replicas.groupIds().forEach(this::closeGroup);
            firstLoop().runInLoop(this::stopSending);
            awaitEnd(opener.ending());
        } finally {
            opener.failPending();
        }
    }

    private void awaitEnd(List<ReplicaDriver> closing) throws IOException {
        CountDownLatch idle = new CountDownLatch(schedulers.size() + closing.size());
        schedulers.forEach(scheduler -> scheduler.loop().runInLoop(idle::countDown));
        closing.forEach(replica -> replica.stateClosed().thenRun(idle::countDown));
        try {
            if (!idle.await(10, TimeUnit.SECONDS)) {
                throw new IOException("an event loop or a state machine did not end within 10 s");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while closing", e);
        }
    }

    /** Returns whether the calls of a state machine wait for its executor, and the caller may be a task of that executor. */
    public boolean waitsForCaller() {
        return Stream.concat(replicas.all().stream(), opener.ending().stream()).anyMatch(ReplicaDriver::waitsForCaller);
    }

    /** Returns whether the executor of a state machine has used the calling thread last. */
    public boolean isMachineThread() {
        return Stream.concat(replicas.all().stream(), opener.ending().stream())
                .anyMatch(ReplicaDriver::isMachineThread);
    }

    // Figures.

    public RaftNodeOptions options() {
        return options;
    }

    /** Returns the log that all groups share, for figures. */
    public SharedLog log() {
        return log;
    }

    /** Returns present figures. */
    public NodeStatus status() {
        return new NodeStatus(
                replicas.all().size(),
                liveness.hibernating(),
                resources.budget().heldBytes(),
                cachedBytes.get(),
                log.queuedBytes());
    }

    // For this package and its tests.

    OpenReplicas replicas() {
        return replicas;
    }

    NodeResources resources() {
        return resources;
    }
}

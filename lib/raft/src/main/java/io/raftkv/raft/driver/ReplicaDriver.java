package io.raftkv.raft.driver;

import io.raftkv.raft.Completion;
import io.raftkv.raft.EventLoop;
import io.raftkv.raft.GroupFailure;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.StateDoesNotFit;
import io.raftkv.raft.UnsupportedFormat;
import io.raftkv.raft.core.Effect;
import io.raftkv.raft.core.Input;
import io.raftkv.raft.core.Message;
import io.raftkv.raft.core.RaftCore;
import io.raftkv.raft.replica.HostedMachine;
import io.raftkv.raft.replica.Replica;
import io.raftkv.raft.replica.ReplicaMetrics;
import io.raftkv.raft.replica.UserCode;
import io.raftkv.raft.snapshot.StoredSnapshot;
import io.raftkv.raft.transfer.NodeDrain;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Drives one replica. In each loop iteration, {@link #decide} gives the inputs to the {@link RaftCore}, whose effects
 * {@link EffectExecutor} executes, and {@link #apply} applies committed entries. {@link ReplicaParts} lists the classes
 * that do the work.
 *
 * <p>Threads: the group's event loop, unless stated otherwise.
 */
final class ReplicaDriver extends LoopScheduler.Participant implements Replica.Driver {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaDriver.class);

    private final NodeResources node;
    private final LoopScheduler scheduler;
    private final EventLoop loop;
    private final Replica replica;
    private final RaftCore core;
    private final ReplicaParts parts;
    private final EffectExecutor effects;
    private final RaftGroup handle;
    private final DeadlineTimer timer;
    private final boolean hasDurableState;
    private final CompletableFuture<Boolean> stateClosed = new CompletableFuture<>();
    private final long groupId;
    private final ReplicaId self;
    private long observedCommitIndex;
    private Input.Shortage shortage = Input.Shortage.NONE;

    /** @param notLoaded why the state machine lacks the state on disk, or null. Such a replica has stopped from the beginning */
    ReplicaDriver(
            NodeResources node,
            LoopScheduler scheduler,
            long groupId,
            RaftCore core,
            HostedMachine machine,
            FormatGuard format,
            @Nullable GroupFailure notLoaded) {
        this.node = node;
        this.scheduler = scheduler;
        this.loop = scheduler.loop();
        this.core = core;
        this.groupId = groupId;
        this.self = core.self();
        this.replica = new Replica(
                groupId,
                core,
                loop,
                node.options().observer(),
                new ReplicaMetrics(node.options().metrics(), node.requestTimes(), groupId, loop),
                this);
        if (notLoaded != null) {
            // Before any message can arrive.
            replica.setFailure(notLoaded);
            replica.close();
        }
        this.parts = new ReplicaParts(replica, machine, format, node, scheduler, this::step);
        this.effects = new EffectExecutor(parts, node, scheduler);
        this.handle = new GroupHandle(parts, machine.codec() != null, this::snapshotWithState);
        this.hasDurableState = machine.durable() != null;
        this.timer = new DeadlineTimer(loop, replica::wake);
        this.observedCommitIndex = core.commitIndex();
        // The first iteration sets the timer.
        loop.execute(notLoaded == null ? replica::wake : () -> stopAfter(notLoaded));
    }

    /** Threads: any. */
    RaftGroup handle() {
        return handle;
    }

    /** Threads: any. */
    Replica replica() {
        return replica;
    }

    @Override
    public void wake() {
        scheduler.wake(this);
    }

    @Override
    public void send(ReplicaId to, Message message) {
        effects.send(to, message);
    }

    // Events.

    void receive(ReplicaId from, Message message) {
        if (replica.failure() != null) {
            parts.failed.receive(from, message);
            return;
        }
        parts.missingLeader.received(from, message);
        String split = message instanceof Message.OtherGroup refusal ? core.splitShownBy(from, refusal) : null;
        if (split != null) {
            replica.ifOpen(() -> stopBecause(split));
            return;
        }
        Message accepted = parts.disk.accepted(parts.admission.accepted(message));
        if (accepted != null) {
            replica.input(new Input.Receive(from, accepted));
        }
    }

    /** Handles a message to an earlier replica of this server, whose data was dropped. */
    void receiveForDropped(ReplicaId from) {
        replica.input(new Input.MessageToRemoved(from));
    }

    void linkDown(long server) {
        parts.hibernation.linkDown(server);
    }

    /** A server is silent or has restarted. */
    void serverLost(long server) {
        parts.hibernation.serverLost(server);
    }

    /**
     * Excludes the replica from votes and commits until it has recovered, because the data folder has lost votes and
     * entries.
     */
    void recover() {
        if (replica.isClosed()) {
            return;
        }
        try {
            LOG.warn(
                    "group {} {}: recovering from its peers; until then it neither votes nor counts for a majority",
                    groupId,
                    self);
            replica.observer().recovering(groupId, self);
            step(new Input.DataLossFound());
            replica.wake();
        } catch (Throwable e) {
            fail(e);
        }
    }

    /** The node starts to drain. Threads: any. */
    void startDrain(NodeDrain drain) {
        loop.runInLoop(() -> parts.transfer.startDrain(drain));
    }

    /** The drain of the node has ended. Threads: any. */
    void endDrain() {
        loop.runInLoop(parts.transfer::endDrain);
    }

    /** Takes a snapshot, and deletes the log before it by {@code trim}. Threads: any. */
    void trim(Input.TrimLog trim, Completion completion) {
        Completion thenTrims = new Completion() {
            @Override
            public void succeeded(@Nullable Object index) {
                replica.input(trim);
                UserCode.succeed(completion, index);
            }

            @Override
            public void failed(RaftException why) {
                UserCode.fail(completion, why);
            }
        };
        replica.runIfOpen(
                () -> {
                    if (trim.sparesKept() && core.keepsWholeLog()) {
                        UserCode.succeed(completion, core.firstIndex() - 1);
                    } else {
                        parts.taker.requestForTrim(thenTrims);
                    }
                },
                thenTrims);
    }

    /** Takes a snapshot that contains the state, also if the state machine keeps it on disk. Threads: any. */
    CompletionStage<StoredSnapshot> snapshotWithState() {
        CompletableFuture<StoredSnapshot> taken = new CompletableFuture<>();
        CompletionStage<?> requested = handle.takeSnapshot()
                .thenRunAsync(
                        () -> parts.taker.requestState(snapshot -> {
                            if (snapshot == null) {
                                taken.completeExceptionally(new RaftException.Busy(
                                        Objects.requireNonNullElse(
                                                parts.taker.problem(), "this replica has no state yet"),
                                        1000));
                            } else {
                                taken.complete(snapshot);
                            }
                        }),
                        loop);
        stateClosed.thenRun(() -> taken.completeExceptionally(replica.stopped()));
        return requested.thenCompose(none -> taken);
    }

    /** Returns whether the caller is the thread on which the executor of the state machine has last run it. Threads: any. */
    boolean isMachineThread() {
        return parts.runner.isLastThread();
    }

    /** Returns how many bytes of log this leader may keep for snapshot transfers. Threads: any. */
    long transferBytes() {
        return parts.status.transferBytes();
    }

    // Loop iterations.

    /** Processes messages before timers. Otherwise a delayed replica would treat unread heartbeats as silence. */
    @Override
    void decide() {
        if (replica.isClosed()) {
            return;
        }
        Consumer<Input> step = this::step;
        try {
            detectPause();
            detectShortage();
            Input input;
            while ((input = replica.nextInput()) != null) {
                if (input instanceof Input.Receive receive) {
                    decideOn(receive);
                } else {
                    step(input);
                }
            }
            if (mayPropose()) {
                parts.proposals.propose(step);
            }
            parts.reads.confirm(step);
            parts.forwarder.failLate();
            if (!core.isHibernating() && loop.nowNanos() - core.nextDeadlineNanos() >= 0) {
                parts.status.heartbeat();
                step(new Input.Tick());
            }
            parts.transfer.update(step);
            parts.disk.update();
            parts.proposals.failLate();
            step(new Input.Flush(scheduler.messages().congested()));
            timer.set(Math.min(
                    core.isHibernating() ? Long.MAX_VALUE : core.nextDeadlineNanos(), parts.forwarder.deadline()));
            parts.hibernation.update();
        } catch (Throwable e) {
            fail(e);
        }
    }

    /** See {@link FormatGuard#isUndecided}. The first entry of a log has no older ones. */
    private boolean mayPropose() {
        return !parts.format.isUndecided()
                || !replica.isLeader()
                || core.termAt(parts.applier.index()) == core.term()
                || core.termAt(1) == core.term();
    }

    private void decideOn(Input.Receive receive) {
        if (receive.message() instanceof Message.Forward command) {
            parts.forwarded.receive(receive.from(), command);
        } else if (receive.message() instanceof Message.ForwardResponse response) {
            parts.forwarder.receive(receive.from(), response);
        } else {
            parts.sender.receive(receive.from(), receive.message());
            step(parts.memory.receive(receive));
        }
    }

    /** Detects a stalled event loop: a garbage collection, a stopped process, or a long task. */
    private void detectPause() {
        long late = timer.lateNanos();
        if (late > core.longestDelayNanos() && !core.isHibernating()) {
            LOG.debug("group {} {}: its event loop stalled for {} ms", groupId, self, late / 1_000_000);
            replica.observer().paused(groupId, self, late);
            step(new Input.Paused());
            timer.cancel();
        }
    }

    private void detectShortage() {
        Input.Shortage present = node.shortages().shortage();
        if (!present.equals(shortage)) {
            shortage = present;
            step(present);
        }
    }

    private void step(Input input) {
        for (Effect effect : core.step(loop.nowNanos(), input)) {
            effect.dispatch(effects);
        }
        if (core.commitIndex() > observedCommitIndex) {
            // After the effects, because an entry can be appended and committed in one step.
            observedCommitIndex = core.commitIndex();
            replica.observer().committed(groupId, self, observedCommitIndex);
        }
    }

    @Override
    void apply() {
        if (replica.isClosed()) {
            return;
        }
        try {
            if (!parts.runner.isDirect()) {
                parts.clock.publish();
            }
            parts.applier.applyCommitted();
            String foreign = parts.format.whyForeign();
            if (foreign != null && parts.applier.index() >= core.knownCommitIndex() && !replica.isClosed()) {
                stopBecause(foreign);
            }
            if (foreign == null && !parts.applier.isLoading() && !replica.isClosed()) {
                // Entries that the executor has not applied yet may still show that the log is foreign.
                parts.reads.serve(
                        parts.format.isUndecided()
                                ? parts.applier.index()
                                : parts.applier.last().index());
            }
            if (replica.isClosed()) {
                // A completion has closed the group.
                return;
            }
            if (parts.applier.canApply() || (parts.proposals.hasNew() && mayPropose())) {
                replica.wake();
            }
            core.appliedTo(parts.applier.index());
            replica.metrics().unapplied(core.unappliedBytes(), node.raft().maxUnappliedBytes);
            if (!parts.applier.isLoading()) {
                parts.taker.takeIfDue(parts.applier.last());
            }
            if (replica.isClosed()) {
                // The state machine has failed to freeze, or a completion has closed the group.
                return;
            }
            if (parts.status.isDue()) {
                parts.sender.tick(core.term());
                parts.missingLeader.update();
                parts.status.publish();
            }
            // Last: a replica that reports its leadership must already have the new term in its status.
            parts.leader.update(parts.applier.index());
        } catch (Throwable e) {
            fail(e);
        }
        if (!replica.isClosed()) {
            scheduler.caches().used(core);
        }
    }

    // End.

    /**
     * Stops this replica, because its state in memory may be wrong after {@code cause}. Its votes and entries are on
     * disk, so for the group this is like a crash of this replica. The other groups of the server continue, unless the
     * process cannot.
     */
    @Override
    public void fail(Throwable cause) {
        if (UserCode.isFatal(cause) || (hasDurableState && isDiskFailure(cause))) {
            failNode(cause);
            return;
        }
        if (replica.isClosed()
                && replica.failure() != null) { // The calls that waited behind the first failure fail too.
            LOG.debug("group {} {}: failed again", groupId, self, cause);
            return;
        } else if (replica.isClosed()) {
            LOG.error("group {} {}: failed after it was closed; the failure has no effect", groupId, self, cause);
            return;
        }
        GroupFailure failure = failureOf(cause);
        replica.setFailure(failure);
        if (!failure.lacksMemory()) {
            LOG.error(
                    "group {} {}: stopped on this server, the other groups continue: {}; docs/operate/recovery.md says what to do",
                    groupId,
                    self,
                    failure,
                    cause);
        }
        stopAfter(failure);
    }

    private void stopBecause(String why) {
        GroupFailure failure = new GroupFailure(why);
        replica.setFailure(failure);
        LOG.error("group {} {}: stopped on this server, the other groups continue: {}", groupId, self, why);
        stopAfter(failure);
    }

    private static GroupFailure failureOf(Throwable cause) {
        if (cause instanceof EntryApplier.ApplyException entry) {
            return entry.failure();
        }
        return cause instanceof StateDoesNotFit full ? GroupFailure.of(full) : new GroupFailure(String.valueOf(cause));
    }

    private void stopAfter(GroupFailure failure) {
        if (failure.lacksMemory()) {
            LOG.warn("group {} {}: closed on this server, the other groups continue: {}", groupId, self, failure);
        }
        replica.observer().failed(groupId, self, failure);
        close("the replica stopped: " + failure);
        if (!node.isStopped().getAsBoolean()) {
            node.log().closeGroup(groupId);
        }
        parts.status.publish();
        parts.leader.failed(failure);
        loop.execute(this::dropEntries); // Not now: a step of the core may have caused the failure.
    }

    /** A replica that has stopped stays on its server, and nothing counts its memory any more. */
    private void dropEntries() {
        core.dropEntries();
        replica.dropInputs();
    }

    private static boolean isDiskFailure(Throwable thrown) {
        return UserCode.hasCause(
                thrown, cause -> cause instanceof IOException && !(cause instanceof UnsupportedFormat));
    }

    @Override
    public void failNode(Throwable cause) {
        node.onFailure().accept(cause);
    }

    /**
     * Like {@link #close}, for the embedding program. Threads: any. A call on the loop can come from a callback, while the parts
     * of the replica are at work. So they are released in a later task.
     */
    void closeFromOutside(String why) {
        if (loop.inLoop()) {
            stop();
        }
        loop.execute(() -> close(why));
    }

    private void stop() {
        if (!replica.isClosed() && !node.isStopped().getAsBoolean() && replica.isLeader() && core.isHibernating()) {
            wakeFollowers();
        }
        replica.close();
        parts.leader.close();
    }

    /** Closes the replica and fails its pending requests. */
    void close(String why) {
        stop();
        scheduler.caches().closed(core);
        timer.cancel();
        parts.hibernation.end();
        parts.transfer.close();
        parts.proposals.close(why);
        parts.forwarder.failAll(why);
        parts.reads.close(replica.stopped());
        parts.memberChanges.close(why);
        parts.applier.close();
        parts.fetcher.close();
        parts.taker.close(replica.stopped());
        parts.sender.close();
        parts.receiver.close();
        replica.whenIdle(parts.runner::close);
        if (parts.runner.isDirect() && !hasDurableState) {
            stateClosed.complete(true);
        } else {
            replica.whenIdle(() -> stateClosed.complete(true));
        }
        parts.status.publish();
    }

    /**
     * Completes when the replica is closed and its state machine works no more. A state machine on the event loop ends with that.
     * Threads: any.
     */
    CompletableFuture<Boolean> stateClosed() {
        return stateClosed;
    }

    /** See {@link RaftNode#waitsForCaller}. Threads: any. */
    boolean waitsForCaller() {
        return parts.runner.waitsForCaller();
    }

    /**
     * Sends a heartbeat to hibernating followers. They rely on this server, which continues. The heartbeat wakes them,
     * and because no other one follows, they elect another leader.
     */
    private void wakeFollowers() {
        Message heartbeat = new Message.AppendEntries(core.term(), 0, 0, 0, 0, List.of());
        for (ReplicaId member : core.configuration().members()) {
            if (!member.equals(self)) {
                scheduler.send(groupId, self, member, heartbeat);
            }
        }
    }
}

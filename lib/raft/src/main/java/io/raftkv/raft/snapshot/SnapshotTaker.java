package io.raftkv.raft.snapshot;

import io.raftkv.raft.Completion;
import io.raftkv.raft.DurableState;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.EventLoop;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.StateMachine;
import io.raftkv.raft.core.Entry;
import io.raftkv.raft.core.Input;
import io.raftkv.raft.core.RaftCore;
import io.raftkv.raft.core.SnapshotMeta;
import io.raftkv.raft.pace.Pace;
import io.raftkv.raft.replica.ClosableStreams;
import io.raftkv.raft.replica.MachineRunner;
import io.raftkv.raft.replica.Replica;
import io.raftkv.raft.replica.UserCode;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes snapshots of the state machine of one replica (Raft §5.1): by its {@link SnapshotSchedule}, or on request. Waits for
 * a permit of the node.
 *
 * <p>If the state machine has a {@link DurableState}, that state is synced instead, and the snapshot file does not contain
 * it. Only when a follower needs a snapshot, its file contains the state. A leader keeps that file while further replicas
 * join, so that an idle group writes its state once for all of them. It is replaced {@value #STATE_KEPT_SECONDS} s after its
 * last use, or when the log has grown.
 *
 * <p>If the disk or the state machine fails, the log is kept and another attempt follows after a growing pause. An
 * {@link Error} stops the replica.
 *
 * <p>Threads: the group's event loop. The background executor writes the frozen state.
 */
public final class SnapshotTaker {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotTaker.class);

    private static final long PERMIT_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
    private static final long FIRST_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long LONGEST_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(60);
    private static final int MAX_REQUESTS = 64;

    private static final int STATE_KEPT_SECONDS = 10;

    /** In place of the state if the state machine keeps it on disk. */
    private static final StateMachine.FrozenState NO_STATE = new StateMachine.FrozenState() {
        @Override
        public void writeTo(OutputStream out) {}

        @Override
        public void close() {}
    };

    private final Replica replica;
    private final RaftCore core;
    private final MachineRunner runner;
    private final @Nullable DurableState durable;
    private final SnapshotResources node;
    private final SnapshotRetention retention;
    private final SnapshotSchedule schedule;

    private boolean isTaking;

    /** The size of the newest snapshot when the present one began. */
    private long previousBytes;

    /** The newest snapshot is damaged. Another one is due even if no entry was applied since. */
    private boolean isNewestDamaged;

    /** Requests for the next snapshot, and those for the one that is being taken. */
    private List<Completion> waiting = new ArrayList<>();

    private List<Completion> served = new ArrayList<>();
    /** Followers that wait for a snapshot with the state. */
    private List<Consumer<@Nullable StoredSnapshot>> receivers = new ArrayList<>();
    /** When a snapshot with the state was last used, if there is a durable state. */
    private long stateUsedNanos;

    private final List<Runnable> afterwards = new ArrayList<>();
    private long pauseNanos = FIRST_PAUSE_NANOS;
    private long notBeforeNanos;
    private @Nullable String problem;
    private EventLoop.@Nullable Scheduled retry;
    private long retryNanos;

    public SnapshotTaker(Replica replica, MachineRunner runner, SnapshotResources node, SnapshotRetention retention) {
        this.replica = replica;
        this.core = replica.core();
        this.runner = runner;
        this.durable = runner.durable();
        this.node = node;
        this.retention = retention;
        this.schedule = new SnapshotSchedule(replica, node, durable != null);
        this.notBeforeNanos = replica.loop().nowNanos();
        this.stateUsedNanos = notBeforeNanos;
    }

    public void applied(Entry entry) {
        schedule.applied(entry);
    }

    /** Counts time for which the state machine has applied entries. Threads: any. */
    public void spent(long nanos) {
        schedule.spent(nanos);
    }

    /** A snapshot from the leader replaced the state. */
    public void installed() {
        schedule.installed();
        stateUsedNanos = replica.loop().nowNanos();
    }

    /** Returns why the last attempt failed, or null if it did not. */
    public @Nullable String problem() {
        return problem;
    }

    /** Requests a snapshot of the present state, see {@link io.raftkv.raft.RaftGroup#takeSnapshot}. */
    public void request(Completion completion) {
        if (waiting.size() >= MAX_REQUESTS) {
            UserCode.fail(
                    completion, new RaftException.Busy(MAX_REQUESTS + " callers already wait for a snapshot", 1000));
        } else {
            waiting.add(completion);
            replica.wake();
        }
    }

    /**
     * Requests a snapshot after which the present log can be deleted. If a snapshot is already being taken, that one is
     * sufficient.
     */
    public void requestForTrim(Completion completion) {
        if (isTaking) {
            served.add(completion);
        } else {
            request(completion);
        }
    }

    /** Returns whether the state machine keeps its state on disk, so that most snapshots do not contain it. */
    boolean isStateDurable() {
        return durable != null;
    }

    /**
     * Requests a snapshot that contains the state, for a follower or an export.
     *
     * @param receiver gets null if no snapshot can be taken now
     */
    public void requestState(Consumer<@Nullable StoredSnapshot> receiver) {
        StoredSnapshot newest = node.store().newestOfOpen(replica.groupId());
        if (!isTaking && newest != null && newest.hasState() && newest.meta().index() >= core.firstIndex() - 1) {
            receiver.accept(newest);
        } else if (durable == null && newest == null && core.snapshot().index() == 0) {
            receiver.accept(null);
        } else {
            receivers.add(receiver);
            replica.wake();
        }
    }

    /**
     * Returns whether the same state needs another file: somebody waits for one with the state, or the newest file
     * contains a durable state and is no longer used.
     */
    private boolean isOtherFileDue() {
        if (!receivers.isEmpty()) {
            return true;
        }
        if (durable == null) {
            return false;
        }
        StoredSnapshot newest = node.store().newestOfOpen(replica.groupId());
        if (newest == null || !newest.hasState()) {
            return false;
        }
        long now = replica.loop().nowNanos();
        if (retention.isSending() || isStateNeededAgain()) {
            stateUsedNanos = now;
        }
        long left = stateUsedNanos + TimeUnit.SECONDS.toNanos(STATE_KEPT_SECONDS) - now;
        if (left > 0) {
            retryIn(left);
        }
        return left <= 0;
    }

    /** Returns whether the next new replica will need a snapshot with the state. */
    private boolean isStateNeededAgain() {
        return core.configuration().learners().stream().anyMatch(core::hasRepliedLately);
    }

    /** Takes a snapshot as soon as possible, because the newest one is damaged. */
    void replaceDamaged() {
        isNewestDamaged = true;
        replica.wake();
    }

    /** Returns whether a frozen state is being written. */
    public boolean isTaking() {
        return isTaking;
    }

    /** Runs {@code task} when the present snapshot has ended, even if the group was closed meanwhile. */
    public void whenDone(Runnable task) {
        afterwards.add(task);
    }

    /** @param last the last applied entry */
    public void takeIfDue(EntryInfo last) {
        long lastApplied = last.index();
        if (isTaking) {
            return;
        }
        boolean isOtherDue = isNewestDamaged || isOtherFileDue();
        if (lastApplied <= core.snapshot().index() && !isOtherDue) {
            // The newest snapshot contains the whole state.
            succeed(takeWaiting(), core.snapshot().index());
            return;
        }
        if (!core.hasConfigurationAt(lastApplied)) {
            fail(takeWaiting(), "this replica has not received a configuration of its group yet");
            passState(null);
            return;
        }
        if (waiting.isEmpty() && !isOtherDue && !schedule.isDue(lastApplied)) {
            return;
        }
        long now = replica.loop().nowNanos();
        if (waiting.isEmpty() && now - notBeforeNanos < 0) {
            retryIn(notBeforeNanos - now);
        } else if (node.taking().enter(replica.groupId(), now)) {
            take(core.snapshotAt(last));
        } else {
            if (durable != null || isOtherDue) {
                node.pacer().hurry(); // A sync is short, and a follower may wait.
            }
            retryIn(PERMIT_PAUSE_NANOS);
        }
    }

    /** Schedules a loop iteration, because an idle group has none. */
    private void retryIn(long nanos) {
        long at = replica.loop().nowNanos() + nanos;
        if (retry != null && at - retryNanos >= 0) {
            return;
        }
        if (retry != null) {
            retry.cancel();
        }
        retryNanos = at;
        retry = replica.loop().schedule(nanos, () -> {
            retry = null;
            replica.wake();
        });
    }

    private void take(SnapshotMeta meta) {
        isTaking = true;
        previousBytes = node.store().newestBytes(replica.groupId());
        served = takeWaiting();
        schedule.begun();
        boolean hasState = durable == null || !receivers.isEmpty();
        // Also without a state: the executor of the state machine may not have applied all entries yet.
        runner.call(
                () -> hasState ? runner.machine().freeze() : NO_STATE,
                frozen -> {
                    replica.backgroundTaskStarted();
                    if (replica.isClosed()) {
                        close(frozen, () -> {});
                        return;
                    }
                    node.backgroundExecutor().execute(() -> write(meta, frozen));
                },
                why -> {
                    ended();
                    if (why instanceof Exception e && !UserCode.isFatal(e)) {
                        replica.ifOpen(() -> failed(meta, e));
                    } else {
                        replica.fail(why);
                    }
                });
    }

    /** Threads: the background executor. */
    private void write(SnapshotMeta meta, StateMachine.FrozenState frozen) {
        StoredSnapshot written;
        long start = System.nanoTime();
        try {
            written = UserCode.get(() -> store(meta, frozen));
        } catch (UserCode.Threw e) {
            if (e.thrown() instanceof Exception failure) {
                replica.loop().execute(() -> close(frozen, () -> failed(meta, failure)));
            } else {
                // Other groups wait for the permit.
                replica.loop().execute(() -> close(frozen, () -> {}));
                replica.failInBackground(e.thrown());
            }
            return;
        }
        long nanos = System.nanoTime() - start;
        replica.loop()
                .execute(() -> close(frozen, () -> {
                    replica.metrics().snapshotTaken(written.totalBytes(), nanos);
                    stored(written);
                }));
    }

    /** Threads: the background executor. */
    private StoredSnapshot store(SnapshotMeta meta, StateMachine.FrozenState frozen) throws IOException {
        sync();
        if (frozen == NO_STATE) {
            return node.store().writeWithoutState(replica.groupId(), meta);
        }
        SnapshotStore.StateWriter writer = out -> {
            frozen.writeTo(ClosableStreams.output(replica, new Pace(node.pacer()).output(out)));
            // A PrintWriter hides the exceptions of its stream.
            ClosableStreams.check(replica);
        };
        return durable == null
                ? node.store().write(replica.groupId(), meta, writer)
                : node.store().writeCopy(replica.groupId(), meta, writer);
    }

    /** Makes a durable state at least as new as the snapshot. Threads: the background executor. */
    private void sync() throws IOException {
        if (durable != null) {
            try {
                durable.sync();
            } catch (IOException | UncheckedIOException e) {
                replica.failNode(e);
                throw e;
            }
        }
    }

    /** Releases the frozen state. Then runs {@code then} unless the replica was closed. */
    private void close(StateMachine.FrozenState frozen, Runnable then) {
        runner.call(
                () -> {
                    frozen.close();
                    return frozen;
                },
                closed -> closed(then),
                why -> {
                    // The state machine may keep the frozen state in memory, or refuse to freeze again.
                    replica.fail(why);
                    closed(then);
                });
    }

    private void closed(Runnable then) {
        ended();
        replica.backgroundTaskEnded(then);
    }

    private void ended() {
        node.taking().leave(replica.groupId());
        isTaking = false;
        List<Runnable> next = List.copyOf(afterwards);
        afterwards.clear();
        next.forEach(Runnable::run);
    }

    private void stored(StoredSnapshot written) {
        SnapshotMeta meta = written.meta();
        schedule.stored();
        pauseNanos = FIRST_PAUSE_NANOS;
        problem = null;
        if (!isNewestDamaged) {
            // Keeps the previous snapshot in case the new one gets damaged. The log start may not move for a while, and
            // snapshots must not accumulate until it does.
            // After a large deletion, the space of the previous one is worth more than that.
            boolean hasShrunk = previousBytes > 2 * written.totalBytes() + node.thresholdBytes();
            retention.replacedBefore(
                    durable == null && !hasShrunk ? core.snapshot().index() : meta.index());
        }
        isNewestDamaged = false;
        replica.input(new Input.SnapshotStored(meta));
        replica.observer().snapshotTaken(replica.groupId(), replica.self(), meta);
        succeed(takeServed(), meta.index());
        if (written.hasState()) {
            stateUsedNanos = replica.loop().nowNanos();
            passState(written);
        }
        replica.wake();
    }

    private void failed(SnapshotMeta meta, Exception why) {
        notBeforeNanos = replica.loop().nowNanos() + pauseNanos;
        problem = "the snapshot at index " + meta.index() + " failed: " + why;
        LOG.error(
                "group {}: {}; the log is kept, next attempt in {} s",
                replica.groupId(),
                problem,
                TimeUnit.NANOSECONDS.toSeconds(pauseNanos),
                why);
        pauseNanos = Math.min(2 * pauseNanos, LONGEST_PAUSE_NANOS);
        replica.metrics().snapshotFailed();
        replica.observer().snapshotFailed(replica.groupId(), replica.self(), meta, why);
        fail(takeServed(), problem);
        passState(null);
        replica.wake();
    }

    private void passState(@Nullable StoredSnapshot snapshot) {
        List<Consumer<@Nullable StoredSnapshot>> all = receivers;
        receivers = new ArrayList<>();
        all.forEach(receiver -> receiver.accept(snapshot));
    }

    private List<Completion> takeWaiting() {
        List<Completion> all = waiting;
        waiting = new ArrayList<>();
        return all;
    }

    private List<Completion> takeServed() {
        List<Completion> all = served;
        served = new ArrayList<>();
        return all;
    }

    private static void succeed(List<Completion> all, long index) {
        all.forEach(completion -> UserCode.succeed(completion, index));
    }

    private static void fail(List<Completion> all, String why) {
        UserCode.fail(all, new RaftException.Busy(why, 1000));
    }

    /** Fails all requests. A snapshot that is being taken ends by itself. */
    public void close(RaftException why) {
        if (retry != null) {
            retry.cancel();
        }
        receivers.clear();
        UserCode.fail(takeWaiting(), why);
        UserCode.fail(takeServed(), why);
    }
}

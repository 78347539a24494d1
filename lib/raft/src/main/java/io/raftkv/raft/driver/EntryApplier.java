package io.raftkv.raft.driver;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.DurableState;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.GroupFailure;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.StateMachine;
import io.raftkv.raft.UnsupportedFormat;
import io.raftkv.raft.core.Entry;
import io.raftkv.raft.core.RaftCore;
import io.raftkv.raft.core.SnapshotMeta;
import io.raftkv.raft.replica.ClosableStreams;
import io.raftkv.raft.replica.MachineRunner;
import io.raftkv.raft.replica.Replica;
import io.raftkv.raft.replica.UserCode;
import io.raftkv.raft.snapshot.SnapshotException;
import io.raftkv.raft.snapshot.SnapshotTaker;
import io.raftkv.raft.snapshot.StatePosition;
import io.raftkv.raft.snapshot.StoredSnapshot;
import java.io.IOException;
import java.io.InputStream;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies committed entries to the state machine of one replica and completes their proposals. Replaces the state by a
 * snapshot from the leader.
 *
 * <p>If the state machine has its own executor, that executor applies one {@link EntryBatch} at a time. Committed
 * entries wait meanwhile, within {@link io.raftkv.raft.RaftOptions#maxUnappliedBytes}.
 *
 * <p>Threads: the group's event loop.
 */
final class EntryApplier {
    private static final Logger LOG = LoggerFactory.getLogger(EntryApplier.class);

    private static final int LOAD_RETRY_SECONDS = 1;

    private final Replica replica;
    private final RaftCore core;
    private final MachineRunner runner;
    private final StateMachine machine;
    private final @Nullable DurableState durable;
    private final Proposals proposals;
    private final SnapshotTaker snapshots;
    private final CommittedEntryReader entries;
    private final Executor loader;
    private final int maxBytes;
    /** The last entry that the state machine has received. */
    private EntryInfo last;
    /** The entries that the executor of the state machine applies at present. */
    private @Nullable EntryBatch batch;
    /** A snapshot is being loaded and the old state was dropped. Nothing can be applied, frozen or read meanwhile. */
    private boolean isLoading;

    /**
     * @param loader loads snapshots
     * @param maxBytes of entries that are applied in one loop iteration
     */
    EntryApplier(
            Replica replica,
            MachineRunner runner,
            Proposals proposals,
            SnapshotTaker snapshots,
            CommittedEntryReader entries,
            Executor loader,
            int maxBytes) {
        this.replica = replica;
        this.core = replica.core();
        this.runner = runner;
        this.machine = runner.machine();
        this.durable = runner.durable();
        this.proposals = proposals;
        this.snapshots = snapshots;
        this.entries = entries;
        this.loader = loader;
        this.maxBytes = maxBytes;
        this.last = endOf(core.snapshot());
    }

    private static EntryInfo endOf(SnapshotMeta snapshot) {
        return new EntryInfo(snapshot.index(), snapshot.timeMs(), snapshot.clusterTimeMs());
    }

    /** Returns the index of the last entry that is known to be applied. */
    long index() {
        return batch == null ? last.index() : batch.before();
    }

    /** Returns whether the executor of the state machine applies entries at present. */
    boolean isApplying() {
        return batch != null;
    }

    /** Returns the last entry that the state machine has received. It is applied before any later call. */
    EntryInfo last() {
        return last;
    }

    private boolean isBehind() {
        return last.index() < applicableIndex();
    }

    /** A state on disk must not be newer than the log on disk, which may lose its end in a power failure. */
    private long applicableIndex() {
        return durable == null ? core.commitIndex() : Math.min(core.commitIndex(), core.persistedIndex());
    }

    boolean isLoading() {
        return isLoading;
    }

    /**
     * Returns whether an entry can be applied now. An entry that is being read from disk wakes the replica when it
     * arrives.
     */
    boolean canApply() {
        return !isLoading && batch == null && isBehind() && !entries.isReading();
    }

    /** Applies committed entries, up to the limit of one iteration. */
    void applyCommitted() {
        if (!runner.isDirect()) {
            applyInBackground();
            return;
        }
        long before = last.index();
        int bytes = 0;
        while (!replica.isClosed() && !isLoading && isBehind() && bytes < maxBytes) {
            Entry entry = entries.take(last.index() + 1);
            if (entry == null) {
                break;
            }
            apply(entry);
            bytes += entry.bytes();
        }
        if (durable != null && last.index() > before && !replica.isClosed()) {
            try {
                UserCode.run(() -> durable.commit(position(core.snapshotAt(last))));
            } catch (UserCode.Threw e) {
                replica.fail(e.thrown());
            }
        }
    }

    /** Returns the record of a durable state that contains its place in the log. */
    private Map<Bytes, Bytes> position(SnapshotMeta meta) {
        return new StatePosition(replica.groupId(), replica.self().incarnation(), meta).encode();
    }

    void close() {
        entries.close();
    }

    private void apply(Entry entry) {
        EntryBatch one = new EntryBatch(last.index());
        one.add(entry, proposals.takeCompletions(entry));
        last = new EntryInfo(entry.index(), entry.timeMs(), entry.clusterTimeMs());
        applyTimed(one, false, applied -> {});
        Throwable cause = one.cause();
        if (cause != null) {
            one.failRest(notApplied(one.failure()));
            throw failed(one, cause);
        }
        snapshots.applied(entry);
        replica.metrics().applied(entry.index());
        observed(entry);
    }

    /** Like {@link EntryBatch#applyTo}, and counts the time that a restart would spend again. Threads: that of the state machine. */
    private boolean applyTimed(EntryBatch applied, boolean mayMove, Consumer<Entry> observer) {
        long start = replica.loop().nowNanos();
        boolean isWhole = applied.applyTo(machine, mayMove, observer);
        snapshots.spent(replica.loop().nowNanos() - start);
        return isWhole;
    }

    private void observed(Entry entry) {
        replica.observer().applied(replica.groupId(), replica.self(), entry);
    }

    private void applyInBackground() {
        if (batch != null || isLoading) {
            return;
        }
        EntryBatch next = new EntryBatch(last.index());
        int bytes = 0;
        while (isBehind() && bytes < maxBytes) {
            Entry entry = entries.take(last.index() + 1);
            if (entry == null) {
                break;
            }
            next.add(entry, proposals.takeCompletions(entry));
            last = new EntryInfo(entry.index(), entry.timeMs(), entry.clusterTimeMs());
            snapshots.applied(entry);
            bytes += entry.bytes();
        }
        if (next.isEmpty()) {
            return;
        }
        batch = next;
        Map<Bytes, Bytes> position = durable == null ? Map.of() : position(core.snapshotAt(last));
        runner.call(
                () -> {
                    if (!applyTimed(next, true, this::observed)) {
                        runner.breaks();
                    } else if (durable != null) {
                        durable.commit(position);
                    }
                    return next;
                },
                done -> {
                    if (done.cause() != null) {
                        done.failRest(notApplied(done.failure()));
                    }
                    replica.ifOpen(() -> returned(done));
                },
                why -> {
                    next.failRest(notApplied(why));
                    replica.fail(why);
                });
    }

    /** Continues behind a batch that was applied in the background. */
    private void returned(EntryBatch done) {
        batch = null;
        for (long index = done.before() + 1; index <= done.last(); index++) {
            replica.metrics().applied(index);
        }
        Throwable cause = done.cause();
        if (cause != null) {
            throw failed(done, cause);
        }
        // Immediately: a snapshot of this state may arrive before the next loop iteration.
        core.appliedTo(last.index());
        replica.wake();
    }

    /** No other command can follow, because the state may contain a part of this one. */
    private ApplyException failed(EntryBatch partly, Throwable cause) {
        last = new EntryInfo(partly.last(), last.logTimeMs(), last.clusterTimeMs());
        return new ApplyException(partly.failure(), cause);
    }

    private static RaftException notApplied(Object why) {
        return new RaftException.OutcomeUnknown(
                "the command is committed, but this replica failed to apply it: " + why);
    }

    /** The state machine threw an exception while it applied a command. */
    static final class ApplyException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        @SuppressWarnings("serial")
        private final GroupFailure failure;

        ApplyException(GroupFailure failure, Throwable cause) {
            super(failure.toString(), cause);
            this.failure = failure;
        }

        GroupFailure failure() {
            return failure;
        }
    }

    /**
     * Replaces the state by that of a snapshot from the leader. The old state is dropped first, so that memory never
     * holds both. The snapshot is durable, so a restart loads it too.
     *
     * @param done runs when the state is at least as new as the snapshot
     */
    void replace(StoredSnapshot snapshot, Runnable done) {
        SnapshotMeta meta = snapshot.meta();
        if (meta.index() <= core.commitIndex()) {
            // The log has received the same entries meanwhile.
            done.run();
            return;
        }
        if (snapshots.isTaking()) {
            // The frozen state shares memory with the present one.
            snapshots.whenDone(() -> replica.ifOpen(() -> replace(snapshot, done)));
            return;
        }
        isLoading = true;
        // The snapshot contains the effects of pending proposals, but not their results.
        proposals.failFrom(0);
        entries.close();
        runner.call(
                () -> {
                    machine.clear();
                    return snapshot;
                },
                cleared -> replica.ifOpen(() -> load(cleared, done)),
                replica::fail);
    }

    private void load(StoredSnapshot snapshot, Runnable done) {
        replica.inBackground(
                loader,
                () -> {
                    try (InputStream in = ClosableStreams.input(replica, snapshot.openState())) {
                        return machine.load(in);
                    }
                },
                swap -> runner.call(
                        () -> {
                            swap.run();
                            if (durable != null) {
                                durable.commit(position(snapshot.meta()));
                            }
                            return snapshot.meta();
                        },
                        meta -> replica.ifOpen(() -> loaded(meta, done)),
                        replica::fail),
                failure -> loadingFailed(snapshot, done, failure));
    }

    private void loaded(SnapshotMeta meta, Runnable done) {
        isLoading = false;
        last = endOf(meta);
        snapshots.installed();
        replica.observer().loaded(replica.groupId(), replica.self(), index());
        done.run();
    }

    private void loadingFailed(StoredSnapshot snapshot, Runnable done, Exception failure) {
        if (failure instanceof UnsupportedFormat) {
            replica.fail(failure);
        } else if (failure instanceof SnapshotException || (durable != null && failure instanceof IOException)) {
            // The next start sets a damaged file aside and recovers, or repeats the attempt.
            replica.failNode(failure);
        } else if (failure instanceof IOException) {
            LOG.error(
                    "group {}: could not load snapshot {}; retrying in {} s",
                    replica.groupId(),
                    snapshot,
                    LOAD_RETRY_SECONDS,
                    failure);
            replica.loop()
                    .schedule(
                            TimeUnit.SECONDS.toNanos(LOAD_RETRY_SECONDS),
                            () -> replica.ifOpen(() -> load(snapshot, done)));
        } else {
            replica.fail(failure);
        }
    }

    /** The log now starts behind the loaded snapshot. */
    void installed(SnapshotMeta meta) {
        LOG.info("group {}: installed the snapshot at index {}", replica.groupId(), meta.index());
        replica.metrics().snapshotInstalled();
        replica.observer().snapshotInstalled(replica.groupId(), replica.self(), meta);
    }
}

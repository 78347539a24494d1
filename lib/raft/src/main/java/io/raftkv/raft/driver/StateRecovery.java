package io.raftkv.raft.driver;

import io.raftkv.raft.DurableState;
import io.raftkv.raft.GroupFailure;
import io.raftkv.raft.StateDoesNotFit;
import io.raftkv.raft.StateMachine;
import io.raftkv.raft.core.SnapshotMeta;
import io.raftkv.raft.snapshot.SnapshotStore;
import io.raftkv.raft.snapshot.StatePosition;
import io.raftkv.raft.snapshot.StoredSnapshot;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings the state machine of a replica that starts to the newest state on disk. That is the newest snapshot, or a
 * {@link DurableState} that is at least as new.
 *
 * <p>Threads: the one that opens the group.
 */
final class StateRecovery {
    private static final Logger LOG = LoggerFactory.getLogger(StateRecovery.class);

    private final SnapshotStore snapshots;
    private final long groupId;
    private final long incarnation;
    private final StateMachine machine;
    private final @Nullable DurableState durable;
    private final @Nullable StoredSnapshot newest;
    /** The place of the durable state in the log, or null if there is no such state. */
    private final @Nullable SnapshotMeta kept;

    /**
     * @param newest the newest snapshot
     * @param belongs returns whether a durable state belongs to this replica, and not to a dropped one
     */
    StateRecovery(
            SnapshotStore snapshots,
            long groupId,
            long incarnation,
            StateMachine machine,
            @Nullable StoredSnapshot newest,
            Predicate<StatePosition> belongs)
            throws IOException {
        this.snapshots = snapshots;
        this.groupId = groupId;
        this.incarnation = incarnation;
        this.machine = machine;
        this.durable = machine.durableState();
        this.newest = newest;
        StatePosition position = durable == null ? null : StatePosition.decode(groupId, durable.records());
        this.kept = position == null || !belongs.test(position) ? null : position.meta();
    }

    /** Returns the place of the newest state in the log, or null if there is none. */
    @Nullable
    SnapshotMeta found() {
        StoredSnapshot loaded = snapshotToLoad();
        return loaded == null ? kept : loaded.meta();
    }

    /** Returns null if the state machine has the newest state itself. */
    private @Nullable StoredSnapshot snapshotToLoad() {
        return newest != null
                        && newest.hasState()
                        && (kept == null || kept.index() < newest.meta().index())
                ? newest
                : null;
    }

    /** Deletes an unfinished copy of a snapshot, or the state of a dropped replica. */
    private void clear() throws IOException {
        try {
            machine.clear();
        } catch (UncheckedIOException e) {
            throw new IOException("the state machine of group " + groupId + " could not delete its state", e);
        }
    }

    /**
     * Loads the state that {@link #found} has returned. Then the newest snapshot describes it.
     *
     * @param start the place of that state, or the beginning of the log
     * @return why the state does not fit, or null if it was loaded
     */
    @Nullable
    GroupFailure load(SnapshotMeta start) throws IOException {
        StoredSnapshot loaded = snapshotToLoad();
        if (durable != null && (loaded != null || kept == null)) {
            clear();
        }
        if (loaded != null && start.index() > 0) {
            try (InputStream state = loaded.openState()) {
                machine.load(state).run();
            } catch (StateDoesNotFit e) {
                return GroupFailure.of(e);
            }
            if (durable != null) {
                durable.commit(new StatePosition(groupId, incarnation, start).encode());
            }
        }
        if (newest != null && newest.meta().index() > start.index()) {
            LOG.error(
                    "group {}: the state machine has lost the state on disk at index {}; continuing from index {}",
                    groupId,
                    newest.meta().index(),
                    start.index());
            snapshots.dropGroup(groupId);
        }
        if (durable != null
                && start.index() > 0
                && (newest == null || newest.meta().index() != start.index())) {
            // After a crash of the process only, the state may not be durable yet.
            durable.sync();
            snapshots.writeWithoutState(groupId, start);
        }
        return null;
    }
}

package io.raftkv.raft.snapshot;

import io.raftkv.raft.replica.Replica;
import java.util.ArrayDeque;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes the snapshots of one group that are no longer needed: a newer one replaced them, and no follower is receiving
 * them.
 *
 * <p>Threads: the group's event loop.
 */
public final class SnapshotRetention {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotRetention.class);

    /** The snapshots before {@code index} are unneeded when the log write {@code sequence} is durable. */
    private record Removal(long sequence, long index) {}

    private final Replica replica;
    private final SnapshotResources node;
    private final ArrayDeque<Removal> removals = new ArrayDeque<>();
    private long unneededBefore;
    private long oldestSent = Long.MAX_VALUE;
    private long removedBefore;

    public SnapshotRetention(Replica replica, SnapshotResources node) {
        this.replica = replica;
        this.node = node;
    }

    /**
     * The log write {@code sequence} moves the start of the log behind a snapshot that is not older than
     * {@code snapshotIndex}.
     */
    public void logStartMoves(long sequence, long snapshotIndex) {
        removals.add(new Removal(sequence, snapshotIndex));
    }

    /** The log writes up to {@code sequence} are durable. */
    public void persisted(long sequence) {
        while (!removals.isEmpty() && removals.getFirst().sequence() <= sequence) {
            unneededBefore = Math.max(unneededBefore, removals.removeFirst().index());
        }
        removeUnneeded();
    }

    /** Snapshots before {@code index} are unneeded. */
    void replacedBefore(long index) {
        unneededBefore = Math.max(unneededBefore, index);
        removeUnneeded();
    }

    /**
     * Keeps snapshots that are being sent. Otherwise a fast writer would replace each snapshot before a follower has
     * received it.
     *
     * @param oldest index of the oldest one, {@code Long.MAX_VALUE} for none
     */
    void sending(long oldest) {
        oldestSent = oldest;
        removeUnneeded();
    }

    /** Returns whether a snapshot is being sent. */
    boolean isSending() {
        return oldestSent < Long.MAX_VALUE;
    }

    private void removeUnneeded() {
        long index = Math.min(unneededBefore, oldestSent);
        if (index <= removedBefore) {
            return;
        }
        removedBefore = index;
        replica.inBackground(
                node.fileExecutor(),
                () -> {
                    node.store().retainOnly(replica.groupId(), index);
                    return index;
                },
                done -> {},
                failure -> LOG.warn(
                        "group {}: could not delete old snapshots; retrying after the next snapshot",
                        replica.groupId(),
                        failure));
    }
}

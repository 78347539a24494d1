package io.raftkv.coordinator.service;

import io.raftkv.raft.RaftGroup;

/**
 * Lets the followers apply committed commands soon, because their clients wait for the events. Raft alone would send the commit index with
 * the next entry or heartbeat (ADR 4). A read makes the leader send it now.
 *
 * <p>Threads: the group's loop.
 */
final class CommitNotices {
    /** In a stream of writes, each entry carries the commit of the last one. So one notice in this time is enough. */
    private static final long STREAM_NANOS = 5_000_000;

    private final RaftGroup group;
    private long lastWriteNanos;
    private boolean isDueNow;
    private boolean isDueLater;

    CommitNotices(RaftGroup group) {
        this.group = group;
        lastWriteNanos = group.loop().nowNanos() - STREAM_NANOS;
    }

    /** @param isSlotWrite false for all other events, such as the handover of a lock. No entry may follow until they have arrived */
    void eventsCommitted(boolean isSlotWrite) {
        long now = group.loop().nowNanos();
        boolean isInStream = isSlotWrite && now - lastWriteNanos < STREAM_NANOS;
        lastWriteNanos = isSlotWrite ? now : lastWriteNanos;
        if (isInStream && !isDueLater) {
            isDueLater = true;
            group.loop().schedule(STREAM_NANOS, () -> {
                isDueLater = false;
                send();
            });
        } else if (!isInStream && !isDueNow) {
            isDueNow = true;
            // After all commands of this batch, and outside of the state machine.
            group.loop().execute(() -> {
                isDueNow = false;
                send();
            });
        }
    }

    private void send() {
        if (group.isLeader()) {
            // If the read fails, there is a new leader, whose first entry carries the commit index.
            group.read(() -> true);
        }
    }
}

package io.raftkv.raft.core;

import io.raftkv.raft.core.Progress.Mode;
import java.util.Collection;
import java.util.concurrent.TimeUnit;

/**
 * Decides how much of the log stays when a snapshot covers it (Raft §5.1): a tail for followers that are slightly
 * behind, and on a leader also the entries that followers need after the snapshot that they are receiving. Otherwise
 * these entries could be compacted during the transfer, and the follower would need one snapshot after the other.
 *
 * <p>The entries of {@link RaftCore#keepLog} stay too, until {@link Input.TrimLog} deletes them.
 *
 * <p>The rest of the log is bounded. Followers that have been silent for long do not count, nor do followers that need more than
 * {@link RaftOptions#lagBytes} and more than {@value #SNAPSHOTS_KEPT} times the size of their snapshot. So a transfer succeeds if
 * less than this is written until it ends, including the time in which it waits for other transfers.
 *
 * <p>Threads: the group's loop.
 */
final class LogRetention {
    /** How long a snapshot is kept for a receiver that is silent. */
    private static final long SILENT_NANOS = TimeUnit.SECONDS.toNanos(60);

    /** How long a leader that lacks disk space keeps entries for a follower that stores none. Its disk may be full for a moment. */
    private static final long STUCK_NANOS = TimeUnit.SECONDS.toNanos(15);

    private static final int SNAPSHOTS_KEPT = 8;

    private final ReplicaState state;

    LogRetention(ReplicaState state) {
        this.state = state;
    }

    /** Returns the first entry to keep when a snapshot covers all entries up to and including {@code covered}. */
    long firstKept(long covered, Collection<Progress> followers) {
        long keepFrom = covered + 1;
        long tail = 0;
        while (state.log.isCached(keepFrom - 1)
                && tail + state.log.entry(keepFrom - 1).bytes() <= state.options.tailBytes) {
            tail += state.log.entry(--keepFrom).bytes();
        }
        for (Progress follower : followers) {
            long needed = neededFrom(follower);
            if (needed > 0
                    && needed < keepFrom
                    && isAlive(follower)
                    && state.log.bytesFrom(needed) <= Math.max(state.options.lagBytes, transferBytes(follower))) {
                keepFrom = needed;
            }
        }
        return Math.min(keepFrom, state.keptFrom);
    }

    /**
     * Returns the last entry up to {@code covered} that a server without disk space deletes. Entries stay for followers that reply
     * and advance, because a snapshot for them would need more space, on both servers.
     */
    long lastUnneeded(long covered, Collection<Progress> followers) {
        long last = covered;
        for (Progress follower : followers) {
            if (follower.matchIndex >= state.log.start().index()
                    && state.now() - follower.lastReplyNanos < state.options.electionMaxNanos()
                    && state.now() - follower.advancedNanos < STUCK_NANOS) {
                last = Math.min(last, follower.matchIndex);
            }
        }
        return last;
    }

    /** Returns how many bytes of the log are kept at most for followers that need a snapshot. */
    long transferBytes(Collection<Progress> followers) {
        long bytes = 0;
        for (Progress follower : followers) {
            if (isAlive(follower)) {
                bytes = Math.max(bytes, transferBytes(follower));
            }
        }
        return bytes;
    }

    private static long transferBytes(Progress follower) {
        return SNAPSHOTS_KEPT * follower.snapshotBytes;
    }

    /** Returns whether the follower has replied lately. Otherwise nothing is kept for it. */
    boolean isAlive(Progress follower) {
        return state.now() - follower.lastReplyNanos < SILENT_NANOS;
    }

    /** Returns the first entry that {@code follower} will need; 0 if it is unknown. */
    private static long neededFrom(Progress follower) {
        if (follower.mode == Mode.SNAPSHOT) {
            return follower.snapshotIndex == 0 ? 0 : follower.snapshotIndex + 1;
        }
        return follower.matchIndex == 0 ? 0 : follower.matchIndex + 1;
    }
}

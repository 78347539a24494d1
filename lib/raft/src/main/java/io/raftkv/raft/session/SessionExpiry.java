package io.raftkv.raft.session;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.Completion;
import io.raftkv.raft.EventLoop;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.session.SessionReply.Status;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Ends idle sessions. Run one instance on every server of the group; only the leader's acts.
 *
 * <p>The instance compares times by its monotonic clock and proposes an expiry command. When the command is applied,
 * log time decides which sessions have expired. Log time counts only while there is a leader, and does not follow
 * clocks that jump. So a command that entered the log in time keeps its session alive.
 *
 * <p>Threads: any. The work is done on the loop of the group.
 */
public final class SessionExpiry implements AutoCloseable {
    /** Time to live by default, 10 min. Longer than any client repeats a command. */
    public static final long DEFAULT_TTL_MS = 600_000;

    /** Sessions that one log entry expires at most, so that no entry takes long to apply. */
    private static final int MAX_PER_ENTRY = 1000;
    /** Checks per time to live. A session ends late by at most one of these intervals. */
    private static final int CHECKS_PER_TTL = 16;

    private final RaftGroup group;
    private final SessionMachine machine;
    private final long ttlMs;
    private EventLoop.@Nullable Scheduled next;
    /** Log time at the last check at which it had changed, and the monotonic time of that check. */
    private long seenTimeMs;

    private long seenNanos;
    private boolean isUnderWay;
    private boolean isClosed;

    private SessionExpiry(RaftGroup group, SessionMachine machine, long ttlMs) {
        if (ttlMs < 1) {
            throw new IllegalArgumentException("the time to live must be at least 1 ms, not " + ttlMs);
        }
        this.group = group;
        this.machine = machine;
        this.ttlMs = ttlMs;
    }

    /**
     * Starts the periodic check of the sessions of {@code group}.
     *
     * @param machine the state machine of this replica
     * @param ttlMs time to live in milliseconds of log time. If servers have different values, the leader's counts
     */
    public static SessionExpiry start(RaftGroup group, SessionMachine machine, long ttlMs) {
        SessionExpiry expiry = new SessionExpiry(group, machine, ttlMs);
        group.loop().execute(expiry::scheduleCheck);
        return expiry;
    }

    private void scheduleCheck() {
        if (!isClosed) {
            long nanos = Math.max(1, TimeUnit.MILLISECONDS.toNanos(ttlMs) / CHECKS_PER_TTL);
            next = group.loop().schedule(nanos, this::check);
        }
    }

    private void check() {
        scheduleCheck();
        long now = group.loop().nowNanos();
        if (machine.lastTimeMs() != seenTimeMs) {
            seenTimeMs = machine.lastTimeMs();
            seenNanos = now;
        }
        long timeMs = seenTimeMs + TimeUnit.NANOSECONDS.toMillis(now - seenNanos);
        if (!isUnderWay && group.isLeader() && timeMs - machine.oldestTimeMs() > ttlMs) {
            propose();
        }
    }

    private void propose() {
        isUnderWay = true;
        Bytes command = SessionCommand.expire(ttlMs, MAX_PER_ENTRY);
        group.proposeUsingReserve(command, new Completion() {
            @Override
            public void succeeded(@Nullable Object result) {
                // The state machine may have its own executor.
                group.loop().runInLoop(() -> ended(result));
            }

            private void ended(@Nullable Object result) {
                isUnderWay = false;
                if (!isClosed
                        && result instanceof SessionReply reply
                        && reply.status() == Status.SESSIONS_EXPIRED
                        && Integer.valueOf(MAX_PER_ENTRY).equals(reply.result())) {
                    propose();
                }
            }

            /** The leader repeats the attempt at its next check. */
            @Override
            public void failed(RaftException failure) {
                isUnderWay = false;
            }
        });
    }

    /** Stops the periodic check. */
    @Override
    public void close() {
        try {
            group.loop().execute(this::stop);
        } catch (RejectedExecutionException loopEnded) {
            // The checks have ended with the loop.
        }
    }

    private void stop() {
        isClosed = true;
        if (next != null) {
            next.cancel();
        }
    }
}

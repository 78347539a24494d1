package io.raftkv.kvserver.shard;

import io.raftkv.kvserver.apply.CommandEncoder;
import io.raftkv.kvserver.apply.CommandLog;
import io.raftkv.raft.Completion;
import io.raftkv.raft.EventLoop;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.RaftGroup;
import io.raftkv.resp.RespValue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Removes expired keys. An expired key is absent for all commands at once; its removal frees the memory. Every server of the group has one
 * instance, and only the leader's acts.
 *
 * <p>Threads: the loop of the shard.
 */
final class KeyExpiry {
    /** How long the memory of an expired key may remain in use, when the leader has nothing else to do. */
    private static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** The interval while no key has a deadline and no memory is to be freed. A server may have thousands of idle shards. */
    private static final long IDLE_NANOS = 5 * CHECK_NANOS;

    /** Steps by which the memory of deleted values is freed at each check. */
    private static final int TIDY_STEPS = 50_000;

    private final RaftGroup group;
    private final ShardStateMachine state;
    private EventLoop.@Nullable Scheduled next;
    private final AtomicLong expired = new AtomicLong();
    private boolean isTidy = true;
    private boolean isUnderWay;
    private boolean isClosed;

    KeyExpiry(RaftGroup group, ShardStateMachine state) {
        this.group = group;
        this.state = state;
    }

    /** Starts the periodic check. It continues while the group hibernates. */
    void start() {
        boolean isIdle = isTidy && state.engine().expiringKeys() == 0;
        next = group.loop().schedule(isIdle ? IDLE_NANOS : CHECK_NANOS, () -> {
            if (!isClosed) {
                try {
                    check();
                } finally {
                    start(); // Also if the data is damaged.
                }
            }
        });
    }

    private void check() {
        isTidy = !state.tidy(TIDY_STEPS);
        // A leader whose data is damaged stops when it applies this command. Otherwise it could continue as long as
        // there are only reads.
        if (!isUnderWay
                && group.isLeader()
                && (state.hasFailed() || state.engine().nextDeadlineMs() <= group.clusterTimeMs())) {
            isUnderWay = true;
            group.proposeUsingReserve(CommandEncoder.expire(), new Completion() {
                @Override
                public void succeeded(@Nullable Object result) {
                    isUnderWay = false;
                    if (result instanceof RespValue.Int removed) {
                        expired.addAndGet(removed.value());
                    }
                    if (!isClosed && RespValue.integer(CommandLog.MAX_EXPIRED).equals(result)) {
                        check();
                    }
                }

                /** The leader repeats the attempt at its next check. */
                @Override
                public void failed(RaftException failure) {
                    isUnderWay = false;
                }
            });
        }
    }

    /** Returns the number of keys that this server has removed as a leader. Threads: any. */
    long expiredKeys() {
        return expired.get();
    }

    void close() {
        isClosed = true;
        if (next != null) {
            next.cancel();
        }
    }
}

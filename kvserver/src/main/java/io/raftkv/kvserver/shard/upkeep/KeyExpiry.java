package io.raftkv.kvserver.shard.upkeep;

import io.raftkv.kvserver.apply.CommandEncoder;
import io.raftkv.kvserver.apply.CommandLog;
import io.raftkv.kvserver.shard.state.ShardIds;
import io.raftkv.kvserver.shard.state.ShardStateMachine;
import io.raftkv.raft.Completion;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.pace.Rounds;
import io.raftkv.resp.RespValue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Removes expired keys and fields, and old records of the feed. Keys and fields are absent for all commands at once; their removal frees the memory. Every server of the group has one
 * instance, and only the leader's acts.
 *
 * <p>Threads: the loop of the shard.
 */
public final class KeyExpiry {
    /** How long the memory of an expired key may remain in use, when the leader has nothing else to do. */
    private static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** The interval while nothing changes or is due. Snapshots and long reads still free memory when they end. */
    private static final long IDLE_NANOS = 5 * CHECK_NANOS;

    /** Steps by which the memory of deleted values is freed at each check. */
    private static final int TIDY_STEPS = 50_000;

    private final RaftGroup group;
    private final ShardStateMachine state;
    private final Runnable afterRound;
    private final ClockLead lead;
    private final Rounds rounds;
    private final MeanDeadlines means = new MeanDeadlines();
    private final AtomicLong expired = new AtomicLong();
    private final AtomicLong expiredFields = new AtomicLong();
    /** The time until the next deadline, as the leader has seen it at its last check. */
    private long dueInMs;

    private boolean isTidy = true;
    private boolean isUnderWay;
    private boolean isClosed;

    /** @param afterRound runs after each periodic check, which has freed the memory of deleted values */
    public KeyExpiry(RaftGroup group, ShardStateMachine state, Runnable afterRound) {
        this.afterRound = afterRound;
        this.group = group;
        this.state = state;
        this.rounds = new Rounds(group.loop(), CHECK_NANOS, this::round);
        this.lead = new ClockLead(ShardIds.shardOf(group.id()));
    }

    /** Starts the periodic check. It continues while the group hibernates. */
    public void start() {
        rounds.start();
    }

    /** Must be called after each change of the data or of the leader. Threads: any. */
    public void wake() {
        rounds.wake();
    }

    private long round() {
        dueInMs = Long.MAX_VALUE;
        check();
        afterRound.run();
        if (state.engine().expiringKeys() > 0 && !state.hasFailed()) {
            means.check(state.engine(), group.clusterTimeMs());
        }
        if (!isTidy || isUnderWay) {
            return CHECK_NANOS;
        }
        return Math.min(Rounds.untilMultiple(group.loop(), IDLE_NANOS), TimeUnit.MILLISECONDS.toNanos(dueInMs));
    }

    private void check() {
        isTidy = !state.tidy(TIDY_STEPS);
        // A leader whose data is damaged stops when it applies this command. Otherwise it could continue as long as
        // there are only reads.
        if (!isUnderWay && group.isLeader() && (state.hasFailed() || isDue())) {
            isUnderWay = true;
            group.proposeUsingReserve(CommandEncoder.expire(), new Completion() {
                @Override
                public void succeeded(@Nullable Object result) {
                    isUnderWay = false;
                    long keys = result instanceof RespValue.Int removed ? removed.value() : 0;
                    long fields = 0;
                    if (result instanceof RespValue.Array both) {
                        keys = both.asList().get(0).asLong();
                        fields = both.asList().get(1).asLong();
                    }
                    expired.addAndGet(keys);
                    expiredFields.addAndGet(fields);
                    if (!isClosed && keys + fields == CommandLog.MAX_EXPIRED) {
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

    private boolean isDue() {
        long deadlineMs = state.engine().nextDeadlineMs();
        long nowMs = group.clusterTimeMs();
        lead.measure(nowMs, group.loop().wallClockMs());
        boolean isDue = deadlineMs <= nowMs || state.log().feed().needsTrim(state.engine(), nowMs);
        dueInMs = isDue ? 0 : deadlineMs - nowMs;
        return isDue;
    }

    /** Returns the number of fields that this server has removed as a leader. A hash that expires whole counts as one. Threads: any. */
    public long expiredFields() {
        return expiredFields.get();
    }

    /** Returns the number of keys that this server has removed as a leader. Threads: any. */
    public long expiredKeys() {
        return expired.get();
    }

    /** Returns the mean time that the keys with a deadline have left, or 0 without an estimate. Threads: any. */
    public long meanTtlMs(int database) {
        return means.leftMs(database);
    }

    /** See {@link ClockLead#ms}. Only a leader measures it. Threads: any. */
    public long clockLeadMs() {
        return lead.ms();
    }

    public void close() {
        isClosed = true;
        rounds.close();
    }
}

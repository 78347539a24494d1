package io.raftkv.kvserver.across;

import io.netty.channel.EventLoop;
import io.raftkv.kvserver.apply.OpenTransactions;
import io.raftkv.kvserver.apply.TransactionPart.Terms;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.raft.pace.Rounds;
import io.raftkv.raft.transport.netty.NettyLoop;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Ends the transactions whose server has failed. The leader of each shard looks for overdue locks and commits, and asks their home. No timer
 * alone ends a lock: while the home has no majority, the keys stay locked.
 *
 * <p>Threads: one event loop.
 */
public final class Recovery {
    private static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    private final ShardTable table;
    private final EventLoop loop;
    private final ClusterKeys keys;
    private final SharedDatabase shared;
    private boolean isCatchingUp;

    private Recovery(ShardTable table, EventLoop loop, ClusterKeys keys, SharedDatabase shared) {
        this.table = table;
        this.loop = loop;
        this.keys = keys;
        this.shared = shared;
    }

    /** Checks until the loop ends. Threads: any. */
    public static void start(ShardTable table, EventLoop loop, ClusterKeys keys, SharedDatabase shared) {
        Rounds rounds = new Rounds(new NettyLoop(loop), CHECK_NANOS, new Recovery(table, loop, keys, shared)::check);
        table.wakeOnChange(rounds);
        rounds.start();
    }

    /** Returns the pause until the next check. */
    private long check() {
        if (!isCatchingUp) {
            isCatchingUp = true;
            shared.catchUp(keys, () -> isCatchingUp = false);
        }
        boolean isBusy = isCatchingUp;
        for (int shard = 0; shard < table.shards(); shard++) {
            ShardGroup group = table.group(shard);
            if (group != null
                    && group.view().ready()
                    && hasAny(group.transactions().counts())) {
                isBusy = true;
                group.execute(() -> settleOverdue(group));
            }
        }
        return isBusy ? CHECK_NANOS : Rounds.REST_NANOS;
    }

    private static boolean hasAny(OpenTransactions.Counts open) {
        return open.locks() + open.commits() > 0;
    }

    /** Threads: the loop of the shard. */
    private void settleOverdue(ShardGroup group) {
        // During a write stop, a transaction that has not committed would keep its locks until its patience is over.
        long nowMs = group.stops().isEmpty() ? group.group().clusterTimeMs() : Long.MAX_VALUE;
        List<Terms> overdue = group.transactions().overdue(nowMs);
        if (!overdue.isEmpty()) {
            loop.execute(() -> overdue.forEach(keys::settle));
        }
    }
}

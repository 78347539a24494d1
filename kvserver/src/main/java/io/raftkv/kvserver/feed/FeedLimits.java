package io.raftkv.kvserver.feed;

import io.netty.channel.EventLoop;
import io.raftkv.kvserver.apply.ReaderEntries;
import io.raftkv.kvserver.apply.Readers;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.command.PlainDatabases;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.protocol.FeedSettings;
import io.raftkv.raft.Completion;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.pace.Rounds;
import io.raftkv.raft.transport.netty.NettyLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Proposes the limits of a {@link FeedBudget} for the shards that this server leads. The servers of a group have the same shards, and so
 * come to the same division.
 *
 * <p>Threads: one event loop; proposals complete on the loops of their shards.
 */
public final class FeedLimits {

    private static final long ROUND_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    private final ShardTable table;
    private final long heapBytes;
    private final Set<ShardGroup> proposing = ConcurrentHashMap.newKeySet();

    private FeedLimits(ShardTable table, long heapBytes) {
        this.table = table;
        this.heapBytes = heapBytes;
    }

    /** Ends with the loop. */
    public static void start(ShardTable table, long heapBytes, EventLoop loop) {
        Rounds rounds = new Rounds(new NettyLoop(loop), ROUND_NANOS, new FeedLimits(table, heapBytes)::round);
        table.wakeOnChange(rounds);
        rounds.start();
    }

    /** Returns the pause until the next round. */
    private long round() {
        List<FeedBudget.Use> uses = new ArrayList<>();
        long bytes = 0;
        long maxBytes = 0;
        boolean isInHeap = false;
        for (ShardGroup group : table.groups()) {
            Readers readers = group.readers();
            FeedSettings settings = readers.feed().settings();
            if (settings != null && settings.isElastic()) {
                uses.add(new FeedBudget.Use(
                        group.shard(), keys(group, settings), group.feed().bytes(), readers.feedBytes()));
                bytes += settings.evenBytes();
                maxBytes = settings.maxBytes();
                isInHeap |= group.isInHeap();
            }
        }
        if (uses.isEmpty()) {
            return Rounds.REST_NANOS;
        }
        // The even share has regarded the heaps of other servers. Splits and moves may have added shards since then.
        long budget = isInHeap ? Math.min(bytes, heapBytes / FeedOptions.DEFAULT_PART) : bytes;
        Map<Integer, Long> changes = new FeedBudget(budget, maxBytes, uses).changes();
        changes.forEach(this::propose);
        return changes.isEmpty() ? Rounds.REST_NANOS : ROUND_NANOS;
    }

    private static long keys(ShardGroup group, FeedSettings settings) {
        long keys = 0;
        for (int database = 0; database <= PlainDatabases.COUNT; database++) {
            if (settings.databases().contains(PlainDatabases.forClients(database))) {
                keys += group.engine().size(database);
            }
        }
        return keys;
    }

    private void propose(int shard, long bytes) {
        ShardGroup group = table.group(shard);
        if (group == null || !group.leads() || !proposing.add(group)) {
            return;
        }
        group.propose(ReaderEntries.limit(bytes), new Completion() {
            @Override
            public void succeeded(@Nullable Object result) {
                proposing.remove(group);
            }

            /** The next round repeats the attempt. */
            @Override
            public void failed(RaftException why) {
                proposing.remove(group);
            }
        });
    }
}

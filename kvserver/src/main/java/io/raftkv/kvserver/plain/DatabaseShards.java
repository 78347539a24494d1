package io.raftkv.kvserver.plain;

import io.netty.channel.EventLoop;
import io.raftkv.config.HostPort;
import io.raftkv.kvserver.cluster.PeerConnector;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.PlainDatabases;
import io.raftkv.kvserver.pubsub.PlainCache;
import io.raftkv.ledger.Account;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespValue;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * Finds the shard of each database, see {@link io.raftkv.config.DatabaseLayout}.
 *
 * <p>Threads: one event loop.
 */
public final class DatabaseShards {
    /** How often a client with a cache looks for new leaders. */
    private static final int CHECK_MS = 100;

    private final ShardTable table;
    private final EventLoop loop;
    private final Account results;
    private final IntFunction<ShardClient> access;
    private final Map<Integer, ShardClient> clients = new HashMap<>();

    /** @param leader executes the work on shards that this server leads */
    public DatabaseShards(ShardTable table, EventLoop loop, LeaderLink.Leader leader) {
        Map<HostPort, LeaderConnection> common = new HashMap<>();
        this.table = table;
        this.loop = loop;
        this.results = leader.results();
        this.access = shard -> new ShardClient(new LeaderLink(table, shard, loop, leader, common, null), loop);
    }

    private DatabaseShards(ShardTable table, EventLoop loop, Account results, IntFunction<ShardClient> access) {
        this.table = table;
        this.loop = loop;
        this.results = results;
        this.access = access;
    }

    /** Returns the account for the results that leaders send. */
    public Account results() {
        return results;
    }

    /**
     * Returns the same shards for a client with a cache. It has its own connections to their leaders, which close when the client does not use
     * the cache any more.
     */
    public DatabaseShards forCache(PlainCache cache) {
        DatabaseShards own =
                new DatabaseShards(table, loop, results, shard -> client(shard).forCache(cache));
        if (cache.options().isBroadcast()) {
            own.keepConnected(cache);
        }
        return own;
    }

    /** Fails if a further client with a cache would need connections for which this server has no files. */
    public void checkRoomForCache() throws CommandException {
        if (!PeerConnector.hasRoomForClients()
                && IntStream.range(0, table.shards())
                        .anyMatch(shard -> contains(shard) && !client(shard).isLedHere())) {
            throw new CommandException(
                    "ERR CLIENT TRACKING needs a connection to the leader of each shard, and this server "
                            + PeerConnector.TOO_FEW_FILES);
        }
    }

    /** Connects to each new leader, because the client gets invalidations for keys that only others have read. */
    private void keepConnected(PlainCache cache) {
        if (cache.isCurrent()) {
            for (int shard = 0; shard < table.shards() && contains(shard); shard++) {
                client(shard).connect();
            }
            loop.schedule(() -> keepConnected(cache), CHECK_MS, TimeUnit.MILLISECONDS);
        }
    }

    /** Returns whether a shard has keys of databases. Threads: any. */
    public boolean contains(int shard) {
        return table.servesPlainClients(shard);
    }

    /** Fails if this server does not know the shards yet. */
    public void checkKnown() throws CommandException {
        if (table.shards() == 0) {
            throw new CommandException(table.redirect(0).errorMessage());
        }
    }

    /** Returns the access to the shard of a database, see {@link #shardOf}. */
    public ShardClient of(int database) {
        return client(shardOf(database));
    }

    /**
     * Returns the shard of a database while that is whole.
     *
     * @param database as the engine numbers it
     */
    public int shardOf(int database) {
        return table.shardOfDatabase(database);
    }

    /** Returns the access to any shard. */
    public ShardClient client(int shard) {
        return clients.computeIfAbsent(shard, access::apply);
    }

    /**
     * Counts the keys in the shards of databases that have no replica at this server. Shards without a reply within a second are left out.
     *
     * @param result receives two numbers for each database, see {@link ShardWork.Count}
     */
    public void countElsewhere(Reply reply, Consumer<long[]> result) {
        long[] sums = new long[2 * PlainDatabases.COUNT];
        List<CompletableFuture<Void>> counts = IntStream.range(0, table.shards())
                .filter(shard -> contains(shard) && table.group(shard) == null)
                .mapToObj(shard -> count(shard, reply, sums))
                .toList();
        CompletableFuture<Void> all = CompletableFuture.allOf(counts.toArray(CompletableFuture[]::new));
        if (all.isDone()) {
            result.accept(sums);
        } else {
            all.completeOnTimeout(null, 1, TimeUnit.SECONDS).thenRun(() -> loop.execute(() -> result.accept(sums)));
        }
    }

    private CompletableFuture<Void> count(int shard, Reply reply, long[] sums) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        client(shard).repeat(new ShardWork.Count(), reply, value -> {
            List<RespValue> counts = value instanceof RespValue.Array array ? array.items() : List.of();
            for (int i = 0; i < counts.size(); i++) {
                sums[i] += counts.get(i).asLong();
            }
            done.complete(null);
        });
        return done;
    }
}

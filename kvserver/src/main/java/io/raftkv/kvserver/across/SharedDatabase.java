package io.raftkv.kvserver.across;

import io.raftkv.kvserver.apply.Sharing;
import io.raftkv.kvserver.apply.Sharing.Phase;
import io.raftkv.kvserver.apply.Sharing.Step;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.command.PlainDatabases;
import io.raftkv.kvserver.plain.AcrossWork;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.protocol.AcrossSlots;
import io.raftkv.protocol.Feature;
import io.raftkv.resp.RespValue;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes a database of the plain port a view of the cluster's keys. The log of its shard decides that ({@link Sharing}). The coordinator stores
 * the result, for servers that never ask this shard.
 *
 * <p>Threads: any. Each call uses the loop of its arguments.
 */
public final class SharedDatabase {
    private static final Logger LOG = LoggerFactory.getLogger(SharedDatabase.class);

    private final ShardTable table;
    private final Function<Map<String, String>, CompletableFuture<?>> settings;
    private final AtomicBoolean isPublishing = new AtomicBoolean();
    /** The database of the setting {@code shared-database} until its shard has replied; then 0. As the engine numbers it. */
    private volatile int wanted;

    /**
     * @param wanted the setting {@code shared-database}
     * @param settings stores settings of the cluster, and passes them to all servers
     */
    public SharedDatabase(ShardTable table, int wanted, Function<Map<String, String>, CompletableFuture<?>> settings) {
        this.table = table;
        this.wanted = PlainDatabases.inEngine(wanted);
        this.settings = settings;
    }

    /** Returns whether a database of the engine stands for the cluster's keys, as far as this server knows. */
    public boolean contains(int database) {
        return database == 0 || database == table.sharedDatabase();
    }

    /** Returns the shared database as the engine numbers it, or 0. */
    public int number() {
        return table.sharedDatabase();
    }

    /** Notes that a database is shared, if a result says so. Returns whether it does. */
    public boolean learns(RespValue result) {
        int database = Sharing.redirectedIn(result);
        if (database != 0) {
            table.share(database);
        }
        return database != 0;
    }

    /** Returns whether commands for a database must wait for {@link #decide}. A write would keep the database from being shared. */
    public boolean isUndecided(int database) {
        return database != 0
                && database == wanted
                && table.sharedDatabase() == 0
                && Feature.ONE_KEYSPACE.isIn(table.state().level());
    }

    /** Shares the database of the setting if it is empty. {@code then} also runs if its shard has not replied. */
    public void decide(ClusterKeys keys, Runnable then) {
        int database = wanted;
        if (!isUndecided(database)) {
            then.run();
            return;
        }
        step(keys, database, Step.SHARE, 0, state -> {
            if (!state.isError() && wanted != 0) {
                wanted = 0;
                if (!Sharing.of(state).isShared(database)) {
                    LOG.warn(
                            "database {} stays whole despite the setting shared-database, because it has keys or another"
                                    + " one is shared; see raftkv ctl database share",
                            PlainDatabases.forClients(database));
                }
            }
            then.run();
        });
    }

    /**
     * Takes a step. If the databases are spread, shard 0 decides which one may be shared.
     *
     * @param run see {@link Sharing#run}
     * @param result receives the {@linkplain Sharing#toReply state} afterwards, which may be that of another database; or an error
     */
    public void step(ClusterKeys keys, int database, Step step, long run, Consumer<RespValue> result) {
        int shard = keys.shards().shardOf(database);
        if (shard == 0 || step != Step.SHARE && step != Step.FREEZE) {
            stepAtShard(keys, database, step, run, result);
            return;
        }
        ask(keys, 0, database, Step.FREEZE, 0, claim -> {
            if (claim.isError() || Sharing.of(claim).database() != database) {
                result.accept(claim);
            } else {
                stepAtShard(keys, database, step, run, result);
            }
        });
    }

    private void stepAtShard(ClusterKeys keys, int database, Step step, long run, Consumer<RespValue> result) {
        int shard = keys.shards().shardOf(database);
        ask(keys, shard, database, step, run, state -> {
            Sharing after = state.isError() ? null : Sharing.of(state);
            if (after != null && after.phase() == Phase.SHARED) {
                table.share(after.database());
                publish().whenCompleteAsync((stored, failure) -> result.accept(state), loopOf(keys));
            } else if (after != null && after.phase() == Phase.WHOLE && shard != 0 && step != Step.STATE) {
                ask(keys, 0, database, Step.OPEN, 0, claim -> result.accept(claim.isError() ? claim : state));
            } else {
                result.accept(state);
            }
        });
    }

    private static Executor loopOf(ClusterKeys keys) {
        return keys.own().connection().eventLoop();
    }

    private static void ask(
            ClusterKeys keys, int shard, int database, Step step, long run, Consumer<RespValue> result) {
        keys.shards()
                .client(shard)
                .once(
                        (session, sequence) -> new AcrossWork.Share(session, sequence, database, step, run),
                        keys.own(),
                        result);
    }

    /** Lets the coordinator store the shared database, unless it has. If that fails, {@link #catchUp} repeats it. */
    private CompletableFuture<?> publish() {
        if (isPublished() || !isPublishing.compareAndSet(false, true)) {
            return CompletableFuture.completedFuture(null);
        }
        String number = Integer.toString(PlainDatabases.forClients(table.sharedDatabase()));
        return settings.apply(Map.of(AcrossSlots.SETTING, number))
                .whenComplete((stored, failure) -> isPublishing.set(false));
    }

    private boolean isPublished() {
        return table.state().settings().values().containsKey(AcrossSlots.SETTING);
    }

    /** Takes the steps that a crash has left out, and that of the setting. {@code then} runs on the loop of {@code keys}. */
    void catchUp(ClusterKeys keys, Runnable then) {
        for (int shard = 0; shard < table.shardsWithDatabases() && !isPublished(); shard++) {
            ShardGroup group = table.group(shard);
            if (group != null && group.sharing().phase() == Phase.SHARED) {
                table.share(group.sharing().database());
                publish().whenCompleteAsync((stored, failure) -> then.run(), loopOf(keys));
                return;
            }
        }
        decide(keys, then);
    }
}

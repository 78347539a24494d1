package io.raftkv.kvserver.route;

import io.raftkv.kvserver.across.ClusterKeys;
import io.raftkv.kvserver.across.ClusterKeys.Sender;
import io.raftkv.kvserver.across.ScriptSearch;
import io.raftkv.kvserver.across.SharedDatabase;
import io.raftkv.kvserver.apply.ScriptDigests;
import io.raftkv.kvserver.apply.Sharing;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.PlainDatabases;
import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.command.Watched;
import io.raftkv.kvserver.plain.DatabaseShards;
import io.raftkv.kvserver.plain.FollowingWait;
import io.raftkv.kvserver.plain.ResultReply;
import io.raftkv.kvserver.plain.WaitingCommand;
import io.raftkv.kvserver.pubsub.PlainCache;
import io.raftkv.kvserver.shard.delivery.Delivery;
import io.raftkv.kvserver.shard.delivery.PipelineOrder;
import io.raftkv.protocol.ErrorCode;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespValue;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * A client without cluster support. Its commands are executed in their order: one request at a time is on its way to the leaders. The commands
 * that arrive meanwhile are collected, and travel together in the next request.
 *
 * <p>A database is whole or shared. That is decided when a request begins, and again if a shard says that the database is shared now.
 *
 * <p>Threads: the loop of the connection.
 */
public final class PlainClient {
    private static final RespValue UNDECIDED =
            RespValue.error("TRYAGAIN the command was not executed, because the shard of its database has no leader");

    private final PipelineOrder order;
    private final ClusterKeys keys;
    private final SharedDatabase shared;
    private final DatabaseShards shards;
    /** Null until the client has a cache. */
    private @Nullable PlainCache cache;
    /** For the commands that concern the cache. */
    private DatabaseShards cachedShards;

    /** The number of commands that the client has sent. */
    private long received;
    /** The last commands, if they have not started yet. */
    private @Nullable PlainBatch collected;

    public PlainClient(PipelineOrder order, ClusterKeys keys, SharedDatabase shared) {
        this.order = order;
        this.keys = keys;
        this.shared = shared;
        this.shards = keys.shards();
        this.cachedShards = shards;
    }

    /** Returns which shards have databases. Tables of keys keep the result for longer than the client. Threads of the result: any. */
    public IntPredicate usedShards() {
        return shards::contains;
    }

    /** See {@link DatabaseShards#checkRoomForCache}. */
    void checkRoomForCache() throws CommandException {
        shards.checkRoomForCache();
    }

    /** Uses a cache from now on, in place of an earlier one. */
    public void use(PlainCache newCache) {
        cachedShards = shards.forCache(newCache);
        cache = newCache;
    }

    /** The leader must know which client has written, see the option {@code NOLOOP}. */
    private @Nullable PlainCache cacheFor(boolean isWrite) {
        return cache != null && (isWrite ? cache.isCurrent() : cache.keepsReads()) ? cache : null;
    }

    private Sender sender(boolean isWrite, Reply reply) {
        PlainCache used = cacheFor(isWrite);
        return new Sender(used == null ? shards : cachedShards, used, reply);
    }

    /** Notes that the client has sent a command, whatever it is. */
    public void received() {
        received++;
    }

    /** Lets the next command wait until its database is whole or shared. */
    private void decide(int database) throws CommandException {
        shards.checkKnown();
        if (shared.isUndecided(database)) {
            order.barrier(() -> {}, done -> shared.decide(keys, done));
        }
    }

    private void prepare(int database, Reply reply) throws CommandException {
        decide(database);
        if (cache != null && cache.isCurrent() && shared.contains(database)) {
            reply.holdMessages(); // One shard may invalidate a key while the reply waits for another.
        }
    }

    /** Returns whether a command only reads a whole database, and no other command of the client runs or follows. It needs no batch. */
    boolean isSingleRead(Queued command, Reply reply) throws CommandException {
        shards.checkKnown();
        return !command.command().isWrite()
                && order.isIdle()
                && !reply.connection().hasFurtherInput()
                && cacheFor(false) == null
                && !shared.contains(command.database())
                && !shared.isUndecided(command.database());
    }

    /** Returns what repeats a single read as a batch, if the shard of this server has not executed it. */
    Delivery.Forwarding repetitionOf(Queued read, Reply reply) {
        return new Delivery.Forwarding() {
            @Override
            public boolean takes(RespValue value) {
                return ErrorCode.of(value).isSafeToRepeat() || Sharing.redirectedIn(value) != 0;
            }

            @Override
            public void forward(RespValue refusal, Consumer<RespValue> result) {
                Sender sender = new Sender(shards, null, new ResultReply(reply, result));
                new PlainBatch(keys, shared, sender, read, received).start(() -> {});
            }
        };
    }

    /** Executes a command on keys or databases after all earlier commands. */
    public void execute(Queued command, Reply reply) throws CommandException {
        prepare(command.database(), reply);
        boolean isWrite = command.command().isWrite();
        PlainBatch batch = collected;
        if (batch != null && batch.add(command, cacheFor(isWrite), received, reply)) {
            return;
        }
        PlainBatch next = new PlainBatch(keys, shared, sender(isWrite, reply), command, received);
        collected = next;
        boolean waitsForRest = reply.connection().hasFurtherInput() || shared.contains(command.database());
        order.barrier(next::abandon, done -> {
            if (waitsForRest) {
                // Lets the rest of a pipeline join its first command.
                reply.connection().eventLoop().execute(() -> start(next, command.database(), done));
            } else {
                start(next, command.database(), done);
            }
        });
    }

    private void start(PlainBatch batch, int database, Runnable done) {
        collected = collected == batch ? null : collected;
        if (shared.isUndecided(database)) {
            batch.refuse(UNDECIDED);
            done.run();
        } else {
            batch.start(done);
        }
    }

    /** Executes a transaction on a database after all earlier commands. */
    public void execute(
            int database, List<Watched> watched, List<Queued> commands, Reply reply, Consumer<RespValue> result)
            throws CommandException {
        prepare(database, reply);
        Sender sender = sender(true, reply);
        order.barrier(
                reply::nil,
                done -> send(sender, database, watched, commands, value -> {
                    result.accept(value);
                    done.run();
                }));
    }

    private void send(
            Sender sender, int database, List<Watched> watched, List<Queued> commands, Consumer<RespValue> result) {
        attempt(sender, database, watched, commands, value -> {
            if (!ScriptDigests.isMissing(value)) {
                result.accept(value);
                return;
            }
            ScriptSearch search = keys.scripts(database, sender.reply());
            search.complete(commands, completed -> {
                RespValue doubt = search.doubt();
                if (doubt == null) {
                    send(sender, database, watched, completed, result);
                } else {
                    result.accept(doubt); // With a wrong NOSCRIPT, only a part would be executed.
                }
            });
        });
    }

    private void attempt(
            Sender sender, int database, List<Watched> watched, List<Queued> commands, Consumer<RespValue> result) {
        if (shared.isUndecided(database)) {
            result.accept(UNDECIDED);
        } else if (shared.contains(database)) {
            keys.execute(sender, database, watched, commands, result);
        } else if (usesShared(watched, commands)) {
            result.accept(RespValue.error("ERR database " + PlainDatabases.forClients(shared.number())
                    + " is shared, so a transaction of another database cannot use it"));
        } else {
            sender.shards().of(database).execute(watched, commands, sender.reply(), value -> {
                if (shared.learns(value)) {
                    attempt(sender, database, watched, commands, result);
                } else {
                    result.accept(value);
                }
            });
        }
    }

    private boolean usesShared(List<Watched> watched, List<Queued> commands) {
        return shared.number() != 0
                && (watched.stream().anyMatch(key -> shared.contains(key.database()))
                        || commands.stream()
                                .anyMatch(queued -> shared.contains(queued.database())
                                        || queued.command().spec().name().equals("flushall")));
    }

    /** Executes a command when its keys have something for it. No later command is executed before. */
    public void await(Queued command, long timeoutMs, Reply reply) throws CommandException {
        int database = command.database();
        decide(database);
        Sender sender = sender(true, reply);
        FollowingWait.Way ofClusterKeys = keys.wayOf(sender, database);
        FollowingWait.Way way = new FollowingWait.Way() {
            @Override
            public WaitingCommand to(Queued next, long leftMs, Consumer<RespValue> result) throws CommandException {
                return shared.contains(database)
                        ? ofClusterKeys.to(next, leftMs, result)
                        : sender.shards().of(database).waiting(next, leftMs, reply, result);
            }

            @Override
            public void after(RespValue result, Runnable again, Consumer<RespValue> end) {
                if (shared.learns(result)) {
                    again.run();
                } else {
                    ofClusterKeys.after(result, again, end);
                }
            }
        };
        FollowingWait.start(order, way, command, timeoutMs, reply);
    }

    /** See {@link DatabaseShards#countElsewhere}. */
    public void countElsewhere(Reply reply, Consumer<long[]> result) {
        shards.countElsewhere(reply, result);
    }

    /** See {@link ClusterKeys#scripts}. */
    public ScriptSearch scripts(int database, Reply reply) {
        return keys.scripts(database, reply);
    }
}

package io.raftkv.kvserver.across;

import io.netty.channel.EventLoop;
import io.raftkv.kvserver.apply.DataCommands;
import io.raftkv.kvserver.apply.TransactionPart.Terms;
import io.raftkv.kvserver.cluster.RoutingSettings;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.PlainDatabases;
import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.command.Watched;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.plain.DatabaseShards;
import io.raftkv.kvserver.plain.FollowingWait;
import io.raftkv.kvserver.plain.OwnReply;
import io.raftkv.kvserver.plain.WaitingCommand;
import io.raftkv.kvserver.pubsub.PlainCache;
import io.raftkv.protocol.AcrossSlots;
import io.raftkv.protocol.KeySlot;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Executes commands on the cluster's keys, in any hash slots, for the clients of one event loop. {@link AcrossSlots} has the rule.
 *
 * <p>Threads: that event loop.
 */
public final class ClusterKeys {
    private final RoutingSettings settings;
    private final Routes routes;
    private final Outcomes outcomes;
    private final DatabaseShards shards;
    private final Reply own;

    /** @param shards the access to the leaders that all clients of the loop share */
    public ClusterKeys(ShardTable table, RoutingSettings settings, EventLoop loop, DatabaseShards shards) {
        this.settings = settings;
        this.routes = new Routes(table);
        this.shards = shards;
        this.own = new OwnReply(loop);
        this.outcomes = new Outcomes(loop, shards, own);
    }

    /**
     * Who sends some commands.
     *
     * @param shards the client's access to the leaders
     * @param cache must drop what shards have read without noting it; null for none
     * @param reply of the first command; counts the memory
     */
    public record Sender(DatabaseShards shards, @Nullable PlainCache cache, Reply reply) {}

    /** Returns the access to the leaders that all clients of the loop share. */
    public DatabaseShards shards() {
        return shards;
    }

    /** Returns a search among the scripts that the clients of a database can name. The number is that of the engine. */
    public ScriptSearch scripts(int database, Reply reply) {
        return new ScriptSearch(routes, shards, database, reply);
    }

    /** Returns a reply for work that no client has asked for. */
    Reply own() {
        return own;
    }

    /** See {@link Outcomes#settle}. */
    void settle(Terms terms) {
        outcomes.settle(terms);
    }

    private Errand errand(Sender sender, int database) {
        return new Errand(routes, outcomes, sender.shards, PlainDatabases.forRights(database), sender.reply);
    }

    /** Returns whether a command cannot share a request with its neighbours in a pipeline. */
    public static boolean travelsAlone(Queued queued) {
        CommandSpec spec = queued.command().spec();
        return queued.command().isKeyless()
                || queued.command() == DataCommands.versions()
                || isDependent(queued)
                || AcrossSlots.refusal(spec, queued.args(), false) != null;
    }

    /** See {@link PipelineParts#shardsOf}. Returns no shards unless the setting {@code shared-pipeline-order} allows parts. */
    public int[] shardsOfParts(List<Queued> pipeline) {
        // The setting does not concern RKV.ACROSS.
        return settings.dividesPipelines() && pipeline.get(0).database() != 0
                ? PipelineParts.shardsOf(routes.owners(), pipeline, ClusterKeys::travelsAlone)
                : PipelineParts.NONE;
    }

    /**
     * Executes pipelined commands of one database, at one moment. So no client sees a later one without the earlier ones. If the first one
     * only reads, all must.
     *
     * @param result receives an array with the replies to the first commands, or an error for all
     */
    public void execute(Sender sender, List<Queued> pipeline, Consumer<RespValue> result) {
        Queued first = pipeline.get(0);
        CommandSpec spec = first.command().spec();
        Errand errand = errand(sender, first.database());
        List<Queued> commands = inCluster(pipeline);
        Consumer<RespValue> alone = reply -> result.accept(RespValue.array(reply));
        String refusal = AcrossSlots.refusal(spec, first.args(), false);
        if (refusal != null) {
            result.accept(RespValue.error(refusal));
        } else if (AcrossSlots.isWalk(spec)) {
            new KeyWalks(errand, alone).start(first);
        } else if (first.command().isKeyless() && !spec.name().equals("flushdb")) {
            result.accept(RespValue.error("ERR '" + spec.name() + "' does not work in a shared database; send it for"
                    + " the keys of the cluster"));
        } else if (isDependent(first)) {
            new DependentCommand(errand, commands.get(0), alone).start();
        } else {
            AcrossWrite write = new AcrossWrite(errand, List.of(), commands, true, uncached(sender, commands, result));
            if (first.command().isWrite()) {
                write.start();
            } else {
                new AcrossRead(errand, commands, () -> write.afterConflict().start(), result).start();
            }
        }
    }

    /**
     * Executes a transaction.
     *
     * @param database as the engine numbers it
     * @param result receives an array of replies, null if a watched key has changed, or an error
     */
    public void execute(
            Sender sender, int database, List<Watched> watched, List<Queued> transaction, Consumer<RespValue> result) {
        for (Queued queued : transaction) {
            String refusal = AcrossSlots.refusal(queued.command().spec(), queued.args(), true);
            if (refusal != null) {
                result.accept(RespValue.error(refusal));
                return;
            }
        }
        if (watched.stream().anyMatch(key -> key.database() != 0)) {
            result.accept(
                    watched.stream().allMatch(key -> key.database() == 0 || key.database() == database)
                            ? RespValue.nullArray() // The database was a whole one at that time.
                            : RespValue.error("ERR a transaction in a shared database can watch only its own keys"));
            return;
        }
        List<Queued> commands = inCluster(transaction);
        new AcrossWrite(errand(sender, database), watched, commands, false, uncached(sender, commands, result)).start();
    }

    private static boolean isDependent(Queued queued) {
        CommandSpec spec = queued.command().spec();
        return AcrossSlots.isDependent(spec) && AcrossSlots.spansSlots(spec, queued.args());
    }

    private static List<Queued> inCluster(List<Queued> commands) {
        List<Queued> moved = new ArrayList<>(commands.size());
        commands.forEach(queued -> moved.add(new Queued(0, queued.command(), queued.args())));
        return moved;
    }

    /** A shard does not note what a trial reads. So the client drops those keys after the reply, if there are several slots. */
    private static Consumer<RespValue> uncached(Sender sender, List<Queued> commands, Consumer<RespValue> result) {
        PlainCache cache = sender.cache;
        if (cache == null) {
            return result;
        }
        return value -> {
            result.accept(value);
            List<Key> read = Queued.keysRead(commands);
            if (!read.isEmpty() && (commands.size() > 1 || read.size() > 1)) {
                cache.invalidate(read);
            }
        };
    }

    /** Returns the way of a command that waits for its keys. */
    public FollowingWait.Way wayOf(Sender sender, int database) {
        Errand errand = errand(sender, database);
        return new FollowingWait.Way() {
            @Override
            public WaitingCommand to(Queued command, long timeoutMs, Consumer<RespValue> result)
                    throws CommandException {
                String refusal = AcrossSlots.refusal(command.command().spec(), command.args(), false);
                if (refusal != null) {
                    throw new CommandException(refusal);
                }
                int slot = KeySlot.of(command.args()[command.command().firstKey(command.args())]);
                return sender.shards
                        .client(routes.owners().shardOf(slot))
                        .waiting(new Queued(0, command.command(), command.args()), timeoutMs, sender.reply, result);
            }

            @Override
            public void after(RespValue result, Runnable again, Consumer<RespValue> end) {
                if (errand.learns(result)) {
                    errand.follow(again, end);
                } else {
                    end.accept(result);
                }
            }
        };
    }
}

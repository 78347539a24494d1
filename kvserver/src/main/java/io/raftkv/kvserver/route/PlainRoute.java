package io.raftkv.kvserver.route;

import io.netty.channel.EventLoop;
import io.raftkv.config.DatabaseLayout;
import io.raftkv.kvserver.across.ClusterKeys;
import io.raftkv.kvserver.across.SharedDatabase;
import io.raftkv.kvserver.apply.DataCommands;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Limits;
import io.raftkv.kvserver.command.PlainDatabases;
import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.command.Watched;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.plain.DatabaseShards;
import io.raftkv.kvserver.plain.ShardWork;
import io.raftkv.kvserver.pubsub.TrackedClient;
import io.raftkv.kvserver.shard.delivery.Delivery;
import io.raftkv.protocol.AcrossSlots;
import io.raftkv.protocol.Feature;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespLimits;
import io.raftkv.resp.RespValue;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The route of clients without cluster support. They see one Redis with {@link PlainDatabases#COUNT} databases, whichever server they ask.
 * Their keys may have any hash slots. One database may be shared, and then has the keys of the cluster.
 *
 * <p>Threads: the loops of the connections.
 */
public final class PlainRoute implements Route {
    private final LocalShards shards;
    private final LocalLeader leader;
    private final PlainPubSub pubsub;
    private final SharedDatabase shared;
    private final Map<EventLoop, ClusterKeys> byLoop = new ConcurrentHashMap<>();

    public PlainRoute(LocalShards shards, LocalLeader leader, PlainPubSub pubsub, SharedDatabase shared) {
        this.shared = shared;
        this.shards = shards;
        this.leader = leader;
        this.pubsub = pubsub;
    }

    /** Lets a client use the databases. */
    public void open(RespConnection connection) {
        ClientState client = ClientState.of(connection);
        if (client.plain == null) {
            client.plain = new PlainClient(client.order, keysOf(connection.eventLoop()), shared);
        }
    }

    /** Returns the access to the leaders that all clients of a loop share. */
    DatabaseShards shardsOf(EventLoop loop) {
        return keysOf(loop).shards();
    }

    /** Returns the access to the cluster's keys that all clients of a loop share. */
    public ClusterKeys keysOf(EventLoop loop) {
        return byLoop.computeIfAbsent(
                loop,
                added -> new ClusterKeys(
                        shards.table, shards.routing, added, new DatabaseShards(shards.table, added, leader)));
    }

    private static PlainClient plainOf(ClientState client) {
        return Objects.requireNonNull(client.plain, "the client has not opened the databases");
    }

    /** Returns whether the databases lie in different shards. */
    public boolean isSpread() {
        return shards.table.state().databases() == DatabaseLayout.SPREAD;
    }

    @Override
    public @Nullable Command find(String name) {
        return DataCommands.findOnDatabase(name);
    }

    @Override
    public void execute(ClientState client, Command command, byte[][] args, Reply reply) throws CommandException {
        execute(client, new Queued(client.database, command, args), reply);
    }

    /** Executes a command on any database. */
    public void execute(ClientState client, Queued queued, Reply reply) throws CommandException {
        Command command = queued.command();
        int database = shared.contains(queued.database()) ? 0 : queued.database();
        Key[] keys = command.anyKeys(queued.args(), shards.limits);
        client.statistics().used(database, keys, queued.args());
        Feature needed = Feature.FORWARDING.isIn(command.level()) ? command.feature() : Feature.FORWARDING;
        int level = shards.levels.check(command.spec().name(), needed);
        long timeoutMs = command.timeoutMs(queued.args(), level);
        PlainClient plain = plainOf(client);
        if (timeoutMs != Command.Timeout.NO_WAIT) {
            LocalShards.expectValue(command, queued.args(), reply);
            plain.await(queued, timeoutMs, client.waits(command, queued.args(), shards.memory, reply));
            return;
        }
        Delivery read = !client.isDismissed && plain.isSingleRead(queued, reply)
                ? leader.singleRead(queued, keys, level, reply)
                : null;
        if (read == null) {
            plain.execute(within(queued), reply);
        } else {
            read.insteadOfRedirection(plain.repetitionOf(queued, reply));
            read.submit();
        }
    }

    /** See {@link AcrossSlots#withoutOwnDatabase}. A whole database may be shared before the command is executed. */
    private static Queued within(Queued sent) {
        byte[][] args = AcrossSlots.withoutOwnDatabase(
                sent.command().spec(), sent.args(), PlainDatabases.forRights(sent.database()));
        return args == sent.args() ? sent : new Queued(sent.database(), sent.command(), args);
    }

    @Override
    public Queued queue(ClientState client, Transaction transaction, Command command, byte[][] args)
            throws CommandException {
        command.anyKeys(args, shards.limits);
        Queued queued = within(new Queued(transaction.database, command, args));
        CommandException refusal = isSpread() ? PlainDatabases.refusal(command, queued.args()) : null;
        String ofShared =
                shared.contains(transaction.database) ? AcrossSlots.refusal(command.spec(), queued.args(), true) : null;
        if (refusal != null || ofShared != null) {
            throw refusal != null ? refusal : new CommandException(Objects.requireNonNull(ofShared));
        }

        if (command.spec().name().equals("select")) {
            try {
                transaction.database = PlainDatabases.parse(args[1]);
            } catch (CommandException e) {
                // EXEC returns the error of this command, and the others use the old database.
            }
        }
        return queued;
    }

    @Override
    public void versions(ClientState client, byte[][] args, List<Key> keys, Reply reply) throws CommandException {
        plainOf(client).execute(new Queued(client.database, DataCommands.versions(), args), reply);
    }

    @Override
    public void exec(ClientState client, Transaction transaction, List<Watched> watched, Reply reply)
            throws CommandException {
        if (transaction.isBroken) {
            throw new CommandException(Transaction.BROKEN);
        }
        checkArguments(transaction, watched, shards.levels.level());
        PlainClient plain = plainOf(client);
        if (isSpread()
                && !shared.contains(client.database)
                && watched.stream().anyMatch(key -> key.database() != client.database)) {
            throw new CommandException("ERR a transaction can watch only keys of its own database here, because the"
                    + " databases are spread over the shards of this cluster");
        }
        int after = transaction.database;
        if (transaction.commands.isEmpty() && watched.isEmpty()) {
            client.order.barrier(reply::nil, done -> {
                pubsub.reply(transaction.messages, reply, RespValue.array(), () -> {});
                done.run();
            });
            return;
        }
        reply.expect(LocalShards.UNKNOWN_REPLY_BYTES);
        boolean selects = after != client.database;
        if (selects) {
            reply.connection().pauseInput(); // The result decides in which database the next commands are executed.
        }
        TrackedClient cached = client.cacheWithoutNotes(shards.levels.level());
        plain.execute(client.database, watched, transaction.commands, reply, result -> {
            if (selects) {
                client.database = result instanceof RespValue.Array ? after : client.database;
                reply.connection().resumeInput();
            }
            pubsub.reply(transaction.messages, reply, result, () -> {
                if (cached != null) {
                    cached.invalidate(Queued.keysRead(transaction.commands));
                }
            });
        });
    }

    /** Another server may have to execute the transaction. It receives all commands as the arguments of one. */
    public static void checkArguments(Transaction transaction, List<Watched> watched, int level)
            throws CommandException {
        if (!Feature.LARGE_REQUESTS.isIn(level)
                && ShardWork.Exec.arguments(watched, transaction.commands) > RespLimits.DEFAULT.maxArguments()) {
            throw Limits.needsParts(level);
        }
    }
}

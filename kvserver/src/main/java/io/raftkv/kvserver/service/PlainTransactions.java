package io.raftkv.kvserver.service;

import io.raftkv.config.DatabaseLayout;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandEncoder;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.DataCommands;
import io.raftkv.kvserver.command.Limits;
import io.raftkv.kvserver.command.PlainDatabases;
import io.raftkv.kvserver.command.WriteParts;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.plain.ShardWork;
import io.raftkv.kvserver.pubsub.TrackedClient;
import io.raftkv.kvserver.service.ClientState.Transaction;
import io.raftkv.resp.CommandTable;
import io.raftkv.resp.ForwardedReply;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespLimits;
import io.raftkv.resp.RespValue;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The transactions of clients without cluster support. Their keys may be in several databases, and have any hash slots.
 *
 * <p>Threads: the loops of the connections.
 */
final class PlainTransactions extends TransactionCommands {
    private final ShardTable table;
    private final PlainPubSub pubsub;

    PlainTransactions(CommandTable rows, ShardTable table, Limits limits, ClientMessages messages) {
        super(rows, table, limits, messages.commands());
        this.table = table;
        this.pubsub = messages.plain();
    }

    private boolean isSpread() {
        return table.state().databases() == DatabaseLayout.SPREAD;
    }

    @Override
    void begin(ClientState client) {
        PlainClient plain = client.plain();
        plain.databaseInTransaction = plain.database;
    }

    @Override
    @Nullable
    Command find(String name) {
        return DataCommands.findOnDatabase(name);
    }

    @Override
    CommandEncoder.Queued queued(ClientState client, Command command, byte[][] args) {
        PlainClient plain = client.plain();
        CommandEncoder.Queued queued = new CommandEncoder.Queued(plain.databaseInTransaction, command, args);
        if (command.spec().name().equals("select")) {
            try {
                plain.databaseInTransaction = PlainDatabases.parse(args[1]);
            } catch (CommandException e) {
                // EXEC returns the error of this command, and the others use the old database.
            }
        }
        return queued;
    }

    @Override
    void checkKeys(Command command, byte[][] args, Transaction transaction) throws CommandException {
        command.anyKeys(args, limits);
        CommandException refusal = isSpread() ? PlainDatabases.refusal(command, args) : null;
        if (refusal != null) {
            throw refusal;
        }
    }

    @Override
    void checkChannel(byte[] channel) {}

    @Override
    void checkWatched(ClientState client, List<Key> keys) {}

    @Override
    void execute(ClientState client, Transaction transaction, List<CommandEncoder.Watched> watched, Reply reply)
            throws CommandException {
        if (transaction.isBroken) {
            throw new CommandException(BROKEN);
        }
        checkArguments(transaction, watched, gate.level());
        PlainClient plain = client.plain();
        if (isSpread() && watched.stream().anyMatch(key -> key.database() != plain.database)) {
            throw new CommandException("ERR a transaction can watch only keys of its own database here, because the"
                    + " databases are spread over the shards of this cluster");
        }
        int after = plain.databaseInTransaction;
        if (transaction.commands.isEmpty() && watched.isEmpty()) {
            client.order.barrier(reply::nil, done -> {
                pubsub.reply(transaction.messages, reply, RespValue.array(), () -> {});
                done.run();
            });
            return;
        }
        reply.expect(ServerCommands.UNKNOWN_REPLY_BYTES);
        boolean selects = after != plain.database;
        if (selects) {
            reply.connection().pauseInput(); // The result decides in which database the next commands are executed.
        }
        TrackedClient cached = client.tracked != null && client.tracked.mayKeep() ? client.tracked : null;
        plain.execute(watched, transaction.commands, reply, result -> {
            if (selects) {
                plain.database = result instanceof RespValue.Array ? after : plain.database;
                reply.connection().resumeInput();
            }
            pubsub.reply(transaction.messages, reply, result, () -> {
                if (cached != null) {
                    cached.invalidate(keysRead(transaction));
                }
            });
        });
    }

    /** Another server may have to execute the transaction. It receives all commands as the arguments of one. */
    static void checkArguments(Transaction transaction, List<CommandEncoder.Watched> watched, int level)
            throws CommandException {
        if (level < WriteParts.LEVEL
                && ShardWork.Exec.arguments(watched, transaction.commands) > RespLimits.DEFAULT.maxArguments()) {
            throw Limits.needsParts(level);
        }
    }

    @Override
    void watch(ClientState client, byte[][] args, List<Key> keys, Reply reply) {
        PlainClient plain = client.plain();
        int database = plain.database;
        reply.connection().pauseInput(); // EXEC needs the versions.
        Reply noted = new ForwardedReply(reply) {
            @Override
            public void send(RespValue versions) {
                if (versions instanceof RespValue.Array array) {
                    for (int i = 0; i < keys.size(); i++) {
                        client.watched.add(new CommandEncoder.Watched(
                                database, keys.get(i), array.items().get(i).asLong()));
                    }
                }
                reply.connection().resumeInput();
                reply.send(versions instanceof RespValue.Array ? RespValue.ok() : versions);
            }
        };
        try {
            plain.execute(new CommandEncoder.Queued(database, DataCommands.versions(), args), noted);
        } catch (CommandException e) {
            noted.send(e.reply());
        }
    }
}

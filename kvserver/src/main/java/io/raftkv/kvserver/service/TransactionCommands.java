package io.raftkv.kvserver.service;

import io.raftkv.access.User;
import io.raftkv.kvserver.apply.RightsEncoder;
import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Errors;
import io.raftkv.kvserver.command.Limits;
import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.command.Watched;
import io.raftkv.kvserver.command.script.ScriptRights;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.metrics.CommandStatistics;
import io.raftkv.kvserver.route.ClientState;
import io.raftkv.kvserver.route.Handlers;
import io.raftkv.kvserver.route.LocalShards;
import io.raftkv.kvserver.route.Port;
import io.raftkv.kvserver.route.Route;
import io.raftkv.kvserver.route.Transaction;
import io.raftkv.protocol.KvCommands;
import io.raftkv.raft.MemoryState;
import io.raftkv.resp.CommandHandler;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.CommandTable;
import io.raftkv.resp.ForwardedReply;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Executes MULTI, EXEC, DISCARD, WATCH and UNWATCH. EXEC proposes all commands as one
 * write, with the versions of the watched keys. Every replica compares the versions when it applies the write. So a transaction is exact
 * also after a change of leader or a move.
 *
 * <p>Threads: the loops of the connections.
 */
final class TransactionCommands {
    /** Memory of a watched key, besides its bytes. */
    static final int WATCHED_BYTES = 192;
    /** The part of them that counts for {@link #MAX_WATCHED_BYTES}. */
    private static final int LIMITED_BYTES = 64;

    /** The memory of the watched keys of one client. */
    private static final int MAX_WATCHED_BYTES = 8 << 20;

    private static final RespValue QUEUED = RespValue.simple("QUEUED");
    /** Commands that are executed between MULTI and EXEC instead of being queued, as in Redis. */
    private static final Set<String> AT_ONCE = Set.of("multi", "exec", "discard", "watch", "quit", "reset");

    private final CommandTable rows;
    private final Route route;
    private final LocalShards shards;
    private final CommandStatistics statistics;

    TransactionCommands(CommandTable rows, Route route, LocalShards shards, CommandStatistics statistics) {
        this.rows = rows;
        this.route = route;
        this.shards = shards;
        this.statistics = statistics;
    }

    /** Adds the commands to the table. */
    void register() {
        rows.register(KvCommands.get("multi"), handler(this::multi));
        rows.register(KvCommands.get("exec"), handler(this::exec));
        rows.register(KvCommands.get("discard"), handler(TransactionCommands::discard));
        rows.register(KvCommands.get("watch"), handler(this::watch));
        rows.register(KvCommands.get("unwatch"), handler((client, args, reply) -> {
            client.unwatch();
            reply.ok();
        }));
    }

    private interface Handler {
        void handle(ClientState client, byte[][] args, Reply reply) throws CommandException;
    }

    private static CommandHandler handler(Handler handler) {
        return Handlers.checked((connection, args, reply) -> handler.handle(ClientState.of(connection), args, reply));
    }

    private void multi(ClientState client, byte[][] args, Reply reply) throws CommandException {
        if (client.transaction != null) {
            throw new CommandException("ERR MULTI calls can not be nested");
        }
        client.transaction = new Transaction(client.database);
        reply.ok();
    }

    private static void discard(ClientState client, byte[][] args, Reply reply) throws CommandException {
        if (client.transaction == null) {
            throw new CommandException("ERR DISCARD without MULTI");
        }
        client.reset();
        reply.ok();
    }

    /** Returns whether a command is queued between MULTI and EXEC. */
    static boolean isQueued(String command) {
        return !AT_ONCE.contains(command);
    }

    /**
     * Queues a command if the client has begun a transaction, or replies why it cannot. Also replies to each EXEC that is refused.
     *
     * @return false if the command must be executed now
     */
    boolean queue(RespConnection connection, byte[][] args, Reply reply) {
        ClientState client = ClientState.of(connection);
        Transaction transaction = client.transaction;
        if (transaction == null && !isExec(client, args)) {
            return false;
        }
        String mistake = rows.mistake(args);
        String refusal = mistake != null ? mistake : rows.refusal(connection, args);
        if (refusal != null) {
            refuse(rows, args, refusal, reply);
            return true;
        }
        String name = CommandSpec.lowerCase(args[0]);
        if (transaction == null || !isQueued(name)) {
            return false;
        }
        try {
            if (name.equals("publish") || name.equals("spublish")) {
                boolean isInShard = name.equals("spublish");
                if (isInShard) {
                    route.checkChannel(args[1]);
                }
                checkSize(args, transaction);
                if (!transaction.isBroken) {
                    client.queue(transaction, isInShard, args);
                }
            } else if (LocalCommands.accepts(subcommand(args), route.find(name) != null)) {
                checkSize(args, transaction);
                if (!transaction.isBroken) {
                    client.queueLocal(transaction, args);
                }
            } else {
                byte[][] logged = RightsEncoder.addTo(
                        args, ClientState.userOf(connection), shards.disabled.commands(), shards.levels.level());
                Queued queued =
                        check(client, logged == args ? name : CommandSpec.lowerCase(logged[0]), logged, transaction);
                if (!transaction.isBroken) {
                    client.queue(transaction, queued);
                }
            }
            reply.send(QUEUED);
        } catch (CommandException e) {
            refuse(rows, args, e.reply().errorMessage(), reply);
        }
        return true;
    }

    /**
     * Replies to a request that cannot be executed. If the request belongs to a transaction, EXEC fails. An EXEC that is refused ends its
     * transaction and the watching of keys.
     *
     * @param head see {@link CommandTable#refuse}
     */
    static void refuse(CommandTable rows, byte[][] head, String error, Reply reply) {
        ClientState client = ClientState.of(reply.connection());
        if (isExec(client, head)) {
            client.reset();
            rows.refuse(head, "EXECABORT Transaction discarded because of: " + error.replaceFirst("^ERR ", ""), reply);
            return;
        }
        if (client.transaction != null) {
            client.transaction.isBroken = true;
        }
        rows.refuse(head, error, reply);
    }

    private static boolean isExec(ClientState client, byte[][] head) {
        return head.length > 0 && Args.is(head[0], "EXEC") && client.port != Port.SENTINEL;
    }

    /** The rights of the client have changed. EXEC fails if they do not allow all queued commands any more. */
    static void recheck(ClientState client, User user) {
        Transaction transaction = client.transaction;
        if (transaction != null) {
            transaction.isBroken |= !transaction.commands.stream()
                            .allMatch(queued -> ScriptRights.isAllowed(queued, user))
                    || !transaction.messages.stream()
                            .allMatch(
                                    message -> user.check(message.command(), message.args(), User.NO_DATABASE) == null);
        }
    }

    private Queued check(ClientState client, String name, byte[][] args, Transaction transaction)
            throws CommandException {
        Command command = route.find(name);
        if (command == null) {
            throw new CommandException("ERR '" + subcommand(args).name()
                    + "' cannot be used in a transaction; docs/use/compatibility.md lists the differences from Redis");
        } else if (command.needsMemory()
                && shards.memory.state() != MemoryState.FREE
                && !shards.memory.cache().canFreeMemory()) {
            throw new CommandException(Errors.NO_MEMORY_REPLY.errorMessage());
        }
        shards.levels.check(command);
        Queued queued = route.queue(client, transaction, command, args);
        checkSize(args, transaction);
        return queued;
    }

    /** Returns the command or subcommand of a request without mistakes. */
    private CommandSpec subcommand(byte[][] args) {
        return Objects.requireNonNull(rows.find(args));
    }

    private void checkSize(byte[][] args, Transaction transaction) throws CommandException {
        transaction.total = transaction.total.plus(args);
        shards.limits.checkTransaction(transaction.total);
        Limits.checkLevel(transaction.total, shards.levels.level());
    }

    private void exec(ClientState client, byte[][] args, Reply reply) throws CommandException {
        Transaction transaction = client.transaction;
        if (transaction == null) {
            throw new CommandException("ERR EXEC without MULTI");
        }
        List<Watched> watched = List.copyOf(client.watched);
        client.reset();
        client.countUntil(reply, transaction.heapBytes);
        Consumer<Reply> entry = result -> {
            try {
                route.exec(client, transaction, watched, countingCommands(transaction, result));
            } catch (CommandException e) {
                result.send(e.reply());
            }
        };
        if (transaction.locals.isEmpty() || transaction.isBroken) {
            entry.accept(reply);
        } else {
            new LocalCommands(rows, transaction.locals, reply).around(entry);
        }
    }

    /** Returns a reply that adds the commands of an executed transaction to the statistics. */
    private Reply countingCommands(Transaction transaction, Reply reply) {
        return new ForwardedReply(reply) {
            @Override
            public void send(RespValue value) {
                if (value instanceof RespValue.Array results) {
                    statistics.add(transaction.counts(results.items()));
                }
                reply.send(value);
            }
        };
    }

    private void watch(ClientState client, byte[][] args, Reply reply) throws CommandException {
        List<Key> keys = new ArrayList<>();
        for (int i = 1; i < args.length; i++) {
            keys.add(shards.limits.key(args[i]));
        }
        route.checkWatched(client, keys);
        if (client.transaction != null) {
            throw new CommandException("ERR WATCH inside MULTI is not allowed");
        }
        long added = keys.stream()
                .mapToLong(key -> WATCHED_BYTES + key.bytes().length)
                .sum();
        long unlimited = (long) (WATCHED_BYTES - LIMITED_BYTES) * (client.watched.size() + keys.size());
        long most = Math.min(shards.limits.maxValueBytes(), MAX_WATCHED_BYTES);
        if (client.watchedBytes + added - unlimited > most) {
            throw new CommandException("ERR the watched keys would take more than " + most + " bytes");
        }
        client.countWatched(added);
        int database = client.database;
        reply.connection().pauseInput(); // EXEC needs the versions.
        Reply noted = new ForwardedReply(reply) {
            @Override
            public void send(RespValue value) {
                if (value instanceof RespValue.Array versions) {
                    for (int i = 0; i < keys.size(); i++) {
                        client.watched.add(Watched.of(
                                database, keys.get(i), versions.items().get(i)));
                    }
                    client.watches(keys);
                } else {
                    client.countWatched(-Math.min(added, client.watchedBytes));
                }
                reply.connection().resumeInput();
                reply.send(value instanceof RespValue.Array ? RespValue.ok() : value);
            }
        };
        try {
            route.versions(client, args, keys, noted);
        } catch (CommandException e) {
            noted.send(e.reply());
        }
    }
}

package io.raftkv.kvserver.service;

import io.raftkv.access.User;
import io.raftkv.config.HostPort;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandEncoder;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.CommandLog;
import io.raftkv.kvserver.command.DataCommands;
import io.raftkv.kvserver.command.Limits;
import io.raftkv.kvserver.command.RequestSize;
import io.raftkv.kvserver.command.ScriptRights;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.PageEngine;
import io.raftkv.kvserver.engine.View;
import io.raftkv.kvserver.pubsub.TrackedClient;
import io.raftkv.kvserver.service.ClientState.Transaction;
import io.raftkv.kvserver.shard.LargeWrites;
import io.raftkv.kvserver.shard.Request;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.protocol.KvCommands;
import io.raftkv.raft.MemoryState;
import io.raftkv.raft.ReplicaId;
import io.raftkv.resp.CommandHandler;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.CommandTable;
import io.raftkv.resp.ForwardedReply;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import java.time.Clock;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Executes MULTI, EXEC, DISCARD, WATCH and UNWATCH. All keys of a transaction have one hash slot. EXEC proposes all commands as one
 * write, with the versions of the watched keys. Every replica compares the versions when it applies the write. So a transaction is exact
 * also after a change of leader or a move.
 *
 * <p>{@link PlainTransactions} are those of clients without cluster support.
 *
 * <p>Threads: the loops of the connections.
 */
class TransactionCommands {
    /** Memory of a watched key, besides its bytes. */
    private static final int WATCHED_BYTES = 64;

    /** The memory of the watched keys of one client. */
    private static final int MAX_WATCHED_BYTES = 8 << 20;

    private static final String CROSSSLOT = "CROSSSLOT Keys in request don't hash to the same slot";
    static final String BROKEN = "EXECABORT Transaction discarded because of previous errors.";
    private static final RespValue QUEUED = RespValue.simple("QUEUED");
    private static final int FEATURE_LEVEL = 2;
    /** Commands that are executed between MULTI and EXEC instead of being queued, as in Redis. */
    private static final Set<String> AT_ONCE = Set.of("multi", "exec", "discard", "watch", "quit", "reset");

    private final CommandTable rows;
    private final ShardTable table;
    final Limits limits;
    final UpgradeGate gate;
    final PubSubCommands messages;

    TransactionCommands(CommandTable rows, ShardTable table, Limits limits, PubSubCommands messages) {
        this.rows = rows;
        this.table = table;
        this.limits = limits;
        this.gate = new UpgradeGate(table);
        this.messages = messages;
    }

    /** Adds the commands to the table. */
    final void register() {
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

    private CommandHandler handler(Handler handler) {
        return (connection, args, reply) -> {
            try {
                handler.handle(ClientState.of(connection), args, reply);
            } catch (CommandException e) {
                reply.send(e.reply());
            }
        };
    }

    private void multi(ClientState client, byte[][] args, Reply reply) throws CommandException {
        if (client.transaction != null) {
            throw new CommandException("ERR MULTI calls can not be nested");
        }
        client.transaction = new Transaction();
        begin(client);
        reply.ok();
    }

    private static void discard(ClientState client, byte[][] args, Reply reply) throws CommandException {
        if (client.transaction == null) {
            throw new CommandException("ERR DISCARD without MULTI");
        }
        client.reset();
        reply.ok();
    }

    /** Queues a command if the client has begun a transaction. Returns false if the command must be executed now. */
    final boolean queue(RespConnection connection, byte[][] args, Reply reply) {
        ClientState client = ClientState.of(connection);
        Transaction transaction = client.transaction;
        if (transaction == null && client.watched.isEmpty()) {
            return false;
        }
        String name = CommandSpec.lowerCase(args[0]);
        if (name.equals("exec") && args.length > 1) {
            client.reset();
            reply.error("EXECABORT Transaction discarded because of: wrong number of arguments for 'exec' command");
            return true;
        }
        if (name.equals("reset")) {
            client.reset();
        }
        if (transaction == null) {
            return false;
        }
        try {
            String mistake = rows.mistake(args);
            if (mistake != null) {
                throw new CommandException(mistake);
            }
            String refusal = rows.refusal(connection, args);
            if (refusal != null && name.equals("exec")) {
                client.reset();
                refusal = "EXECABORT Transaction discarded because of: " + refusal;
            }
            if (refusal != null) {
                throw new CommandException(refusal);
            } else if (AT_ONCE.contains(name)) {
                return false;
            }
            if (name.equals("publish") || name.equals("spublish")) {
                boolean isInShard = name.equals("spublish");
                if (isInShard) {
                    checkChannel(args[1]);
                }
                checkSize(args, transaction);
                if (!transaction.isBroken) {
                    client.queue(transaction, isInShard, args);
                }
            } else {
                byte[][] logged = ScriptRights.addTo(args, ClientState.userOf(connection));
                Command command = check(logged == args ? name : CommandSpec.lowerCase(logged[0]), logged, transaction);
                if (!transaction.isBroken) {
                    client.queue(transaction, queued(client, command, logged));
                }
            }
            reply.send(QUEUED);
        } catch (CommandException e) {
            transaction.isBroken = true;
            reply.send(e.reply());
        }
        return true;
    }

    /** Replies to a request that cannot be executed. If the request belongs to a transaction, EXEC fails. */
    static void refuse(RespConnection connection, String error, Reply reply) {
        Transaction transaction = ClientState.of(connection).transaction;
        if (transaction != null) {
            transaction.isBroken = true;
        }
        reply.error(error);
    }

    /** The rights of the client have changed. EXEC fails if they do not allow all queued commands any more. */
    static void recheck(ClientState client, User user) {
        Transaction transaction = client.transaction;
        if (transaction != null) {
            transaction.isBroken |= !transaction.commands.stream()
                            .allMatch(queued -> ScriptRights.isAllowed(queued.command(), queued.args(), user))
                    || !transaction.messages.stream()
                            .allMatch(message -> user.check(message.command(), message.args()) == null);
        }
    }

    private Command check(String name, byte[][] args, Transaction transaction) throws CommandException {
        Command command = find(name);
        if (command == null) {
            throw new CommandException(
                    "ERR '" + name + "' cannot be used in a transaction, because it is not a command on keys");
        } else if (table.memory().state() != MemoryState.FREE) {
            throw new CommandException(
                    CommandLog.NO_MEMORY_REPLY.errorMessage()); // As in Redis, also if it needs none.
        }
        gate.check(command);
        checkKeys(command, args, transaction);
        checkSize(args, transaction);
        return command;
    }

    /** A transaction begins. */
    void begin(ClientState client) {}

    /** Returns a command that may be a part of a transaction, or null. */
    @Nullable
    Command find(String name) {
        return DataCommands.find(name);
    }

    CommandEncoder.Queued queued(ClientState client, Command command, byte[][] args) {
        return new CommandEncoder.Queued(0, command, args);
    }

    void checkKeys(Command command, byte[][] args, Transaction transaction) throws CommandException {
        Key[] keys = command.keys(args, limits);
        if (keys.length > 0) {
            checkServed(keys[0].hashSlot());
            if (!transaction.isBroken) {
                transaction.use(keys[0].hashSlot());
            }
        }
    }

    void checkChannel(byte[] channel) throws CommandException {
        checkServed(limits.key(channel).hashSlot());
    }

    private void checkSize(byte[][] args, Transaction transaction) throws CommandException {
        transaction.total = transaction.total.plus(args);
        limits.checkTransaction(transaction.total);
        Limits.checkLevel(transaction.total, gate.level());
    }

    private void checkServed(int hashSlot) throws CommandException {
        RespValue elsewhere = redirect(hashSlot);
        if (elsewhere != null) {
            throw new CommandException(elsewhere.errorMessage());
        }
    }

    /** Returns the reply that names the leader, if another server leads the shard. */
    private @Nullable RespValue redirect(int hashSlot) {
        ShardGroup group = table.groupOf(hashSlot);
        if (group == null) {
            return table.redirect(hashSlot);
        }
        ReplicaId leader = group.view().leader();
        HostPort address =
                leader == null || leader.equals(group.group().self()) ? null : table.addressOf(leader.server());
        return address == null
                ? null
                : RespValue.error("MOVED " + hashSlot + " " + address.host() + ":" + address.port());
    }

    private void exec(ClientState client, byte[][] args, Reply reply) throws CommandException {
        Transaction transaction = client.transaction;
        if (transaction == null) {
            throw new CommandException("ERR EXEC without MULTI");
        }
        List<CommandEncoder.Watched> watched = List.copyOf(client.watched);
        client.reset();
        Reply counted =
                transaction.total.isAboveFirstLimits() ? client.countUntil(reply, transaction.heapBytes) : reply;
        try {
            execute(client, transaction, watched, counted);
        } catch (CommandException e) {
            counted.send(e.reply());
        }
    }

    void execute(ClientState client, Transaction transaction, List<CommandEncoder.Watched> watched, Reply reply)
            throws CommandException {
        watched.forEach(key -> transaction.use(key.key().hashSlot()));
        boolean hasKeys = transaction.hashSlot != Transaction.NO_SLOT;
        transaction.messages.stream()
                .filter(ClientState.Message::isInShard)
                .forEach(message -> transaction.use(Key.of(message.args()[1]).hashSlot()));
        List<CommandEncoder.Queued> commands = transaction.commands;
        if (transaction.hasSeveralSlots) {
            throw new CommandException(CROSSSLOT);
        } else if (transaction.isBroken) {
            throw new CommandException(BROKEN);
        } else if (!hasKeys
                && commands.stream().noneMatch(queued -> queued.command().isWrite())) {
            reply.inOrder(() -> messages.reply(transaction.messages, reply, runWithoutKeys(commands)));
            return;
        }
        int level = gate.check("exec", FEATURE_LEVEL);
        reply.expect(ServerCommands.UNKNOWN_REPLY_BYTES);
        Reply result = results(client, transaction, reply);
        int slot = hasKeys ? transaction.hashSlot : table.ledSlot();
        boolean needsMemory =
                hasKeys && commands.stream().anyMatch(queued -> queued.command().needsMemory());
        LargeWrites.Encoder encoder = () -> CommandEncoder.transaction(level, watched, commands, limits);
        RequestSize size = RequestSize.of(watched, commands);
        if (size.isLarge()) {
            LargeWrites.Write large = new LargeWrites.Write(slot, size, LargeWrites.NO_SESSION, needsMemory, encoder);
            table.largeWrites().submit(client.order, large, result);
        } else if (hasKeys) {
            Request.write(client.order, result, table, keysOf(watched, commands), encoder.encode(), needsMemory)
                    .submit();
        } else {
            Request.writeShard(client.order, result, table, slot, encoder.encode())
                    .submit();
        }
    }

    private Key[] keysOf(List<CommandEncoder.Watched> watched, List<CommandEncoder.Queued> commands)
            throws CommandException {
        Set<Key> keys = new LinkedHashSet<>();
        for (CommandEncoder.Queued queued : commands) {
            keys.addAll(List.of(queued.command().keys(queued.args(), limits)));
        }
        watched.forEach(key -> keys.add(key.key()));
        return keys.toArray(Key[]::new);
    }

    /** Returns a reply that also sends the messages of the transaction, and empties the cache of the client. */
    private Reply results(ClientState client, Transaction transaction, Reply reply) {
        TrackedClient cached = client.tracked != null && client.tracked.mayKeep() ? client.tracked : null;
        if (transaction.messages.isEmpty() && cached == null) {
            return reply;
        }
        return new ForwardedReply(reply) {
            @Override
            public void send(RespValue value) {
                reply.inOrder(() -> {
                    messages.reply(transaction.messages, reply, value);
                    if (cached != null) {
                        cached.invalidate(keysRead(transaction));
                    }
                });
            }
        };
    }

    /** Executes commands that have no keys. So no shard must execute them. */
    private static RespValue runWithoutKeys(List<CommandEncoder.Queued> commands) {
        View empty = new PageEngine().read(0, Clock.systemUTC().millis());
        return RespValue.array(commands.stream()
                .map(queued -> queued.command().run(empty, new Args(queued.args(), FEATURE_LEVEL)))
                .toList());
    }

    /**
     * Returns the keys of commands that only read. The client must not keep their values: the shard does not note which client has read them
     * in a transaction.
     */
    static List<Key> keysRead(Transaction transaction) {
        List<Key> keys = new ArrayList<>();
        for (CommandEncoder.Queued queued : transaction.commands) {
            if (!queued.command().isWrite()) {
                for (int place : queued.command().spec().keys(queued.args())) {
                    keys.add(Key.of(queued.args()[place]));
                }
            }
        }
        return keys;
    }

    private void watch(ClientState client, byte[][] args, Reply reply) throws CommandException {
        List<Key> keys = new ArrayList<>();
        for (int i = 1; i < args.length; i++) {
            keys.add(limits.key(args[i]));
        }
        checkWatched(client, keys);
        if (client.transaction != null) {
            throw new CommandException("ERR WATCH inside MULTI is not allowed");
        }
        long bytes = client.watchedBytes;
        for (Key key : keys) {
            bytes += WATCHED_BYTES + key.bytes().length;
        }
        long most = Math.min(limits.maxValueBytes(), MAX_WATCHED_BYTES);
        if (bytes > most) {
            throw new CommandException("ERR the watched keys would take more than " + most + " bytes");
        }
        client.countWatched(bytes - client.watchedBytes);
        watch(client, args, keys, reply);
    }

    void checkWatched(ClientState client, List<Key> keys) throws CommandException {
        if (keys.stream().mapToInt(Key::hashSlot).distinct().count() > 1) {
            if (client.transaction != null) {
                client.transaction.isBroken = true;
            }
            throw new CommandException(CROSSSLOT);
        }
    }

    /**
     * Notes the versions of keys by a linearizable read. Later commands of this connection wait for the read, because EXEC needs its result.
     */
    void watch(ClientState client, byte[][] args, List<Key> keys, Reply reply) {
        int before = client.watched.size();
        Request request = Request.read(client.order, reply, table, keys.toArray(Key[]::new), view -> {
            // The list belongs to the loop of the connection, which runs no command until the reply is sent.
            client.watched.subList(before, client.watched.size()).clear(); // The read may be repeated.
            keys.forEach(key -> client.watched.add(new CommandEncoder.Watched(0, key, view.version(key))));
            return RespValue.ok();
        });
        request.holdClient();
        client.order.submit(request);
    }
}

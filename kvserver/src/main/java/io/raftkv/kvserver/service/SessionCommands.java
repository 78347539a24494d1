package io.raftkv.kvserver.service;

import io.raftkv.kvserver.apply.DataCommands;
import io.raftkv.kvserver.apply.RightsEncoder;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Limits;
import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.plain.ShardWork;
import io.raftkv.kvserver.route.ClientState;
import io.raftkv.kvserver.route.ForeignWrites;
import io.raftkv.kvserver.route.LocalShards;
import io.raftkv.kvserver.route.Writes;
import io.raftkv.kvserver.shard.SessionToken;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.kvserver.shard.delivery.Delivery;
import io.raftkv.kvserver.shard.delivery.ShardWrite;
import io.raftkv.kvserver.shard.request.ShardTask;
import io.raftkv.protocol.KeySlot;
import io.raftkv.protocol.KvCommands;
import io.raftkv.protocol.WrongShard;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.session.SessionCommand;
import io.raftkv.resp.CommandTable;
import io.raftkv.resp.ForwardedReply;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;

/**
 * Executes RKV.SESSION and RKV.ONCE, by which a client repeats a write that is executed once (Raft §6.3). A session belongs to the shard that had its key
 * when it was opened. It stays there when slots move, and all its commands go there.
 *
 * <p>Threads: the loop of the connection.
 */
final class SessionCommands {
    private static final int COMMAND_AT = 5;
    private static final int MAX_DIGITS = 19;
    private static final int SHOWN_BYTES = 64;
    /** The rights of the user may have changed since the session was opened, so clients must treat it as ended. */
    private static final String OF_ANOTHER_USER =
            "SESSIONEXPIRED the session does not belong to this user; the command was not executed"
                    + " now, but may have been executed before";

    private final CommandTable rows;
    private final LocalShards shards;
    private final ShardTable table;
    private final Limits limits;
    private final SessionNames names;
    private final ForeignWrites foreign;
    private final Map<String, Command> commands = new HashMap<>();

    private SessionCommands(CommandTable rows, LocalShards shards, ForeignWrites foreign) {
        this.foreign = foreign;
        this.rows = rows;
        this.shards = shards;
        this.table = shards.table;
        this.limits = shards.limits;

        this.names = new SessionNames(table);
        DataCommands.all().forEach(command -> commands.put(command.spec().name(), command));
    }

    static void register(CommandTable rows, LocalShards shards, ForeignWrites foreign) {
        SessionCommands sessions = new SessionCommands(rows, shards, foreign);
        rows.register(KvCommands.get("rkv.session"), sessions::session);
        rows.register(KvCommands.get("rkv.once"), sessions::once);
    }

    private void session(RespConnection connection, byte[][] args, Reply reply) {
        try {
            shards.inOrder(sessionTask(connection, args), named(connection, reply))
                    .submit();
        } catch (CommandException e) {
            reply.send(e.reply());
        }
    }

    /** Returns a reply that gives a new session its name. */
    private Reply named(RespConnection connection, Reply reply) {
        return new ForwardedReply(reply) {
            @Override
            public void send(RespValue value) {
                reply.send(
                        value instanceof RespValue.Bulk token
                                ? RespValue.bulk(names.of(token.bytes(), ClientState.userOf(connection)))
                                : value);
            }
        };
    }

    private ShardTask sessionTask(RespConnection connection, byte[][] args) throws CommandException {
        Key key = Key.of(args[2]);
        String subcommand = text(args[1]).toUpperCase(Locale.ROOT);
        if (subcommand.equals("OPEN") && args.length == 3) {
            // The label helps to find the client in a dump of the log.
            return write(
                    key,
                    SessionCommand.register(String.valueOf(connection.remoteAddress()), shards.memory.sessionLimits()));
        } else if (subcommand.equals("CLOSE") && args.length == 4) {
            SessionToken token = tokenOf(connection, args[3], key);
            return write(key, SessionCommand.close(shards.writes.numberOf(token)))
                    .inShard(token.shard());
        } else if (subcommand.equals("ACK") && args.length == 5) {
            long ackedBelow = numberOf(args[4]);
            if (!SessionCommand.areNumbers(ackedBelow, ackedBelow)) {
                throw new CommandException("ERR ackedBelow '" + text(args[4]) + "': need 1 to 2^62");
            }
            SessionToken token = tokenOf(connection, args[3], key);
            return write(key, SessionCommand.acknowledge(shards.writes.numberOf(token), ackedBelow))
                    .inShard(token.shard());
        }
        throw new CommandException(
                "ERR use RKV.SESSION OPEN key, RKV.SESSION ACK key session ackedBelow, or RKV.SESSION CLOSE key session");
    }

    /** The task is not refused above maxmemory, because a client needs a session to delete keys. */
    private static ShardTask write(Key key, Bytes command) {
        return ShardTask.write(new Key[] {key}, command, false);
    }

    private void once(RespConnection connection, byte[][] received, Reply reply) {
        byte[][] args = withKey(received);
        try {
            byte[][] sent = Arrays.copyOfRange(args, COMMAND_AT, args.length);
            Command named = writeOf(connection, sent);
            byte[][] inner = RightsEncoder.addTo(
                    sent, ClientState.userOf(connection), shards.disabled.commands(), shards.levels.level());
            Command command = inner == sent ? named : RightsEncoder.command();
            Key[] own = command.keys(inner, limits);
            Key[] keys = own.length == 0 ? new Key[] {limits.key(args[1])} : own; // A script may have no keys.
            if (KeySlot.of(args[1]) != keys[0].hashSlot()) {
                throw new CommandException("CROSSSLOT the key '" + text(args[1])
                        + "' before the session has another hash slot than the keys of the command");
            }
            long sequence = numberOf(args[3]);
            long ackedBelow = numberOf(args[4]);
            if (!SessionCommand.areNumbers(sequence, ackedBelow)) {
                throw new CommandException("ERR sequence '" + text(args[3]) + "', ackedBelow '" + text(args[4])
                        + "': need 1 <= ackedBelow <= sequence <= 2^62");
            }
            SessionToken token = tokenOf(connection, args[2], keys[0]);
            int slot = keys[0].hashSlot();
            ShardWrite write =
                    shards.writes.command(command, inner, slot, keys, new Writes.Turn(token, sequence, ackedBelow));
            ClientState.of(connection).statistics().used(0, keys, args);
            LocalShards.expectValue(command, inner, reply);

            Delivery.Forwarding forwarding = null;
            ClientState.of(connection).knowsNoSplits = args[2][0] != WrongShard.HANDLED;
            if (args[2][0] != WrongShard.HANDLED) {
                forwarding = foreign.of(
                        new ShardWork.Once(token, sequence, ackedBelow, new Queued(0, command, inner)), slot, reply);
            }
            shards.writeInOrder(write, forwarding, ClientState.of(connection).replyTo(command, reply));
        } catch (CommandException e) {
            reply.send(e.reply());
        }
    }

    /**
     * Returns the present form of {@code RKV.ONCE session seq ackedBelow command key...}, which release 2e5ee30 sends. That form has the name
     * of a command where the present one has a number.
     */
    private byte[][] withKey(byte[][] args) {
        if (numberOf(args[COMMAND_AT - 1]) >= 0 || rows.find(args[COMMAND_AT - 1]) == null) {
            return args;
        }
        byte[][] present = new byte[args.length + 1][];
        present[0] = args[0];
        present[1] = args[COMMAND_AT];
        System.arraycopy(args, 1, present, 2, args.length - 1);
        return present;
    }

    private Command writeOf(RespConnection connection, byte[][] args) throws CommandException {
        String name = text(args[0]).toLowerCase(Locale.ROOT);
        Command command = commands.get(name);
        if (rows.find(args[0]) == null) {
            throw new CommandException(rows.missing(args));
        }
        if (command == null || !command.isWrite()) {
            throw new CommandException(
                    "ERR RKV.ONCE takes writes of keys; '" + name + "' is not a write, send it without RKV.ONCE");
        }
        String mistake = rows.mistake(args);
        if (mistake != null) {
            throw new CommandException(mistake);
        }
        String refusal = rows.refusal(connection, args);
        if (refusal != null) {
            throw new CommandException(refusal);
        }
        return command;
    }

    /** Returns the number in {@code text}, or -1 if it is not a number. */
    private static long numberOf(byte[] text) {
        long number = 0;
        for (byte c : text) {
            if (c < '0' || c > '9' || text.length > MAX_DIGITS) {
                return -1;
            }
            number = number * 10 + (c - '0');
        }
        return text.length == 0 ? -1 : number;
    }

    /** Returns the session with a name, which must be of use for a key. */
    private SessionToken tokenOf(RespConnection connection, byte[] given, Key key) throws CommandException {
        boolean isMarked = given.length > 0 && given[0] == WrongShard.HANDLED;
        byte[] name = isMarked ? Arrays.copyOfRange(given, 1, given.length) : given;
        SessionToken token = SessionNames.parse(name);
        if (token == null || token.shard() < 0) {
            throw new CommandException("ERR '" + text(name) + "' is not a session; open one with RKV.SESSION OPEN key");
        } else if (!names.mayUse(name, ClientState.userOf(connection))) {
            throw new CommandException(OF_ANOTHER_USER);
        }
        ShardGroup group = table.groupOf(key.hashSlot());
        if (group != null
                && group.shard() != token.shard()
                && table.state().map().layout().isFounding()
                && !table.owners().hasChanged()) {
            throw new CommandException("ERR session " + text(name) + " belongs to shard " + token.shard()
                    + ", but the key is in shard " + group.shard() + "; open a session for each shard");
        }
        return token;
    }

    private static String text(byte[] arg) {
        return new String(arg, 0, Math.min(arg.length, SHOWN_BYTES), StandardCharsets.UTF_8);
    }
}

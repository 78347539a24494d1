package io.raftkv.kvserver.plain;

import io.raftkv.kvserver.apply.DataCommands;
import io.raftkv.kvserver.apply.TransactionId;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Decimal;
import io.raftkv.kvserver.command.Limits;
import io.raftkv.kvserver.command.PlainDatabases;
import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.command.Watched;
import io.raftkv.kvserver.command.script.ScriptRights;
import io.raftkv.kvserver.shard.SessionToken;
import io.raftkv.resp.CommandSpec;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;

/**
 * Reads {@link ShardWork} from the arguments of a command, which any client may have sent.
 *
 * <p>Threads: one.
 */
final class WorkReader {
    /** The commands on databases that a shard executes for the cluster's keys too. */
    private static final Set<String> ON_DATABASE = Set.of("flushdb", "watch");

    private final byte[][] args;
    private final Limits limits;
    private int at = 2;

    WorkReader(byte[][] args, Limits limits) {
        this.args = args;
        this.limits = limits;
    }

    static CommandException malformed() {
        return new CommandException("ERR malformed request; only servers use RKV.FORWARD");
    }

    byte[] next() throws CommandException {
        if (at >= args.length) {
            throw malformed();
        }
        return args[at++];
    }

    boolean isAtEnd() {
        return at == args.length;
    }

    void end() throws CommandException {
        if (at != args.length) {
            throw malformed();
        }
    }

    /** Returns all further arguments, at least one. */
    byte[][] rest() throws CommandException {
        if (at == args.length) {
            throw malformed();
        }
        int from = at;
        at = args.length;
        return Arrays.copyOfRange(args, from, at);
    }

    long number(long most) throws CommandException {
        byte[] text = next();
        long number = Decimal.isInteger(text) ? Decimal.parse(text) : -1;
        if (number < 0 || number > most) {
            throw malformed();
        }
        return number;
    }

    boolean flag() throws CommandException {
        return number(1) == 1;
    }

    TransactionId id() throws CommandException {
        return new TransactionId(number(Long.MAX_VALUE), number(Long.MAX_VALUE), number(Long.MAX_VALUE));
    }

    private int database() throws CommandException {
        return (int) number(PlainDatabases.inEngine(PlainDatabases.COUNT - 1));
    }

    SessionToken session() throws CommandException {
        SessionToken session = SessionToken.parse(next());
        if (session == null) {
            throw malformed();
        }
        return session;
    }

    List<Watched> watched(boolean areOfCluster) throws CommandException {
        List<Watched> watched = new ArrayList<>();
        for (long left = number(args.length); left > 0; left--) {
            int database = database();
            if (PlainDatabases.isPlain(database) == areOfCluster) {
                throw malformed();
            }
            watched.add(new Watched(database, limits.key(next()), number(Long.MAX_VALUE)));
        }
        return watched;
    }

    /** Reads the last command, which may wait for its keys. */
    Queued blockingCommand() throws CommandException {
        List<Queued> commands = commands(InCluster.ONE_SLOT);
        if (commands.size() != 1 || commands.get(0).command().blocking() == null) {
            throw malformed();
        }
        return commands.get(0);
    }

    /** Reads the last command, a write of keys in one hash slot. */
    Queued writeOfCluster() throws CommandException {
        List<Queued> commands = commands(InCluster.ONE_SLOT);
        if (commands.size() != 1
                || commands.get(0).database() != 0
                || !commands.get(0).command().isWrite()) {
            throw malformed();
        }
        return commands.get(0);
    }

    List<Queued> commands() throws CommandException {
        return commands(InCluster.READS);
    }

    /** Reads commands on the cluster's keys, in any hash slots. */
    List<Queued> commandsOfClusterKeys() throws CommandException {
        List<Queued> commands = commands(InCluster.ANY_SLOTS);
        if (commands.stream().anyMatch(queued -> queued.database() != 0)) {
            throw malformed();
        }
        return commands;
    }

    /** What commands may do in database 0. */
    private enum InCluster {
        READS,
        ONE_SLOT,
        ANY_SLOTS
    }

    private List<Queued> commands(InCluster allowed) throws CommandException {
        List<Queued> commands = new ArrayList<>();
        while (at < args.length) {
            int database = database();
            int count = (int) number(args.length - at);
            byte[][] ofCommand = Arrays.copyOfRange(args, at, at + count);
            at += count;
            if (at > args.length || count == 0) {
                throw malformed();
            }
            String name = CommandSpec.lowerCase(ofCommand[0]);
            boolean isPlain = PlainDatabases.isPlain(database);
            boolean spansSlots = !isPlain && allowed == InCluster.ANY_SLOTS;
            Command command = isPlain || spansSlots && ON_DATABASE.contains(name)
                    ? DataCommands.findOnDatabase(name)
                    : DataCommands.find(name);
            if (command == null || !command.spec().accepts(count)) {
                throw malformed();
            } else if (isPlain || spansSlots) {
                command.anyKeys(ofCommand, limits);
            } else if (allowed == InCluster.ONE_SLOT || ScriptRights.onlyReads(command, ofCommand)) {
                command.keys(ofCommand, limits);
            } else {
                throw malformed();
            }
            commands.add(new Queued(database, command, ofCommand));
        }
        return commands;
    }
}

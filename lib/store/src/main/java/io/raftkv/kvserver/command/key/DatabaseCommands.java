package io.raftkv.kvserver.command.key;

import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Decimal;
import io.raftkv.kvserver.command.EarlyLimits;
import io.raftkv.kvserver.command.Errors;
import io.raftkv.kvserver.command.KeyEvents;
import io.raftkv.kvserver.command.KeyWalk;
import io.raftkv.kvserver.command.PlainDatabases;
import io.raftkv.kvserver.command.ScanRequest;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.Position;
import io.raftkv.kvserver.engine.Tx;
import io.raftkv.kvserver.engine.View;
import io.raftkv.protocol.Feature;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;

/** The commands on whole databases, and on several of them. Only clients without cluster support have more than one database. */
public final class DatabaseCommands {
    /** How often RANDOMKEY looks for a key, because the chosen key may have expired. */
    private static final int MAX_TRIES = 100;

    private DatabaseCommands() {}

    public static List<Command> rows() {
        return List.of(
                Command.read(256, "dbsize", (view, args) -> RespValue.integer(view.size()))
                        .since(Feature.REDIS_7),
                Command.read(257, "keys", DatabaseCommands::keys).since(Feature.REDIS_7),
                Command.read(258, "scan", DatabaseCommands::scan).since(Feature.REDIS_7),
                Command.read(259, "randomkey", DatabaseCommands::randomKey).since(Feature.REDIS_7),
                Command.write(260, "flushdb", DatabaseCommands::flush).since(Feature.REDIS_7),
                Command.write(261, "flushall", DatabaseCommands::flushAll).since(Feature.REDIS_7),
                Command.write(262, "swapdb", DatabaseCommands::swap).since(Feature.REDIS_7),
                Command.write(263, "move", DatabaseCommands::move)
                        .events(DatabaseCommands::moveEvents)
                        .since(Feature.REDIS_7),
                Command.read(264, "select", DatabaseCommands::select).since(Feature.REDIS_7),
                Command.read(265, "watch", DatabaseCommands::versions).since(Feature.REDIS_7),
                Command.read(266, "rkv.bigkeys", (view, args) -> BigKeysRequest.parse(args.all())
                                .read(view))
                        .since(Feature.REDIS_7));
    }

    private static RespValue keys(View view, Args args) {
        return walk(view, new KeysRequest(args.get(1), args.maxBytes(EarlyLimits.KEYS_BYTES)), 0);
    }

    private static RespValue scan(View view, Args args) throws CommandException {
        ScanRequest request = ScanRequest.parse(args.all(), !args.has(Feature.REDIS_8));
        return walk(view, request, request.cursor());
    }

    private static RespValue walk(View view, KeyWalk walk, long from) {
        long at = from;
        while (at != Position.END && walk.wantsMore()) {
            at = walk.walk(view, at, Position.END);
        }
        return walk.answer(at);
    }

    private static RespValue randomKey(View view, Args args) {
        for (int i = 0; i < MAX_TRIES && view.size() > 0; i++) {
            Key key = view.keyAt(args.random().below(view.size()));
            if (key != null) {
                return RespValue.bulk(key.bytes());
            }
        }
        return RespValue.nil();
    }

    private static RespValue flush(Tx tx, Args args) throws CommandException {
        checkMode(args);
        tx.clear();
        return RespValue.ok();
    }

    private static RespValue flushAll(Tx tx, Args args) throws CommandException {
        checkMode(args);
        for (int number = 0; number < PlainDatabases.COUNT; number++) {
            tx.select(PlainDatabases.inEngine(number));
            tx.clear();
        }
        return RespValue.ok();
    }

    /** Both modes are quick: a command removes all keys in a constant number of steps. */
    private static void checkMode(Args args) throws CommandException {
        if (args.count() > 2 || args.count() == 2 && !args.is(1, "ASYNC") && !args.is(1, "SYNC")) {
            throw new CommandException(Errors.SYNTAX);
        }
    }

    private static RespValue swap(Tx tx, Args args) throws CommandException {
        long[] numbers = new long[2];
        for (int i = 0; i < 2; i++) {
            String refusal = i == 0 ? "ERR invalid first DB index" : "ERR invalid second DB index";
            numbers[i] = Decimal.parse(args.get(i + 1), refusal);
            if (numbers[i] != (int) numbers[i]) {
                throw new CommandException(refusal);
            }
        }
        int first = PlainDatabases.inRange(numbers[0]);
        int second = PlainDatabases.inRange(numbers[1]);
        if (first != second) {
            tx.select(first);
            tx.swap(second);
        }
        return RespValue.ok();
    }

    private static RespValue move(Tx tx, Args args) throws CommandException {
        int from = tx.database();
        int to = PlainDatabases.parse(args.get(2));
        Key key = args.key(1);
        if (from == to) {
            throw new CommandException(Errors.SAME_OBJECT);
        } else if (!tx.contains(key)) {
            return RespValue.integer(0);
        }
        tx.select(to);
        boolean isTaken = tx.contains(key);
        tx.select(from);
        if (isTaken) {
            return RespValue.integer(0);
        }
        tx.move(key, to);
        return RespValue.integer(1);
    }

    /** Checks the number of a database. The server of the client, or the caller of a script, notes the selection. */
    private static RespValue select(View view, Args args) throws CommandException {
        PlainDatabases.parse(args.get(1));
        return RespValue.ok();
    }

    /** Returns the versions of keys, which the server of the client keeps until EXEC. */
    private static RespValue versions(View view, Args args) {
        List<RespValue> versions = new ArrayList<>(args.count() - 1);
        for (int i = 1; i < args.count(); i++) {
            versions.add(RespValue.integer(view.version(args.key(i))));
        }
        return RespValue.array(versions);
    }

    /** Called for each of the two databases. */
    private static void moveEvents(KeyEvents events, byte[][] args) {
        if (events.after().contains(Key.of(args[1]))) {
            events.created(args[1]);
            events.report('g', "move_to", args[1]);
        } else {
            events.report('g', "move_from", args[1]);
        }
    }
}

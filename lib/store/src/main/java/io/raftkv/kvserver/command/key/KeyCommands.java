package io.raftkv.kvserver.command.key;

import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Errors;
import io.raftkv.kvserver.command.KeyEvents;
import io.raftkv.kvserver.command.PlainDatabases;
import io.raftkv.kvserver.engine.FieldTimes;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.KeyUsage;
import io.raftkv.kvserver.engine.Rows;
import io.raftkv.kvserver.engine.Tx;
import io.raftkv.kvserver.engine.Type;
import io.raftkv.kvserver.engine.View;
import io.raftkv.protocol.Feature;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;

/** The commands on keys with values of any type. */
public final class KeyCommands {
    private static final byte[] NO_ROW = {};

    private KeyCommands() {}

    public static List<Command> rows() {
        return List.of(
                Command.read(40, "exists", KeyCommands::exists),
                Command.read(41, "touch", KeyCommands::touch),
                Command.read(42, "type", KeyCommands::type),
                Command.write(43, "del", KeyCommands::del),
                Command.write(44, "unlink", KeyCommands::del),
                Command.write(45, "rename", KeyCommands::rename)
                        .events(KeyCommands::renameEvents)
                        .since(Feature.REDIS_7),
                Command.write(46, "renamenx", KeyCommands::renamenx)
                        .events(KeyCommands::renameEvents)
                        .since(Feature.REDIS_7),
                Command.write(47, "copy", KeyCommands::copy)
                        .events(KeyEvents.replacing("copy"))
                        .since(Feature.REDIS_7),
                Command.read(50, "object", KeyCommands::object).since(Feature.REDIS_7),
                Command.read(51, "memory", KeyCommands::memory).since(Feature.REDIS_7));
    }

    private static RespValue exists(View view, Args args) {
        int count = 0;
        for (int i = 1; i < args.count(); i++) {
            count += view.contains(args.keyOfMany(view, i, 1)) ? 1 : 0;
        }
        return RespValue.integer(count);
    }

    private static RespValue touch(View view, Args args) {
        int count = 0;
        for (int i = 1; i < args.count(); i++) {
            Key key = args.keyOfMany(view, i, 1);
            if (view.contains(key)) {
                view.use(key);
                count++;
            }
        }
        return RespValue.integer(count);
    }

    private static RespValue type(View view, Args args) {
        Type type = view.type(args.key(1));
        return RespValue.simple(type == null ? "none" : type.text());
    }

    private static RespValue del(Tx tx, Args args) {
        int count = 0;
        for (int i = 1; i < args.count(); i++) {
            count += tx.remove(args.keyOfMany(tx, i, 1)) ? 1 : 0;
        }
        return RespValue.integer(count);
    }

    private static RespValue rename(Tx tx, Args args) throws CommandException {
        move(tx, args);
        return RespValue.ok();
    }

    private static RespValue renamenx(Tx tx, Args args) throws CommandException {
        if (tx.contains(args.key(1)) && tx.contains(args.key(2))) {
            return RespValue.integer(0);
        }
        move(tx, args);
        return RespValue.integer(1);
    }

    private static void move(Tx tx, Args args) throws CommandException {
        Key from = args.key(1);
        Key to = args.key(2);
        if (!tx.contains(from)) {
            throw new CommandException(Errors.NO_KEY);
        } else if (!from.equals(to)) {
            tx.rename(from, to);
        }
    }

    private static RespValue copy(Tx tx, Args args) throws CommandException {
        boolean replaces = false;
        int source = tx.database();
        int target = source;
        for (int i = 3; i < args.count(); i++) {
            if (args.is(i, "REPLACE")) {
                replaces = true;
            } else if (args.is(i, "DB") && i + 1 < args.count()) {
                args.integer(++i, Integer.MIN_VALUE, Integer.MAX_VALUE);
                target = PlainDatabases.parse(args.get(i));
            } else {
                throw new CommandException(Errors.SYNTAX);
            }
        }
        if (source == 0 && target > PlainDatabases.inEngine(0)) {
            throw new CommandException(
                    args.has(Feature.REDIS_8)
                            ? "ERR DB index is out of range"
                            : "ERR Copying to another database is not allowed in cluster mode");
        } else if (source == 0) {
            target = 0;
        }
        Key from = args.key(1);
        Key to = args.key(2);
        if (from.equals(to) && source == target) {
            throw new CommandException(Errors.SAME_OBJECT);
        }
        Type type = tx.type(from);
        tx.select(target);
        boolean isTaken = tx.contains(to);
        tx.select(source);
        if (type == null || !replaces && isTaken) {
            return RespValue.integer(0);
        }
        copy(tx, from, target, to, type, args.isWhole());
        return RespValue.integer(1);
    }

    private static void copy(Tx tx, Key from, int database, Key to, Type type, boolean inPieces) {
        long deadlineMs = tx.deadlineMs(from);
        Rows rows = type == Type.STRING ? null : tx.rows(from, type);
        if (rows == null && inPieces && tx.length(from) > View.PIECE_BYTES) {
            copyInPieces(tx, from, database, to);
        } else if (rows == null) {
            byte[] value = Objects.requireNonNull(tx.get(from));
            tx.select(database);
            tx.set(to, value);
        } else {
            tx.step(rows.size() + tx.bytes(from) / 1024);
            List<byte[]> copied = new ArrayList<>(); // The command can see only one database at a time.
            for (Rows.Cursor at = rows.at(0); at.next(); ) {
                copied.add(type == Type.LIST ? NO_ROW : at.row());
                copied.add(at.value());
            }
            FieldTimes times = rows.times();
            tx.select(database);
            tx.remove(to);
            Rows copy = tx.create(to, type);
            try (Rows.Appender end = copy.append()) {
                for (int i = 0; i < copied.size(); i += 2) {
                    end.add(copied.get(i), copied.get(i + 1));
                }
            }
            copy.setTimes(times);
        }
        tx.expireAt(to, deadlineMs);
    }

    /** Copies a long string without a third copy in between. Its gaps still take no memory. */
    private static void copyInPieces(Tx tx, Key from, int database, Key to) {
        int source = tx.database();
        long length = tx.length(from);
        tx.step(length / 1024);
        tx.allocate(length / 2); // Counts twice, as all that a command copies before it stores it.
        tx.select(database);
        tx.set(to, NO_ROW);
        byte[] zeros = new byte[View.PIECE_BYTES];
        for (long at = 0; at < length; at += View.PIECE_BYTES) {
            long end = Math.min(length, at + View.PIECE_BYTES);
            tx.select(source);
            byte[] piece = tx.get(from, at, end);
            tx.select(database);
            if (end == length || !Arrays.equals(piece, zeros)) {
                tx.write(to, at, piece);
            }
        }
    }

    private static RespValue object(View view, Args args) throws CommandException {
        Key key = args.key(2);
        Type type = view.type(key);
        if (type == null) {
            return RespValue.nil();
        }
        return switch (args.option(1)) {
            case "ENCODING" -> RespValue.bulk(Encoding.of(view, key, type, !args.has(Feature.REDIS_8)));
            case "REFCOUNT" -> RespValue.integer(Encoding.references(view, key, type));
            case "IDLETIME" -> usage(view, key, false, args);
            case "FREQ" -> usage(view, key, true, args);
            default -> throw new CommandException(Errors.SYNTAX);
        };
    }

    private static RespValue usage(View view, Key key, boolean asksFrequency, Args args) throws CommandException {
        KeyUsage.Source source = view.usageSource();
        if (source == null && !asksFrequency) {
            return RespValue.integer(0);
        } else if (source == null) {
            throw new CommandException(
                    args.has(Feature.REDIS_8)
                            ? "ERR only the leader knows how often a key is used; send OBJECT FREQ outside of transactions, scripts, and pipelines with writes"
                            : "ERR RaftKV does not note how often each key is used; RKV.HOTKEYS returns the keys that are used most");
        } else if (asksFrequency != source.isByFrequency(view.database())) {
            throw new CommandException(
                    "ERR An LFU maxmemory policy is "
                            + (asksFrequency
                                    ? "not selected, access frequency not tracked"
                                    : "selected, idle time not tracked")
                            + ". Please note that when switching between policies at runtime LRU and LFU data will take some time to adjust.");
        }
        return RespValue.integer(
                asksFrequency
                        ? source.usage().frequency(view.database(), key, view.timeMs())
                        : source.usage().idleMs(view.database(), key, view.timeMs()) / 1_000);
    }

    /** Executes MEMORY USAGE. The option SAMPLES has no effect, because the engine counts the bytes. */
    private static RespValue memory(View view, Args args) throws CommandException {
        for (int i = 3; i < args.count(); i += 2) {
            if (!args.is(i, "SAMPLES") || i + 1 == args.count() || args.integer(i + 1) < 0) {
                throw new CommandException(Errors.SYNTAX);
            }
        }
        long bytes = view.bytes(args.key(2));
        return bytes == 0 ? RespValue.nil() : RespValue.integer(bytes);
    }

    private static void renameEvents(KeyEvents events, byte[][] args) {
        events.created(args[2]);
        events.report('g', "rename_from", args[1]);
        events.report('g', "rename_to", args[2]);
    }
}

package io.raftkv.kvserver.command.string;

import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Deadline;
import io.raftkv.kvserver.command.Decimal;
import io.raftkv.kvserver.command.Errors;
import io.raftkv.kvserver.command.FloatingNumber;
import io.raftkv.kvserver.command.KeyEvents;
import io.raftkv.kvserver.command.Range;
import io.raftkv.kvserver.command.Xxh3;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.Tx;
import io.raftkv.kvserver.engine.Type;
import io.raftkv.kvserver.engine.View;
import io.raftkv.protocol.Feature;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The commands on strings. */
public final class StringCommands {
    private static final RespValue EMPTY = RespValue.bulk(new byte[0]);
    /** As in Redis, where this is the default of {@code proto-max-bulk-len}. */
    static final long MAX_BYTES = 512L << 20;

    private StringCommands() {}

    public static List<Command> rows() {
        return List.of(
                Command.readValues(1, "get", StringCommands::get),
                Command.read(2, "mget", StringCommands::mget).replyBytes(StringCommands::mgetBytes),
                Command.read(3, "strlen", (view, args) -> RespValue.integer(view.length(args.key(1)))),
                Command.read(4, "getrange", StringCommands::getrange).replyBytes(StringCommands::rangeBytes),
                Command.read(5, "substr", StringCommands::getrange).replyBytes(StringCommands::rangeBytes),
                Command.write(6, "set", StringCommands::set)
                        .events(StringCommands::setEvents)
                        .returnsValue(StringCommands::hasGet),
                Command.write(7, "setnx", StringCommands::setnx),
                Command.write(8, "getset", StringCommands::getset).returnsValue(args -> true),
                Command.write(9, "getdel", StringCommands::getdel).returnsValue(args -> true),
                Command.write(10, "append", StringCommands::append),
                Command.write(11, "setrange", StringCommands::setrange),
                Command.write(12, "incr", (tx, args) -> add(tx, args.key(1), 1)),
                Command.write(13, "decr", (tx, args) -> add(tx, args.key(1), -1)),
                Command.write(14, "incrby", (tx, args) -> add(tx, args.key(1), args.integer(2))),
                Command.write(15, "decrby", StringCommands::decrby),
                Command.write(16, "mset", StringCommands::mset).events(StringCommands::msetEvents),
                Command.write(17, "msetnx", StringCommands::msetnx).events(StringCommands::msetEvents),
                Command.write(18, "setex", (tx, args) -> setex(tx, args, "EX", "setex"))
                        .events(StringCommands::setexEvents),
                Command.write(19, "psetex", (tx, args) -> setex(tx, args, "PX", "psetex"))
                        .events(StringCommands::setexEvents),
                Command.write(20, "getex", (tx, args) -> SetOptions.ofGetex(args)
                                .getex(tx, args.key(1)))
                        .events((events, args) ->
                                events.as(CommandSpec.lowerCase(args[2]).equals("persist") ? "persist" : "expire"))
                        .returnsValue(args -> true),
                Command.write(21, "incrbyfloat", StringCommands::incrbyfloat),
                Command.read(22, "lcs", LcsCommand::run).replyBytes(LcsCommand::replyBytes),
                Command.write(23, "delex", StringCommands::delex),
                Command.read(24, "digest", StringCommands::digest).since(Feature.REDIS_7),
                Command.write(293, "msetex", StringCommands::msetex)
                        .events(StringCommands::msetexEvents)
                        .since(Feature.REDIS_8),
                Command.write(294, "delifeq", StringCommands::delifeq).since(Feature.REDIS_8),
                BoundedIncrement.row(295));
    }

    private static RespValue get(View view, Args args) {
        return bulkOrNil(view.get(args.key(1)));
    }

    public static RespValue bulkOrNil(byte @Nullable [] value) {
        return value == null ? RespValue.nil() : RespValue.bulk(value);
    }

    private static long mgetBytes(View view, Args args) {
        long bytes = 0;
        for (int i = 1; i < args.count(); i++) {
            bytes += view.bytes(args.keyOfMany(view, i, 1));
        }
        return bytes;
    }

    private static RespValue mget(View view, Args args) {
        List<RespValue> values = new ArrayList<>(args.count());
        for (int i = 1; i < args.count(); i++) {
            Key key = args.keyOfMany(view, i, 1);
            values.add(view.type(key) == Type.STRING ? bulkOrNil(view.get(key)) : RespValue.nil());
        }
        return RespValue.array(values);
    }

    private static RespValue digest(View view, Args args) {
        byte[] value = view.get(args.key(1));
        return value == null ? RespValue.nil() : RespValue.bulk(digest(value));
    }

    static String digest(byte[] value) {
        return HexFormat.of().toHexDigits(Xxh3.hash(value));
    }

    private static RespValue getrange(View view, Args args) throws CommandException {
        Range range = range(view, args);
        return range.isEmpty() ? EMPTY : RespValue.bulk(view.get(args.key(1), range.from(), range.to()));
    }

    private static long rangeBytes(View view, Args args) throws CommandException {
        return range(view, args).length();
    }

    private static Range range(View view, Args args) throws CommandException {
        long first = args.integer(2);
        long last = args.integer(3);
        long length = view.length(args.key(1));
        return Range.isReversed(first, last) ? Range.EMPTY : Range.of(length, first, last);
    }

    private static boolean hasGet(byte[][] args) {
        for (int i = 3; i < args.length; i++) {
            if (Args.is(args[i], "GET")) {
                return true;
            }
        }
        return false;
    }

    private static RespValue set(Tx tx, Args args) throws CommandException {
        if (args.count() == 3) {
            tx.set(args.key(1), args.get(2));
            return RespValue.ok();
        }
        return SetOptions.ofSet(args).set(tx, args.key(1), args.get(2));
    }

    private static RespValue setex(Tx tx, Args args, String unit, String name) throws CommandException {
        Key key = args.key(1);
        long deadline = Deadline.parse(unit, args.get(2), tx.timeMs(), name);
        tx.set(key, args.get(3));
        Deadline.set(tx, key, deadline);
        return RespValue.ok();
    }

    private static RespValue setnx(Tx tx, Args args) {
        Key key = args.key(1);
        if (tx.contains(key)) {
            return RespValue.integer(0);
        }
        tx.set(key, args.get(2));
        return RespValue.integer(1);
    }

    private static RespValue getset(Tx tx, Args args) {
        Key key = args.key(1);
        RespValue old = bulkOrNil(tx.get(key));
        tx.set(key, args.get(2));
        return old;
    }

    private static RespValue getdel(Tx tx, Args args) {
        Key key = args.key(1);
        RespValue old = bulkOrNil(tx.get(key));
        tx.remove(key);
        return old;
    }

    private static RespValue delex(Tx tx, Args args) throws CommandException {
        Key key = args.key(1);
        if (args.count() != 2 && args.count() != 4) {
            throw new CommandException(Errors.wrongArguments("delex"));
        }
        if (args.count() == 4 && tx.contains(key)) {
            if (tx.type(key) != Type.STRING) {
                throw new CommandException("ERR Key should be of string type if conditions are specified");
            }
            String condition = args.option(2);
            if (!SetOptions.comparesValue(condition, args.level())) {
                throw new CommandException("ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE");
            } else if (!SetOptions.isMet(tx, key, condition, args.get(3))) {
                return RespValue.integer(0);
            }
        }
        return RespValue.integer(tx.remove(key) ? 1 : 0);
    }

    private static RespValue delifeq(Tx tx, Args args) throws CommandException {
        return RespValue.integer(
                SetOptions.isMet(tx, args.key(1), "IFEQ", args.get(2)) && tx.remove(args.key(1)) ? 1 : 0);
    }

    private static RespValue append(Tx tx, Args args) throws CommandException {
        Key key = args.key(1);
        long length = tx.length(key);
        long newLength = length + args.get(2).length;
        checkLength(newLength);
        tx.write(key, length, args.get(2));
        return RespValue.integer(newLength);
    }

    private static RespValue setrange(Tx tx, Args args) throws CommandException {
        Key key = args.key(1);
        long offset = args.integer(2);
        if (offset < 0) {
            throw new CommandException("ERR offset is out of range");
        }
        byte[] part = args.get(3);
        long length = tx.length(key);
        if (part.length == 0) {
            return RespValue.integer(length);
        }
        checkLength(offset > MAX_BYTES ? offset : offset + part.length);
        tx.write(key, offset, part);
        return RespValue.integer(Math.max(length, offset + part.length));
    }

    private static void checkLength(long bytes) throws CommandException {
        if (bytes > MAX_BYTES) {
            throw new CommandException(Errors.TOO_LONG);
        }
    }

    private static RespValue decrby(Tx tx, Args args) throws CommandException {
        long by = args.integer(2);
        if (by == Long.MIN_VALUE) {
            throw new CommandException("ERR decrement would overflow");
        }
        return add(tx, args.key(1), -by);
    }

    private static RespValue add(Tx tx, Key key, long difference) throws CommandException {
        byte[] old = number(tx, key, Decimal.MAX_DIGITS, Errors.NOT_AN_INTEGER);
        long before = old == null ? 0 : Decimal.parse(old);
        long after = before + difference;
        if (((before ^ after) & (difference ^ after)) < 0) {
            throw new CommandException("ERR increment or decrement would overflow");
        }
        replace(tx, key, old, Decimal.bytesOf(after));
        return RespValue.integer(after);
    }

    private static RespValue incrbyfloat(Tx tx, Args args) throws CommandException {
        Key key = args.key(1);
        byte[] old = number(tx, key, FloatingNumber.MAX_CHARS, FloatingNumber.NO_FLOAT);
        FloatingNumber before =
                old == null ? FloatingNumber.ZERO : FloatingNumber.read(tx, old, FloatingNumber.NO_FLOAT);
        FloatingNumber difference = FloatingNumber.read(tx, args.get(2), FloatingNumber.NO_FLOAT);
        byte[] text = before.plus(difference).bytes();
        replace(tx, key, old, text);
        return RespValue.bulk(text.clone()); // The engine owns the array.
    }

    /** Returns the text of a number, or null if the key is absent. A longer text is no number, and is not copied. */
    static byte @Nullable [] number(Tx tx, Key key, int maxBytes, String error) throws CommandException {
        if (tx.length(key) > maxBytes) {
            throw new CommandException(error);
        }
        return tx.get(key);
    }

    static void replace(Tx tx, Key key, byte @Nullable [] old, byte[] text) {
        if (old == null) {
            tx.set(key, text);
        } else {
            tx.update(key, text);
        }
    }

    private static RespValue mset(Tx tx, Args args) throws CommandException {
        checkPairs(args, "mset");
        for (int i = 1; i < args.count(); i += 2) {
            tx.set(args.keyOfMany(tx, i, 2), args.get(i + 1));
        }
        return RespValue.ok();
    }

    private static RespValue msetnx(Tx tx, Args args) throws CommandException {
        checkPairs(args, "msetnx");
        for (int i = 1; i < args.count(); i += 2) {
            if (tx.contains(args.keyOfMany(tx, i, 2))) {
                return RespValue.integer(0);
            }
        }
        mset(tx, args);
        return RespValue.integer(1);
    }

    private static RespValue msetex(Tx tx, Args args) throws CommandException {
        int end = endOfPairs(args);
        return RespValue.integer(SetOptions.ofMsetex(args, end).setAll(tx, args, 2, end) ? 1 : 0);
    }

    private static int endOfPairs(Args args) throws CommandException {
        String error = "ERR invalid numkeys value";
        long keys = Decimal.parse(args.get(1), error);
        if (keys < 1 || keys > Integer.MAX_VALUE) {
            throw new CommandException(error);
        } else if (2 + 2 * keys > args.count()) {
            throw new CommandException("ERR wrong number of key-value pairs");
        }
        return 2 + 2 * (int) keys;
    }

    /**
     * Checks the arguments of MSETEX.
     *
     * @return NX, XX or an empty text
     */
    public static String conditionOfMsetex(Args args, long nowMs) throws CommandException {
        return SetOptions.ofMsetex(args, endOfPairs(args)).checkedCondition(nowMs);
    }

    private static void checkPairs(Args args, String name) throws CommandException {
        if (args.count() % 2 == 0) {
            throw new CommandException(Errors.wrongArguments(name));
        }
    }

    private static void setEvents(KeyEvents events, byte[][] args) {
        if (hasDeadline(args, 3)) {
            setexEvents(events, args);
        } else {
            events.as("set");
        }
    }

    private static boolean hasDeadline(byte[][] args, int firstOption) {
        return Arrays.stream(args, firstOption, args.length).anyMatch(arg -> Deadline.isUnit(Args.option(arg)));
    }

    private static void msetexEvents(KeyEvents events, byte[][] args) {
        int end = 2 + 2 * (int) Decimal.valueOf(args[1]);
        boolean expires = hasDeadline(args, end);
        for (int i = 2; i < end; i += 2) {
            if (expires && events.after().contains(Key.of(args[i]))) {
                events.as("expire", args[i]);
            }
            events.as("set", args[i]);
        }
    }

    /** A deadline in the past only deletes the key. */
    private static void setexEvents(KeyEvents events, byte[][] args) {
        if (events.after().contains(Key.of(args[1]))) {
            events.as("set");
            events.as("expire");
        } else {
            events.deleted(args[1]);
        }
    }

    private static void msetEvents(KeyEvents events, byte[][] args) {
        for (int i = 1; i < args.length; i += 2) {
            events.as("set", args[i]);
        }
    }
}

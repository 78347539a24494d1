package io.raftkv.kvserver.command.dump;

import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Errors;
import io.raftkv.kvserver.command.KeyEvents;
import io.raftkv.kvserver.command.hash.Hash;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.Rows;
import io.raftkv.kvserver.engine.Tx;
import io.raftkv.kvserver.engine.Type;
import io.raftkv.kvserver.engine.View;
import io.raftkv.protocol.Feature;
import io.raftkv.resp.RespValue;
import java.io.ByteArrayOutputStream;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** DUMP and RESTORE. Redis can restore what RaftKV dumps, and RaftKV what Redis 2.6 to 8.8 and Valkey 7 to 9.1 dump. */
public final class DumpCommands {

    /** Of a value whose parts are arriving, in case the client never completes it. */
    private static final long PARTS_MS = TimeUnit.DAYS.toMillis(1);

    private DumpCommands() {}

    public static List<Command> rows() {
        return List.of(
                Command.readValues(48, "dump", DumpCommands::dump).since(Feature.REDIS_7),
                Command.write(49, "restore", DumpCommands::restore)
                        .events(KeyEvents.replacing("restore"))
                        .since(Feature.REDIS_7),
                Command.write(340, "rkv.extend", DumpCommands::extend).since(Feature.TRANSFERS),
                Command.write(341, "rkv.replay", (tx, args) -> ReplayCommand.run(args))
                        .since(Feature.TRANSFERS));
    }

    private static RespValue dump(View view, Args args) {
        Key key = args.key(1);
        Type type = view.type(key);
        view.packRows();
        return type == null
                ? RespValue.nil()
                : RespValue.bulk(ValueDumper.dump(view, key, type, !args.has(Feature.REDIS_8)));
    }

    private static RespValue restore(Tx tx, Args args) throws CommandException {
        boolean replaces = false;
        boolean isDate = false;
        String usage = ""; // The option that describes earlier reads of the key. RaftKV ignores it.
        for (int i = 4; i < args.count(); i++) {
            String option = args.option(i);
            boolean hasValue = i + 1 < args.count();
            if (option.equals("REPLACE")) {
                replaces = true;
            } else if (option.equals("ABSTTL")) {
                isDate = true;
            } else if (option.equals("IDLETIME") && hasValue && !usage.equals("FREQ")) {
                checkUsage(args.integer(++i), Long.MAX_VALUE, "ERR Invalid IDLETIME value, must be >= 0");
                usage = option;
            } else if (option.equals("FREQ") && hasValue && !usage.equals("IDLETIME")) {
                checkUsage(args.integer(++i), 255, "ERR Invalid FREQ value, must be >= 0 and <= 255");
                usage = option;
            } else {
                throw new CommandException(Errors.SYNTAX);
            }
        }
        Key key = args.key(1);
        if (!replaces && tx.contains(key)) {
            throw new CommandException("BUSYKEY Target key name already exists.");
        }
        long ttl = args.integer(2);
        if (ttl < 0) {
            throw new CommandException("ERR Invalid TTL value, must be >= 0");
        }
        ValueRestorer.Value value = ValueRestorer.whole(args.get(3), args);
        long deadlineMs = isDate ? ttl : ttl + tx.timeMs(); // Negative after an overflow, as in Redis.
        store(tx, key, value, ttl == 0 ? View.NO_DEADLINE : Math.min(deadlineMs, View.NO_DEADLINE - 1));
        return RespValue.ok();
    }

    /** Replaces a key. After its deadline, the key is only removed. */
    static void store(Tx tx, Key key, ValueRestorer.Value value, long deadlineMs) {
        tx.remove(key);
        if (deadlineMs == View.NO_DEADLINE) {
            value.store(tx, key);
        } else if (deadlineMs > tx.timeMs()) {
            value.store(tx, key);
            expireIfStored(tx, key, deadlineMs);
        }
    }

    /** A hash whose fields have all expired is not stored. */
    private static void expireIfStored(Tx tx, Key key, long deadlineMs) {
        if (tx.contains(key)) {
            tx.expireAt(key, deadlineMs);
        }
    }

    /**
     * Executes {@code RKV.EXTEND key position payload...}. The position is 0 for the first part, and then the last reply: the length of a list
     * or string, and 1 for the other types. So a repeated part has no effect. The payload may be divided among several arguments.
     */
    private static RespValue extend(Tx tx, Args args) throws CommandException {
        Key key = args.key(1);
        long expected = args.integer(2, 0, Long.MAX_VALUE);
        long position = positionOf(tx, key);
        if (position < expected) {
            throw new CommandException("ERR the earlier parts of the value are missing");
        }
        ValueRestorer.Part part = ValueRestorer.part(joined(args, 3), position, args);
        Type type = tx.type(key);
        if (type != null && type != part.type()) {
            throw new CommandException("ERR the earlier parts of the value have another type");
        } else if (part.fields() != null) {
            Hash.of(tx, key)
                    .checkRoom(
                            part.fields().fieldsAndValues(),
                            2,
                            !part.fields().deadlinesMs().isEmpty());
        }
        if (position == expected || type != Type.STRING && type != Type.LIST) {
            part.value().store(tx, key);
            expireIfStored(tx, key, tx.timeMs() + PARTS_MS);
        }
        return RespValue.integer(positionOf(tx, key));
    }

    private static long positionOf(View view, Key key) {
        Type type = view.type(key);
        if (type == Type.STRING) {
            return view.length(key);
        }
        Rows list = type == Type.LIST ? view.rows(key, type) : null;
        return list != null ? list.size() : type != null ? 1 : 0;
    }

    private static byte[] joined(Args args, int first) {
        if (args.count() == first + 1) {
            return args.get(first);
        }
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        for (int i = first; i < args.count(); i++) {
            all.writeBytes(args.get(i));
        }
        return all.toByteArray();
    }

    private static void checkUsage(long value, long most, String error) throws CommandException {
        if (value < 0 || value > most) {
            throw new CommandException(error);
        }
    }
}

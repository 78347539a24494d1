package io.raftkv.kvserver.command.dump;

import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.EarlyLimits;
import io.raftkv.kvserver.command.Errors;
import io.raftkv.kvserver.command.KeyEvents;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.Tx;
import io.raftkv.kvserver.engine.Type;
import io.raftkv.kvserver.engine.View;
import io.raftkv.resp.RespValue;
import java.util.List;

/** DUMP and RESTORE. Redis can restore what RaftKV dumps, and RaftKV what Redis 2.6 to 7.0 dump. */
public final class DumpCommands {
    private DumpCommands() {}

    public static List<Command> rows() {
        return List.of(
                Command.readValues(48, "dump", DumpCommands::dump).since(2),
                Command.write(49, "restore", DumpCommands::restore)
                        .events(KeyEvents.replacing("restore"))
                        .since(2));
    }

    private static RespValue dump(View view, Args args) {
        Key key = args.key(1);
        Type type = view.type(key);
        return type == null ? RespValue.nil() : RespValue.bulk(ValueDumper.dump(view, key, type));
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
        ValueRestorer.Value value = ValueRestorer.read(args.get(3), args.maxBytes(EarlyLimits.RESTORE_BYTES));
        tx.remove(key);
        long deadlineMs = isDate ? ttl : ttl + tx.timeMs(); // Negative after an overflow, as in Redis.
        if (ttl == 0) {
            value.store(tx, key);
        } else if (deadlineMs > tx.timeMs()) {
            value.store(tx, key);
            tx.expireAt(key, Math.min(deadlineMs, View.NO_DEADLINE - 1));
        }
        return RespValue.ok();
    }

    private static void checkUsage(long value, long most, String error) throws CommandException {
        if (value < 0 || value > most) {
            throw new CommandException(error);
        }
    }
}

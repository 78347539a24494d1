package io.raftkv.kvserver.command.key;

import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Deadline;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.Tx;
import io.raftkv.kvserver.engine.View;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** The commands on the time at which keys expire. */
public final class ExpiryCommands {
    private static final RespValue NO = RespValue.integer(0);
    private static final RespValue YES = RespValue.integer(1);
    private static final RespValue NEVER = RespValue.integer(-1);
    private static final RespValue NO_KEY = RespValue.integer(-2);
    /** An error repeats this many bytes of an unknown option. */
    private static final int MAX_OPTION_BYTES = 128;

    private ExpiryCommands() {}

    public static List<Command> rows() {
        return List.of(
                Command.read(60, "ttl", (view, args) -> remaining(view, args, view.timeMs(), true)),
                Command.read(61, "pttl", (view, args) -> remaining(view, args, view.timeMs(), false)),
                Command.read(62, "expiretime", (view, args) -> remaining(view, args, 0, true)),
                Command.read(63, "pexpiretime", (view, args) -> remaining(view, args, 0, false)),
                Command.write(64, "expire", (tx, args) -> expire(tx, args, "expire", true, true)),
                Command.write(65, "pexpire", (tx, args) -> expire(tx, args, "pexpire", false, true)),
                Command.write(66, "expireat", (tx, args) -> expire(tx, args, "expireat", true, false)),
                Command.write(67, "pexpireat", (tx, args) -> expire(tx, args, "pexpireat", false, false)),
                Command.write(68, "persist", ExpiryCommands::persist));
    }

    /** Seconds are rounded to the nearest one. */
    private static RespValue remaining(View view, Args args, long sinceMs, boolean inSeconds) {
        Key key = args.key(1);
        long deadline = view.deadlineMs(key);
        if (deadline == View.NO_DEADLINE) {
            return view.contains(key) ? NEVER : NO_KEY;
        }
        long ms = deadline - sinceMs;
        return RespValue.integer(inSeconds ? ms / 1_000 + (ms % 1_000 >= 500 ? 1 : 0) : ms);
    }

    private static RespValue expire(Tx tx, Args args, String name, boolean inSeconds, boolean isRelative)
            throws CommandException {
        boolean ifNever = false;
        boolean ifExpiring = false;
        boolean ifLater = false;
        boolean ifEarlier = false;
        for (int i = 3; i < args.count(); i++) {
            switch (args.option(i)) {
                case "NX" -> ifNever = true;
                case "XX" -> ifExpiring = true;
                case "GT" -> ifLater = true;
                case "LT" -> ifEarlier = true;
                default -> throw new CommandException("ERR Unsupported option " + shortened(args.get(i)));
            }
        }
        if (ifNever && (ifExpiring || ifLater || ifEarlier)) {
            throw new CommandException("ERR NX and XX, GT or LT options at the same time are not compatible");
        }
        if (ifLater && ifEarlier) {
            throw new CommandException("ERR GT and LT options at the same time are not compatible");
        }
        long deadline = Deadline.of(args.integer(2), inSeconds, isRelative, tx.timeMs(), name);

        Key key = args.key(1);
        long old = tx.deadlineMs(key);
        boolean expires = old != View.NO_DEADLINE;
        if (!expires && !tx.contains(key)
                || ifNever && expires
                || ifExpiring && !expires
                || ifLater && deadline <= old
                || ifEarlier && deadline >= old) {
            return NO;
        }
        Deadline.set(tx, key, deadline);
        return YES;
    }

    /** Returns the text before the first zero, as in Redis. */
    private static String shortened(byte[] option) {
        int length = 0;
        while (length < Math.min(option.length, MAX_OPTION_BYTES) && option[length] != 0) {
            length++;
        }
        return new String(option, 0, length, StandardCharsets.UTF_8);
    }

    private static RespValue persist(Tx tx, Args args) {
        Key key = args.key(1);
        if (tx.deadlineMs(key) == View.NO_DEADLINE) {
            return NO;
        }
        tx.expireAt(key, View.NO_DEADLINE);
        return YES;
    }
}

package io.raftkv.kvserver.command.string;

import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Deadline;
import io.raftkv.kvserver.command.Errors;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.Tx;
import io.raftkv.kvserver.engine.View;
import io.raftkv.protocol.Feature;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * The options of SET, MSETEX and GETEX. Options of one kind exclude each other. If an option is repeated, the last one counts.
 *
 * <p>Threads: one.
 */
final class SetOptions {
    private static final String NONE = "";
    private static final byte[] NO_VALUE = {};

    /** NX, XX, or one that {@link #comparesValue}. */
    private String condition = NONE;
    /** What the value is compared with. */
    private byte[] compared = NO_VALUE;

    private boolean returnsOld;
    /** KEEPTTL, PERSIST, or the unit of {@link #time}. */
    private String expiry = NONE;

    private byte[] time = NO_VALUE;

    private SetOptions() {}

    /** Parses {@code [NX | XX | IFEQ value | IFNE value | IFDEQ digest | IFDNE digest] [GET] [EX | PX | EXAT | PXAT time | KEEPTTL]}. */
    static SetOptions ofSet(Args args) throws CommandException {
        return parse(args, 3, true);
    }

    /** Parses {@code [NX | XX] [EX | PX | EXAT | PXAT time | KEEPTTL]}. */
    static SetOptions ofMsetex(Args args, int first) throws CommandException {
        return parse(args, first, false);
    }

    private static SetOptions parse(Args args, int first, boolean hasOneKey) throws CommandException {
        SetOptions options = new SetOptions();
        for (int i = first; i < args.count(); i++) {
            String option = args.option(i);
            if (!hasOneKey && option.equals("GET")) {
                throw new CommandException(Errors.SYNTAX);
            } else if (hasOneKey && comparesValue(option, args.level())) {
                options.condition = either(options.condition, option);
                options.compared = argument(args, ++i);
                continue;
            }
            switch (option) {
                case "NX", "XX" -> options.condition = either(options.condition, option);
                case "GET" -> options.returnsOld = true;
                case "KEEPTTL" -> options.expiry = either(options.expiry, option);
                default -> options.readTime(option, args, ++i);
            }
        }
        return options;
    }

    /** Parses {@code [EX | PX | EXAT | PXAT time | PERSIST]}. */
    static SetOptions ofGetex(Args args) throws CommandException {
        SetOptions options = new SetOptions();
        for (int i = 2; i < args.count(); i++) {
            String option = args.option(i);
            if (option.equals("PERSIST")) {
                options.expiry = either(options.expiry, option);
            } else {
                options.readTime(option, args, ++i);
            }
        }
        return options;
    }

    private void readTime(String option, Args args, int index) throws CommandException {
        if (!Deadline.isUnit(option)) {
            throw new CommandException(Errors.SYNTAX);
        }
        expiry = either(expiry, option);
        time = argument(args, index);
    }

    private static String either(String before, String option) throws CommandException {
        if (!before.equals(NONE) && !before.equals(option)) {
            throw new CommandException(Errors.SYNTAX);
        }
        return option;
    }

    private static byte[] argument(Args args, int index) throws CommandException {
        if (index == args.count()) {
            throw new CommandException(Errors.SYNTAX);
        }
        return args.get(index);
    }

    /** Returns the deadline of a key after the command. */
    private long deadlineMs(View view, Key key, String command) throws CommandException {
        return switch (expiry) {
            case NONE, "PERSIST" -> View.NO_DEADLINE;
            case "KEEPTTL" -> view.deadlineMs(key);
            default -> Deadline.parse(expiry, time, view.timeMs(), command);
        };
    }

    RespValue set(Tx tx, Key key, byte[] value) throws CommandException {
        long deadline = deadlineMs(tx, key, "set");
        RespValue old = returnsOld ? StringCommands.bulkOrNil(tx.get(key)) : RespValue.nil();
        boolean isSet = isMet(tx, key, condition, compared);
        if (isSet) {
            store(tx, key, value, deadline);
        }
        return isSet && !returnsOld ? RespValue.ok() : old;
    }

    private static void store(Tx tx, Key key, byte[] value, long deadline) {
        tx.set(key, value);
        if (deadline != View.NO_DEADLINE) {
            Deadline.set(tx, key, deadline);
        }
    }

    /** Sets the keys and values in the arguments {@code [from, to)} if all keys meet the condition. Returns whether they do. */
    boolean setAll(Tx tx, Args args, int from, int to) throws CommandException {
        deadlineMs(tx, args.key(from), "msetex"); // A wrong time is an error in any case.
        for (int i = from; i < to; i += 2) {
            if (!isMet(tx, args.key(i), condition, compared)) {
                return false;
            }
        }
        for (int i = from; i < to; i += 2) {
            store(tx, args.key(i), args.get(i + 1), deadlineMs(tx, args.key(i), "msetex"));
        }
        return true;
    }

    /** See {@link StringCommands#conditionOfMsetex}. */
    String checkedCondition(long nowMs) throws CommandException {
        if (Deadline.isUnit(expiry)) {
            Deadline.parse(expiry, time, nowMs, "msetex");
        }
        return condition;
    }

    /** Returns whether an option of SET or DELEX compares the old value or its digest with an argument. */
    static boolean comparesValue(String option, int level) {
        return switch (option) {
            case "IFEQ", "IFNE" -> true;
            case "IFDEQ", "IFDNE" -> Feature.REDIS_7.isIn(level);
            default -> false;
        };
    }

    /** Returns whether a key meets the condition of SET or DELEX. */
    static boolean isMet(View view, Key key, String condition, byte[] compared) throws CommandException {
        return switch (condition) {
            case "NX" -> !view.contains(key);
            case "XX" -> view.contains(key);
            case "IFEQ" -> isEqual(view, key, compared);
            case "IFNE" -> !isEqual(view, key, compared);
            case "IFDEQ" -> hasDigest(view, key, compared);
            case "IFDNE" -> !hasDigest(view, key, compared);
            default -> true;
        };
    }

    private static boolean isEqual(View view, Key key, byte[] value) {
        return view.length(key) == value.length && Arrays.equals(view.get(key), value);
    }

    private static boolean hasDigest(View view, Key key, byte[] digest) throws CommandException {
        byte[] value = view.get(key);
        if (value == null) {
            return false;
        } else if (digest.length != 2 * Long.BYTES) {
            throw new CommandException("ERR must be exactly 16 hexadecimal characters");
        }
        return new String(digest, StandardCharsets.ISO_8859_1).equalsIgnoreCase(StringCommands.digest(value));
    }

    RespValue getex(Tx tx, Key key) throws CommandException {
        byte[] value = tx.get(key);
        if (value == null) {
            return RespValue.nil();
        }
        long deadline = deadlineMs(tx, key, "getex");
        if (!expiry.equals(NONE) && deadline != tx.deadlineMs(key)) {
            Deadline.set(tx, key, deadline);
        }
        return RespValue.bulk(value);
    }
}

package io.raftkv.kvserver.command.string;

import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Deadline;
import io.raftkv.kvserver.command.Decimal;
import io.raftkv.kvserver.command.Errors;
import io.raftkv.kvserver.command.FloatingNumber;
import io.raftkv.kvserver.command.KeyEvents;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.Tx;
import io.raftkv.kvserver.engine.View;
import io.raftkv.protocol.Feature;
import io.raftkv.resp.RespValue;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One INCREX, which increments a number within bounds, and sets its time to live. A result out of bounds changes nothing, or becomes the
 * bound after {@code SATURATE}. The reply has the value and the increment that was applied.
 *
 * <p>Threads: one.
 */
final class BoundedIncrement {

    private final Tx tx;
    private final Args args;
    private final Key key;

    // The indexes of the values of options; 0 if an option is absent.
    private int increment;
    private int lower;
    private int upper;
    private int time;

    private boolean isFloat;
    private boolean saturates;
    private boolean persists;

    /** Whether only a key without a deadline gets one. */
    private boolean keepsDeadline;

    private BoundedIncrement(Tx tx, Args args) {
        this.tx = tx;
        this.args = args;
        this.key = args.key(1);
    }

    static Command row(int number) {
        return Command.write(number, "increx", (tx, args) -> new BoundedIncrement(tx, args).run())
                .events(KeyEvents.prepared(BoundedIncrement::events))
                .since(Feature.REDIS_8);
    }

    private RespValue run() throws CommandException {
        for (int i = 2; i < args.count(); i++) {
            String option = args.option(i);
            boolean hasValue = i + 1 < args.count();
            if ((option.equals("BYINT") || option.equals("BYFLOAT")) && hasValue && increment == 0) {
                increment = ++i;
                isFloat = option.equals("BYFLOAT");
                checkIncrement();
            } else if (option.equals("LBOUND") && hasValue && lower == 0) {
                lower = ++i;
            } else if (option.equals("UBOUND") && hasValue && upper == 0) {
                upper = ++i;
            } else if (Deadline.isUnit(option) && hasValue && time == 0 && !persists) {
                time = ++i;
            } else if (option.equals("PERSIST") && time == 0 && !persists && !keepsDeadline) {
                persists = true;
            } else if (option.equals("ENX") && !persists && !keepsDeadline) {
                keepsDeadline = true;
            } else if (option.equals("SATURATE") && !saturates) {
                saturates = true;
            } else {
                throw new CommandException(Errors.SYNTAX);
            }
        }
        return isFloat ? addFloat() : addInteger();
    }

    private void checkIncrement() throws CommandException {
        if (!isFloat) {
            integer(increment, "Increment", 1);
        } else if (floating(increment, "Increment", FloatingNumber.ZERO).isInfinite()) {
            throw new CommandException("ERR BYFLOAT increment cannot be Infinity");
        }
    }

    private long integer(int index, String name, long absent) throws CommandException {
        return index == 0
                ? absent
                : Decimal.parse(args.get(index), "ERR " + name + " is not an integer or out of range");
    }

    private FloatingNumber floating(int index, String name, FloatingNumber absent) throws CommandException {
        return index == 0 ? absent : FloatingNumber.read(tx, args.get(index), "ERR " + name + " is not a valid float");
    }

    private RespValue addInteger() throws CommandException {
        long min = integer(lower, "LBOUND", Long.MIN_VALUE);
        long max = integer(upper, "UBOUND", Long.MAX_VALUE);
        long deadline = check(min > max);
        byte[] old = StringCommands.number(tx, key, Decimal.MAX_DIGITS, Errors.NOT_AN_INTEGER);
        BigInteger before = BigInteger.valueOf(old == null ? 0 : Decimal.parse(old));
        BigInteger sum = before.add(BigInteger.valueOf(integer(increment, "Increment", 1)));
        BigInteger after = sum.max(BigInteger.valueOf(min)).min(BigInteger.valueOf(max));
        if (!after.equals(sum) && !saturates) {
            return RespValue.array(RespValue.integer(before.longValue()), RespValue.integer(0));
        }
        BigInteger applied = after.subtract(before);
        if (applied.bitLength() >= Long.SIZE) {
            throw new CommandException("ERR applied increment would overflow");
        }
        store(old, Decimal.bytesOf(after.longValue()), deadline);
        return RespValue.array(RespValue.integer(after.longValue()), RespValue.integer(applied.longValue()));
    }

    private RespValue addFloat() throws CommandException {
        FloatingNumber min = floating(lower, "LBOUND", FloatingNumber.MAX.negate());
        FloatingNumber max = floating(upper, "UBOUND", FloatingNumber.MAX);
        long deadline = check(min.isAbove(max));
        byte[] old = StringCommands.number(tx, key, FloatingNumber.MAX_CHARS, FloatingNumber.NO_FLOAT);
        FloatingNumber before =
                old == null ? FloatingNumber.ZERO : FloatingNumber.read(tx, old, FloatingNumber.NO_FLOAT);
        if (before.isInfinite()) {
            throw new CommandException("ERR value cannot be Infinity");
        }
        FloatingNumber sum = before.sum(floating(increment, "Increment", FloatingNumber.ZERO));
        FloatingNumber after = sum.isAbove(max) ? max : min.isAbove(sum) ? min : sum;
        if ((sum.isInfinite() || sum.isAbove(max) || min.isAbove(sum)) && !saturates) {
            return RespValue.array(reply(before), reply(FloatingNumber.ZERO));
        }
        FloatingNumber applied = after.isInfinite() ? after : after.sum(before.negate());
        if (applied.isInfinite()) {
            throw new CommandException("ERR applied increment would be Infinity");
        }
        store(old, after.bytes(), deadline);
        return RespValue.array(reply(after), reply(applied));
    }

    private RespValue reply(FloatingNumber number) {
        String digits = new String(number.bytes(), StandardCharsets.ISO_8859_1);
        return args.has(Feature.KEPT_RESULTS)
                ? RespValue.DecimalText.marked(digits)
                : new RespValue.DecimalText(digits);
    }

    /** Checks the options together. Returns the deadline of the key after the command. */
    private long check(boolean areBoundsSwapped) throws CommandException {
        if (areBoundsSwapped) {
            throw new CommandException("ERR LBOUND can't be greater than UBOUND");
        } else if (keepsDeadline && time == 0) {
            throw new CommandException("ERR ENX flag requires an expiration");
        }
        long old = tx.deadlineMs(key);
        if (time == 0) {
            return persists ? View.NO_DEADLINE : old;
        }
        long deadline = Deadline.parse(args.option(time - 1), args.get(time), tx.timeMs(), "increx");
        return keepsDeadline && old != View.NO_DEADLINE ? old : deadline;
    }

    private void store(byte @Nullable [] old, byte[] text, long deadline) {
        StringCommands.replace(tx, key, old, text);
        if (deadline != tx.deadlineMs(key)) {
            Deadline.set(tx, key, deadline);
        }
    }

    private static KeyEvents.Reporter events(View before, byte[][] words) {
        Key key = Key.of(words[1]);
        boolean hadDeadline = before.deadlineMs(key) != View.NO_DEADLINE;
        List<String> options =
                Arrays.stream(words, 2, words.length).map(Args::option).toList();
        return (events, args) -> {
            if (!events.after().contains(key)) {
                events.deleted(args[1]);
                return;
            }
            events.as(options.contains("BYFLOAT") ? "incrbyfloat" : "incrby");
            if (hadDeadline && options.contains("PERSIST")) {
                events.as("persist");
            } else if (options.stream().anyMatch(Deadline::isUnit) && !(hadDeadline && options.contains("ENX"))) {
                events.as("expire");
            }
        };
    }
}

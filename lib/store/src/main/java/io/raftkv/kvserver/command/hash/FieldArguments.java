package io.raftkv.kvserver.command.hash;

import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Decimal;
import io.raftkv.kvserver.command.Errors;
import io.raftkv.kvserver.engine.View;
import io.raftkv.protocol.Feature;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * The arguments of the commands that name fields behind the word {@code FIELDS}. The texts of the errors are those of Redis, which differ
 * between these commands.
 *
 * @param words the fields; in HSETEX each with its value
 * @param options those without an argument, in upper case
 * @param deadlineMs {@link View#NO_DEADLINE} if none is given
 */
record FieldArguments(List<byte[]> words, Set<String> options, long deadlineMs) {
    /** The limit of Redis, in the year 4199. */
    private static final long MAX_DEADLINE_MS = (1L << 46) - 1;

    private static final Set<String> TIMES = Set.of("EX", "PX", "EXAT", "PXAT");
    private static final Set<String> CONDITIONS = Set.of("NX", "XX", "GT", "LT");
    private static final String TWICE = "ERR FIELDS keyword specified multiple times";
    private static final String MISSING = "ERR missing FIELDS argument";

    boolean has(String option) {
        return options.contains(option);
    }

    /** Reads {@code key FIELDS count field...}. */
    static List<byte[]> onlyFields(Args args) throws CommandException {
        if (!args.is(2, "FIELDS")) {
            throw new CommandException("ERR Mandatory argument FIELDS is missing or not at the right position");
        } else if (count(args, 3, "ERR Number of fields must be a positive integer") != args.count() - 4) {
            throw new CommandException("ERR The `numfields` parameter must match the number of arguments");
        }
        return Arrays.asList(args.all()).subList(4, args.count());
    }

    /**
     * Reads the arguments of HEXPIRE and its relatives.
     *
     * @param unit the option of SET that means the same
     */
    static FieldArguments ofExpire(Args args, String name, String unit, long nowMs) throws CommandException {
        long deadlineMs = deadline(args, 2, name, unit, nowMs);
        List<byte[]> fields = null;
        Set<String> options = new TreeSet<>();
        for (int i = 3; i < args.count(); i++) {
            String option = args.option(i);
            if (option.equals("FIELDS")) {
                if (fields != null || i + 2 >= args.count()) {
                    throw new CommandException(
                            fields != null ? TWICE : "ERR FIELDS requires at least numfields and one field argument");
                }
                fields = fields(args, i, 1, "ERR Parameter `numFields` should be greater than 0");
                i += 1 + fields.size();
            } else if (CONDITIONS.contains(option)) {
                options.add(option);
            } else {
                throw unknown(args, i);
            }
        }
        if (fields == null || options.size() > 1) {
            throw new CommandException(fields == null ? MISSING : "ERR Multiple condition flags specified");
        }
        return new FieldArguments(fields, options, deadlineMs);
    }

    /** Reads the arguments of HGETEX or HSETEX. The latter has NX and XX in Valkey. */
    static FieldArguments ofAccess(Args args, boolean sets, long nowMs) throws CommandException {
        String name = sets ? "hsetex" : "hgetex";
        String noTime = sets ? "KEEPTTL" : "PERSIST";
        List<byte[]> fields = null;
        Set<String> options = new TreeSet<>();
        long deadlineMs = View.NO_DEADLINE;
        for (int i = 2; i < args.count(); i++) {
            String option = args.option(i);
            if (option.equals("FIELDS")) {
                if (fields != null || i + (args.has(Feature.FIELD_COUNT_ERRORS) ? 1 : 2) >= args.count()) {
                    throw new CommandException(fields != null ? TWICE : Errors.wrongArguments(name));
                }
                fields = fields(args, i, sets ? 2 : 1, "ERR invalid number of fields");
                i += 1 + fields.size();
            } else if (TIMES.contains(option) || option.equals(noTime)) {
                if (deadlineMs != View.NO_DEADLINE || !options.add(noTime)) {
                    throw new CommandException(
                            "ERR Only one of EX, PX, EXAT, PXAT or " + noTime + " arguments can be specified");
                } else if (!option.equals(noTime)) {
                    options.remove(noTime);
                    deadlineMs = deadline(args, ++i, name, option, nowMs);
                }
            } else if (sets && option.matches("F?(NX|XX)")) {
                String prefix = option.substring(0, option.length() - 2);
                if (options.contains(prefix + "NX") || options.contains(prefix + "XX")) {
                    throw new CommandException(
                            "ERR Only one of " + prefix + "XX or " + prefix + "NX arguments can be specified");
                }
                options.add(option);
            } else {
                throw unknown(args, i);
            }
        }
        if (fields == null) {
            throw new CommandException(MISSING);
        }
        return new FieldArguments(fields, options, deadlineMs);
    }

    private static CommandException unknown(Args args, int at) {
        byte[] word = args.get(at);
        return new CommandException("ERR unknown argument: "
                + new String(word, 0, Math.min(word.length, 128), StandardCharsets.UTF_8).replaceAll("[\r\n]", " "));
    }

    /** @param at the place of the word FIELDS */
    private static List<byte[]> fields(Args args, int at, int width, String noCount) throws CommandException {
        long count = count(args, at + 1, noCount);
        if (count > (args.count() - at - 2) / width) {
            throw new CommandException("ERR wrong number of arguments");
        }
        return Arrays.asList(args.all()).subList(at + 2, at + 2 + (int) count * width);
    }

    private static long count(Args args, int at, String error) throws CommandException {
        long count = Decimal.parse(args.get(at), error);
        if (count < 1) {
            throw new CommandException(error);
        }
        return count;
    }

    private static long deadline(Args args, int at, String name, String unit, long nowMs) throws CommandException {
        if (at == args.count()) {
            throw new CommandException("ERR missing expire time");
        }
        long time = args.integer(at);
        long factor = unit.startsWith("E") ? 1_000 : 1;
        long base = unit.endsWith("AT") ? 0 : nowMs;
        if (time < 0) {
            throw new CommandException("ERR invalid expire time, must be >= 0");
        } else if (time > (MAX_DEADLINE_MS - base) / factor) {
            throw new CommandException("ERR invalid expire time in '" + name + "' command");
        }
        return base + time * factor;
    }
}

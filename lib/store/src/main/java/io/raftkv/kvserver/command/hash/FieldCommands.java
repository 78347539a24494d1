package io.raftkv.kvserver.command.hash;

import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.KeyEvents;
import io.raftkv.kvserver.command.string.StringCommands;
import io.raftkv.kvserver.engine.Tx;
import io.raftkv.kvserver.engine.View;
import io.raftkv.protocol.Feature;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Stream;

/** The commands on the deadlines of the fields of a hash, and HGETDEL. */
public final class FieldCommands {
    // The replies for a field.
    private static final int NO_FIELD = -2;
    private static final int NO_DEADLINE = -1;
    private static final int NOT_MET = 0;
    private static final int CHANGED = 1;
    private static final int DELETED = 2;

    private FieldCommands() {}

    public static List<Command> rows() {
        return Stream.of(
                        expiring(342, "hexpire", "EX"),
                        expiring(343, "hpexpire", "PX"),
                        expiring(344, "hexpireat", "EXAT"),
                        expiring(345, "hpexpireat", "PXAT"),
                        Command.read(346, "httl", (view, args) -> times(view, args, view.timeMs(), 1_000)),
                        Command.read(347, "hpttl", (view, args) -> times(view, args, view.timeMs(), 1)),
                        Command.read(348, "hexpiretime", (view, args) -> times(view, args, 0, 1_000)),
                        Command.read(349, "hpexpiretime", (view, args) -> times(view, args, 0, 1)),
                        Command.write(350, "hpersist", FieldCommands::hpersist),
                        Command.write(351, "hgetdel", FieldCommands::hgetdel).returnsValue(args -> true),
                        Command.write(352, "hgetex", FieldCommands::hgetex)
                                .returnsValue(args -> true)
                                .events((events, args) ->
                                        events.as(commandFor(access(events, args, false), events, "hpersist"))),
                        Command.write(353, "hsetex", FieldCommands::hsetex).events(FieldCommands::hsetexEvents))
                .map(command -> command.since(Feature.FIELD_DEADLINES))
                .toList();
    }

    private static Command expiring(int number, String name, String unit) {
        return Command.write(number, name, (tx, args) -> expire(tx, args, name, unit))
                .events((events, args) -> {
                    try {
                        events.as(commandFor(
                                FieldArguments.ofExpire(
                                        new Args(args, FeatureLevel.NEWEST, 0),
                                        name,
                                        unit,
                                        events.after().timeMs()),
                                events,
                                name));
                    } catch (CommandException e) {
                        throw new IllegalStateException("a command with wrong arguments has changed a key", e);
                    }
                });
    }

    private static RespValue each(List<byte[]> fields, Function<byte[], RespValue> reply) {
        List<RespValue> replies = new ArrayList<>(fields.size());
        fields.forEach(field -> replies.add(reply.apply(field)));
        return RespValue.array(replies);
    }

    /** Changes each field that exists, and returns the replies. */
    private static RespValue change(
            Tx tx, Args args, List<byte[]> fields, RespValue missing, BiFunction<Hash, byte[], RespValue> change) {
        if (!tx.contains(args.key(1))) {
            return each(fields, field -> missing);
        }
        Hash hash = Hash.change(tx, args.key(1), args.level());
        RespValue replies = each(fields, field -> hash.contains(field) ? change.apply(hash, field) : missing);
        hash.save();
        return replies;
    }

    private static RespValue expire(Tx tx, Args args, String name, String unit) throws CommandException {
        Hash before = Hash.of(tx, args.key(1));
        FieldArguments parsed = FieldArguments.ofExpire(args, name, unit, tx.timeMs());
        before.checkRoom(List.of(), 1, true);
        return change(
                tx,
                args,
                parsed.words(),
                RespValue.integer(NO_FIELD),
                (hash, field) -> RespValue.integer(
                        isMet(parsed, hash.deadlineMs(field))
                                ? setDeadline(hash, field, parsed.deadlineMs(), tx)
                                : NOT_MET));
    }

    private static boolean isMet(FieldArguments parsed, long oldMs) {
        return !(parsed.has("NX") && oldMs != View.NO_DEADLINE
                || parsed.has("XX") && oldMs == View.NO_DEADLINE
                || parsed.has("GT") && parsed.deadlineMs() <= oldMs
                || parsed.has("LT") && parsed.deadlineMs() >= oldMs);
    }

    private static int setDeadline(Hash hash, byte[] field, long deadlineMs, View view) {
        if (deadlineMs <= view.timeMs()) {
            hash.remove(field);
            return DELETED;
        }
        hash.expireAt(field, deadlineMs);
        return CHANGED;
    }

    /** As in Redis, a part of a second counts as a whole one. */
    private static RespValue times(View view, Args args, long sinceMs, int unitMs) throws CommandException {
        Hash hash = Hash.of(view, args.key(1));
        return each(FieldArguments.onlyFields(args), field -> {
            long deadlineMs = hash.deadlineMs(field);
            return RespValue.integer(
                    deadlineMs != View.NO_DEADLINE
                            ? (deadlineMs - sinceMs - 1) / unitMs + 1
                            : hash.contains(field) ? NO_DEADLINE : NO_FIELD);
        });
    }

    private static RespValue hpersist(Tx tx, Args args) throws CommandException {
        Hash.of(tx, args.key(1)); // The type is checked before the arguments.
        return change(
                tx,
                args,
                FieldArguments.onlyFields(args),
                RespValue.integer(NO_FIELD),
                (hash, field) -> RespValue.integer(
                        hash.deadlineMs(field) == View.NO_DEADLINE
                                ? NO_DEADLINE
                                : setDeadline(hash, field, View.NO_DEADLINE, tx)));
    }

    private static RespValue hgetdel(Tx tx, Args args) throws CommandException {
        Hash before = Hash.of(tx, args.key(1));
        List<byte[]> fields = FieldArguments.onlyFields(args);
        allocate(tx, args, before, fields);
        return change(tx, args, fields, RespValue.nil(), (hash, field) -> {
            RespValue value = StringCommands.bulkOrNil(hash.get(field));
            hash.remove(field);
            return value;
        });
    }

    /** Counts the memory of the reply before the first change. */
    private static void allocate(Tx tx, Args args, Hash hash, List<byte[]> fields) {
        long bytes = 0;
        long padding = 0;
        for (byte[] field : fields) {
            long length = hash.length(field);
            bytes += length;
            padding += args.padding(length);
        }
        tx.allocate(bytes + padding, bytes);
        tx.keepNoRows();
    }

    private static RespValue hgetex(Tx tx, Args args) throws CommandException {
        Hash before = Hash.of(tx, args.key(1));
        FieldArguments parsed = FieldArguments.ofAccess(args, false, tx.timeMs());
        boolean hasDeadline = parsed.deadlineMs() != View.NO_DEADLINE;
        before.checkRoom(List.of(), 1, hasDeadline);
        allocate(tx, args, before, parsed.words());
        return change(tx, args, parsed.words(), RespValue.nil(), (hash, field) -> {
            RespValue value = StringCommands.bulkOrNil(hash.get(field));
            if (hasDeadline || parsed.has("PERSIST")) {
                setDeadline(hash, field, parsed.deadlineMs(), tx);
            }
            return value;
        });
    }

    private static RespValue hsetex(Tx tx, Args args) throws CommandException {
        FieldArguments parsed = FieldArguments.ofAccess(args, true, tx.timeMs());
        List<byte[]> words = parsed.words();
        Hash before = Hash.of(tx, args.key(1));
        boolean isMet = !parsed.has(before.isAbsent() ? "XX" : "NX");
        for (int i = 0; isMet && i < words.size() && (parsed.has("FNX") || parsed.has("FXX")); i += 2) {
            isMet = before.contains(words.get(i)) == parsed.has("FXX");
        }
        if (!isMet) {
            return RespValue.integer(0);
        }
        before.checkRoom(words, 2, parsed.deadlineMs() != View.NO_DEADLINE);
        boolean hasPassed = parsed.deadlineMs() <= tx.timeMs();
        Hash hash = Hash.change(tx, args.key(1), args.level());
        for (int i = 0; i < words.size(); i += 2) {
            byte[] field = words.get(i);
            if (hasPassed) {
                hash.put(field, new byte[0], View.NO_DEADLINE); // So the key has changed, and gets its events.
                hash.remove(field);
            } else {
                hash.put(field, words.get(i + 1), parsed.has("KEEPTTL") ? hash.deadlineMs(field) : parsed.deadlineMs());
            }
        }
        hash.save();
        return RespValue.integer(1);
    }

    private static FieldArguments access(KeyEvents events, byte[][] args, boolean sets) {
        try {
            return FieldArguments.ofAccess(
                    new Args(args, FeatureLevel.NEWEST, 0), sets, events.after().timeMs());
        } catch (CommandException e) {
            throw new IllegalStateException("a command with wrong arguments has changed a key", e);
        }
    }

    /** Returns the command whose event says what has happened to the fields. */
    private static String commandFor(FieldArguments parsed, KeyEvents events, String withoutDeadline) {
        long deadlineMs = parsed.deadlineMs();
        return deadlineMs == View.NO_DEADLINE
                ? withoutDeadline
                : deadlineMs <= events.after().timeMs() ? "hdel" : "hexpire";
    }

    private static void hsetexEvents(KeyEvents events, byte[][] args) {
        events.report('h', "hset", args[1]);
        FieldArguments parsed = access(events, args, true);
        if (parsed.deadlineMs() != View.NO_DEADLINE) {
            events.as(commandFor(parsed, events, "hset"));
        }
    }
}

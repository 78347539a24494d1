package io.raftkv.kvserver.command.set;

import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Decimal;
import io.raftkv.kvserver.command.Errors;
import io.raftkv.kvserver.command.KeyEvents;
import io.raftkv.kvserver.command.Members;
import io.raftkv.kvserver.command.ReplyOrder;
import io.raftkv.kvserver.command.ScanRequest;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.Tx;
import io.raftkv.kvserver.engine.Type;
import io.raftkv.kvserver.engine.View;
import io.raftkv.protocol.Feature;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/** The commands on sets, which are {@link Members} without values. The order of the members is not that of Redis. */
public final class SetCommands {
    private static final RespValue EMPTY_SET = new RespValue.SetValue(List.of());

    private SetCommands() {}

    public static List<Command> rows() {
        return List.of(
                Command.read(110, "scard", SetCommands::scard).since(Feature.REDIS_7),
                Command.read(111, "sismember", SetCommands::sismember).since(Feature.REDIS_7),
                Command.read(112, "smismember", SetCommands::smismember).since(Feature.REDIS_7),
                Command.readValues(113, "smembers", (view, args) -> combine(view, args, SetOperation.UNION))
                        .since(Feature.REDIS_7),
                Command.read(114, "srandmember", SetCommands::srandmember)
                        .replyBytes((view, args) -> Members.randomBytes(
                                view, args.key(1), set(view, args).size(), args.count() == 2 ? 1 : args.integer(2)))
                        .since(Feature.REDIS_7),
                Command.read(115, "sscan", SetCommands::sscan)
                        .replyBytes((view, args) -> Math.min(view.bytes(args.key(1)), ScanRequest.MAX_REPLY_BYTES))
                        .since(Feature.REDIS_7),
                Command.readValues(116, "sunion", (view, args) -> combine(view, args, SetOperation.UNION))
                        .since(Feature.REDIS_7),
                Command.read(117, "sinter", (view, args) -> combine(view, args, SetOperation.INTERSECTION))
                        .replyBytes(SetCommands::smallestBytes)
                        .since(Feature.REDIS_7),
                Command.read(118, "sintercard", SetCommands::sintercard).since(Feature.REDIS_7),
                Command.read(119, "sdiff", (view, args) -> combine(view, args, SetOperation.DIFFERENCE))
                        .replyBytes((view, args) -> view.bytes(args.key(1)))
                        .since(Feature.REDIS_7),
                Command.write(120, "sadd", SetCommands::sadd).since(Feature.REDIS_7),
                Command.write(121, "srem", SetCommands::srem).since(Feature.REDIS_7),
                Command.write(122, "spop", SetCommands::spop)
                        .returnsValue(args -> true)
                        .since(Feature.REDIS_7),
                Command.write(123, "smove", SetCommands::smove)
                        .events(SetCommands::smoveEvents)
                        .since(Feature.REDIS_7),
                Command.write(124, "sunionstore", (tx, args) -> store(tx, args, SetOperation.UNION))
                        .since(Feature.REDIS_7),
                Command.write(125, "sinterstore", (tx, args) -> store(tx, args, SetOperation.INTERSECTION))
                        .since(Feature.REDIS_7),
                Command.write(126, "sdiffstore", (tx, args) -> store(tx, args, SetOperation.DIFFERENCE))
                        .since(Feature.REDIS_7));
    }

    private static Members set(View view, Args args) {
        return Members.of(view, args.key(1), Type.SET);
    }

    /** Returns the sets of the keys {@code [from, to)} among the arguments. */
    private static List<Members> sets(View view, Args args, int from, int to) {
        List<Members> sets = new ArrayList<>(to - from);
        for (int i = from; i < to; i++) {
            sets.add(Members.of(view, args.key(i), Type.SET));
        }
        return sets;
    }

    private static RespValue scard(View view, Args args) {
        return RespValue.integer(set(view, args).size());
    }

    private static RespValue sismember(View view, Args args) {
        return has(set(view, args), args.get(2));
    }

    private static RespValue smismember(View view, Args args) {
        Members set = set(view, args);
        List<RespValue> found = new ArrayList<>(args.count() - 2);
        for (int i = 2; i < args.count(); i++) {
            found.add(has(set, args.get(i)));
        }
        return RespValue.array(found);
    }

    private static RespValue has(Members set, byte[] member) {
        return RespValue.integer(set.contains(member) ? 1 : 0);
    }

    private static RespValue srandmember(View view, Args args) throws CommandException {
        if (args.count() > 3) {
            throw new CommandException(Errors.SYNTAX);
        }
        long count = args.count() == 2 ? 1 : args.integer(2, -Long.MAX_VALUE, Long.MAX_VALUE);
        Members set = set(view, args);
        List<RespValue> random = new ArrayList<>();
        if (!set.isEmpty()) {
            set.random(view, args.random(), count, at -> random.add(RespValue.bulk(at.member())));
        }
        if (args.count() > 2) {
            return RespValue.array(random);
        }
        return random.isEmpty() ? RespValue.nil() : random.get(0);
    }

    private static RespValue combine(View view, Args args, SetOperation operation) {
        List<RespValue> members = collect(view, args, 1, operation, RespValue::bulk, args.newItems(view));
        return new RespValue.SetValue(args.has(Feature.REDIS_8) ? ReplyOrder.ofSet(members) : members);
    }

    private static RespValue sscan(View view, Args args) throws CommandException {
        RespValue page = ScanRequest.members(view, args, Type.SET, false);
        return args.has(Feature.REDIS_8) ? ReplyOrder.ofSetPage(page) : page;
    }

    /** Fills and returns {@code result}, for the keys from the argument {@code first} on. */
    private static <T> List<T> collect(
            View view, Args args, int first, SetOperation operation, Function<byte[], T> item, List<T> result) {
        view.keepNoRows();
        operation.run(sets(view, args, first, args.count()), member -> {
            view.allocate(member.length);
            return result.add(item.apply(member));
        });
        return result;
    }

    /** Returns the bytes of the smallest value. An intersection is not larger. */
    private static long smallestBytes(View view, Args args) {
        long bytes = Long.MAX_VALUE;
        for (int i = 1; i < args.count(); i++) {
            bytes = Math.min(bytes, view.bytes(args.key(i)));
        }
        return bytes;
    }

    private static RespValue sintercard(View view, Args args) throws CommandException {
        String noKeys = "ERR numkeys should be greater than 0";
        long keys = positive(args.get(1), noKeys);
        if (keys == 0 || keys > args.count() - 2) {
            throw new CommandException(keys == 0 ? noKeys : "ERR Number of keys can't be greater than number of args");
        }
        int end = 2 + (int) keys;
        long limit = 0;
        for (int i = end; i < args.count(); i += 2) {
            if (!args.is(i, "LIMIT") || i + 1 == args.count()) {
                throw new CommandException(Errors.SYNTAX);
            }
            limit = positive(args.get(i + 1), "ERR LIMIT can't be negative");
        }
        long most = limit == 0 ? Long.MAX_VALUE : limit;
        long[] count = {0};
        view.keepNoRows();
        SetOperation.INTERSECTION.run(sets(view, args, 2, end), member -> ++count[0] < most);
        return RespValue.integer(count[0]);
    }

    private static long positive(byte[] number, String error) throws CommandException {
        long value = Decimal.parse(number, error);
        if (value < 0) {
            throw new CommandException(error);
        }
        return value;
    }

    private static RespValue sadd(Tx tx, Args args) {
        Members set = Members.change(tx, args.key(1), Type.SET);
        int added = 0;
        for (int i = 2; i < args.count(); i++) {
            added += set.add(args.get(i)) ? 1 : 0;
        }
        return RespValue.integer(added);
    }

    private static RespValue srem(Tx tx, Args args) {
        if (set(tx, args).isEmpty()) {
            return RespValue.integer(0);
        }
        Members set = Members.change(tx, args.key(1), Type.SET);
        int removed = 0;
        for (int i = 2; i < args.count(); i++) {
            removed += set.remove(args.get(i)) ? 1 : 0;
        }
        return RespValue.integer(removed);
    }

    private static RespValue spop(Tx tx, Args args) throws CommandException {
        if (args.count() > 3) {
            throw new CommandException(Errors.SYNTAX);
        }
        boolean isSingle = args.count() == 2;
        long count = isSingle ? 1 : positive(args.get(2), "ERR value is out of range, must be positive");
        Key key = args.key(1);
        Members set = set(tx, args);
        if (set.isEmpty() || count == 0) {
            return isSingle ? RespValue.nil() : EMPTY_SET;
        }
        List<byte[]> popped = new ArrayList<>();
        set.random(tx, args.random(), count, at -> popped.add(at.member()));
        if (popped.size() == set.size()) {
            tx.remove(key);
        } else {
            tx.step(popped.size());
            Members rest = Members.change(tx, key, Type.SET);
            popped.forEach(rest::remove);
        }
        return isSingle
                ? RespValue.bulk(popped.get(0))
                : new RespValue.SetValue(popped.stream().map(RespValue::bulk).toList());
    }

    private static RespValue smove(Tx tx, Args args) {
        Key from = args.key(1);
        Key to = args.key(2);
        byte[] member = args.get(3);
        Members source = set(tx, args);
        if (source.isEmpty()) {
            return RespValue.integer(0); // Whatever type the destination has.
        }
        boolean isInBoth = Members.of(tx, to, Type.SET).contains(member);
        if (!source.contains(member)) {
            return RespValue.integer(0);
        }
        if (!from.equals(to)) {
            Members.change(tx, from, Type.SET).remove(member);
            if (!isInBoth) {
                Members.change(tx, to, Type.SET).add(member);
            }
        }
        return RespValue.integer(1);
    }

    private static RespValue store(Tx tx, Args args, SetOperation operation) {
        // The destination may be one of the sets.
        List<byte[]> members = collect(tx, args, 2, operation, member -> member, new ArrayList<>());
        tx.step(members.size());
        Key destination = args.key(1);
        tx.remove(destination);
        if (!members.isEmpty()) {
            Members.change(tx, destination, Type.SET).fill(tx, members);
        }
        return RespValue.integer(members.size());
    }

    private static void smoveEvents(KeyEvents events, byte[][] args) {
        events.as("srem", args[1]);
        events.as("sadd", args[2]);
    }
}

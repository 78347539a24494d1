package io.raftkv.kvserver.command.hash;

import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Decimal;
import io.raftkv.kvserver.command.Errors;
import io.raftkv.kvserver.command.FloatingNumber;
import io.raftkv.kvserver.command.Members;
import io.raftkv.kvserver.command.ReplyOrder;
import io.raftkv.kvserver.command.ScanRequest;
import io.raftkv.kvserver.command.string.StringCommands;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.Tx;
import io.raftkv.kvserver.engine.View;
import io.raftkv.protocol.Feature;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/** The commands on hashes. {@link FieldCommands} has those that concern deadlines. */
public final class HashCommands {
    private static final RespValue EMPTY_ARRAY = RespValue.array();
    private static final RespValue EMPTY_MAP = RespValue.map();

    private HashCommands() {}

    public static List<Command> rows() {
        return List.of(
                Command.read(80, "hget", HashCommands::hget)
                        .replyBytes(HashCommands::valueBytes)
                        .since(Feature.REDIS_7),
                Command.read(81, "hmget", HashCommands::hmget)
                        .replyBytes(HashCommands::valueBytes)
                        .since(Feature.REDIS_7),
                Command.readValues(82, "hgetall", HashCommands::hgetall).since(Feature.REDIS_7),
                Command.readValues(83, "hkeys", (view, args) -> all(view, args, true))
                        .since(Feature.REDIS_7),
                Command.readValues(84, "hvals", (view, args) -> all(view, args, false))
                        .since(Feature.REDIS_7),
                Command.read(85, "hlen", HashCommands::hlen).since(Feature.REDIS_7),
                Command.read(86, "hstrlen", HashCommands::hstrlen).since(Feature.REDIS_7),
                Command.read(87, "hexists", HashCommands::hexists).since(Feature.REDIS_7),
                Command.read(88, "hrandfield", HashCommands::hrandfield)
                        .replyBytes((view, args) -> Members.randomBytes(
                                view, args.key(1), fields(view, args).size(), args.count() == 2 ? 1 : args.integer(2)))
                        .since(Feature.REDIS_7),
                Command.read(89, "hscan", HashCommands::hscan)
                        .replyBytes((view, args) -> Math.min(view.bytes(args.key(1)), ScanRequest.MAX_REPLY_BYTES))
                        .since(Feature.REDIS_7),
                Command.write(90, "hset", HashCommands::hset).since(Feature.REDIS_7),
                Command.write(91, "hmset", HashCommands::hmset).since(Feature.REDIS_7),
                Command.write(92, "hsetnx", HashCommands::hsetnx).since(Feature.REDIS_7),
                Command.write(93, "hdel", HashCommands::hdel).since(Feature.REDIS_7),
                Command.write(94, "hincrby", HashCommands::hincrby).since(Feature.REDIS_7),
                Command.write(95, "hincrbyfloat", HashCommands::hincrbyfloat).since(Feature.REDIS_7));
    }

    private static Hash fields(View view, Args args) {
        return Hash.of(view, args.key(1));
    }

    private static RespValue hget(View view, Args args) {
        return StringCommands.bulkOrNil(fields(view, args).get(args.get(2)));
    }

    private static RespValue hmget(View view, Args args) {
        Hash fields = fields(view, args);
        List<RespValue> values = new ArrayList<>(args.count() - 2);
        for (int i = 2; i < args.count(); i++) {
            values.add(StringCommands.bulkOrNil(fields.get(args.get(i))));
        }
        return RespValue.array(values);
    }

    /** Returns the bytes of the values that HGET and HMGET return. The bytes of a small hash are a sufficient limit. */
    private static long valueBytes(View view, Args args) {
        Key key = args.key(1);
        long bytes = view.bytes(key) * (args.count() - 2);
        if (!args.isSmallReply(bytes)) {
            Hash fields = fields(view, args);
            bytes = 0;
            for (int i = 2; i < args.count(); i++) {
                bytes += fields.length(args.get(i));
            }
        }
        return bytes;
    }

    private static RespValue hgetall(View view, Args args) {
        List<RespValue> all = args.newItems(view);
        fields(view, args).forEach(at -> {
            all.add(RespValue.bulk(at.member()));
            all.add(RespValue.bulk(at.value()));
        });
        return all.isEmpty() ? EMPTY_MAP : new RespValue.MapValue(all);
    }

    private static RespValue all(View view, Args args, boolean names) {
        List<RespValue> all = args.newItems(view);
        fields(view, args).forEach(at -> all.add(RespValue.bulk(names ? at.member() : at.value())));
        return all.isEmpty() ? EMPTY_ARRAY : RespValue.array(all);
    }

    private static RespValue hscan(View view, Args args) throws CommandException {
        long cursor = ScanRequest.cursor(args.get(2), Members.END);
        Hash hash = fields(view, args);
        List<byte[]> words = new ArrayList<>(List.of(args.all()));
        for (int i = 3; args.has(Feature.REDIS_8) && i < words.size(); i += 2) {
            while (i < words.size() && Args.is(words.get(i), "NOVALUES")) {
                words.remove(i);
            }
        }
        boolean withValues = words.size() == args.count();
        Args rest = new Args(words.toArray(byte[][]::new), args.level(), 0);
        RespValue page = ScanRequest.members(view, rest, cursor, hash.size(), hash::from, withValues);
        if (!hash.isOrdered() || page.isError()) {
            return page;
        }
        Map<byte[], Integer> places = new TreeMap<>(Arrays::compare);
        hash.forEach(at -> places.put(at.member(), places.size()));
        return ReplyOrder.ofPage(page, withValues ? 2 : 1, field -> Objects.requireNonNull(places.get(field)));
    }

    private static RespValue hlen(View view, Args args) {
        return RespValue.integer(fields(view, args).size());
    }

    private static RespValue hstrlen(View view, Args args) {
        return RespValue.integer(fields(view, args).length(args.get(2)));
    }

    private static RespValue hexists(View view, Args args) {
        return RespValue.integer(fields(view, args).contains(args.get(2)) ? 1 : 0);
    }

    private static RespValue hrandfield(View view, Args args) throws CommandException {
        long count = args.count() == 2 ? 1 : args.integer(2, -Long.MAX_VALUE, Long.MAX_VALUE);
        boolean withValues = args.count() > 3;
        if (args.count() > 4 || withValues && !args.is(3, "WITHVALUES")) {
            throw new CommandException(Errors.SYNTAX);
        } else if (withValues && Math.abs(count) > Long.MAX_VALUE / 2) {
            throw new CommandException("ERR value is out of range");
        }
        Hash fields = fields(view, args);
        if (fields.isAbsent()) {
            return args.count() == 2 ? RespValue.nil() : EMPTY_ARRAY;
        }
        List<RespValue> random = new ArrayList<>();
        fields.random(args.random(), count, at -> {
            random.add(RespValue.bulk(at.member()));
            if (withValues) {
                random.add(RespValue.bulk(at.value()));
            }
        });
        if (args.count() == 2) {
            return random.get(0);
        }
        return withValues ? new RespValue.Pairs(random) : RespValue.array(random);
    }

    private static RespValue hset(Tx tx, Args args) throws CommandException {
        return RespValue.integer(set(tx, args, "hset"));
    }

    private static RespValue hmset(Tx tx, Args args) throws CommandException {
        set(tx, args, "hmset");
        return RespValue.ok();
    }

    private static int set(Tx tx, Args args, String name) throws CommandException {
        if (args.count() % 2 != 0) {
            throw new CommandException(Errors.wrongArguments(name));
        }
        Hash fields = Hash.change(tx, args.key(1), args.level());
        fields.checkRoom(Arrays.asList(args.all()).subList(2, args.count()), 2, false);
        int added = 0;
        for (int i = 2; i < args.count(); i += 2) {
            added += fields.put(args.get(i), args.get(i + 1), View.NO_DEADLINE) ? 1 : 0;
        }
        fields.save();
        return added;
    }

    private static RespValue hsetnx(Tx tx, Args args) throws CommandException {
        if (fields(tx, args).contains(args.get(2))) {
            return RespValue.integer(0);
        }
        update(tx, args, args.get(3));
        return RespValue.integer(1);
    }

    private static RespValue hdel(Tx tx, Args args) {
        if (fields(tx, args).isAbsent()) {
            return RespValue.integer(0);
        }
        Hash fields = Hash.change(tx, args.key(1), args.level());
        int removed = 0;
        for (int i = 2; i < args.count(); i++) {
            removed += fields.remove(args.get(i)) ? 1 : 0;
        }
        fields.save();
        return RespValue.integer(removed);
    }

    private static RespValue hincrby(Tx tx, Args args) throws CommandException {
        long difference = args.integer(3);
        byte[] old = fields(tx, args).get(args.get(2));
        long before = old == null ? 0 : Decimal.parse(old, "ERR hash value is not an integer");
        long after = Decimal.add(before, difference);
        update(tx, args, Decimal.bytesOf(after));
        return RespValue.integer(after);
    }

    private static RespValue hincrbyfloat(Tx tx, Args args) throws CommandException {
        FloatingNumber difference = FloatingNumber.read(tx, args.get(3), FloatingNumber.NO_FLOAT);
        if (difference.isInfinite()) {
            throw new CommandException("ERR value is NaN or Infinity");
        }
        byte[] old = fields(tx, args).get(args.get(2));
        FloatingNumber before =
                old == null ? FloatingNumber.ZERO : FloatingNumber.read(tx, old, "ERR hash value is not a float");
        byte[] after = before.plus(difference).bytes();
        update(tx, args, after);
        return RespValue.bulk(after);
    }

    /** Writes the field that the command names, and keeps its deadline. */
    private static void update(Tx tx, Args args, byte[] value) throws CommandException {
        Hash fields = Hash.change(tx, args.key(1), args.level());
        fields.checkRoom(List.of(args.get(2)), 1, false);
        fields.put(args.get(2), value, fields.deadlineMs(args.get(2)));
        fields.save();
    }
}

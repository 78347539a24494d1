package io.raftkv.kvserver.command.zset;

import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Decimal;
import io.raftkv.kvserver.command.Doubles;
import io.raftkv.kvserver.command.Errors;
import io.raftkv.kvserver.command.FloatingNumber;
import io.raftkv.kvserver.command.KeyEvents;
import io.raftkv.kvserver.command.Members;
import io.raftkv.kvserver.command.Range;
import io.raftkv.kvserver.command.ScanRequest;
import io.raftkv.kvserver.engine.Tx;
import io.raftkv.kvserver.engine.Type;
import io.raftkv.kvserver.engine.View;
import io.raftkv.protocol.Feature;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.NumberText;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The commands on single members of sorted sets. */
public final class SortedSetCommands {
    private static final RespValue EMPTY_ARRAY = RespValue.array();

    private SortedSetCommands() {}

    public static List<Command> rows() {
        return List.of(
                Command.write(160, "zadd", SortedSetCommands::zadd)
                        .events(SortedSetCommands::zaddEvents)
                        .since(Feature.REDIS_7),
                Command.write(161, "zincrby", (tx, args) -> add(tx, args, EnumSet.of(AddOption.INCR)))
                        .since(Feature.REDIS_7),
                Command.write(162, "zrem", SortedSetCommands::zrem).since(Feature.REDIS_7),
                Command.read(163, "zcard", SortedSetCommands::zcard).since(Feature.REDIS_7),
                Command.read(164, "zscore", SortedSetCommands::zscore).since(Feature.REDIS_7),
                Command.read(165, "zmscore", SortedSetCommands::zmscore).since(Feature.REDIS_7),
                Command.read(166, "zrank", (view, args) -> rank(view, args, false))
                        .since(Feature.REDIS_7),
                Command.read(167, "zrevrank", (view, args) -> rank(view, args, true))
                        .since(Feature.REDIS_7),
                Command.read(168, "zrandmember", SortedSetCommands::zrandmember)
                        .replyBytes((view, args) -> Members.randomBytes(
                                view,
                                args.key(1),
                                Members.of(view, args.key(1), Type.ZSET).size(),
                                args.count() == 2 ? 1 : args.integer(2)))
                        .since(Feature.REDIS_7),
                Command.read(169, "zscan", SortedSetCommands::zscan)
                        .replyBytes((view, args) -> Math.min(view.bytes(args.key(1)), ScanRequest.MAX_REPLY_BYTES))
                        .since(Feature.REDIS_7));
    }

    private static SortedSet set(View view, Args args) {
        return SortedSet.of(view, args.key(1));
    }

    /** Returns a score, or null for NaN. */
    static RespValue scoreOrNil(double score) {
        return Double.isNaN(score) ? RespValue.nil() : new RespValue.DoubleValue(score);
    }

    /** Returns members with or without their scores. */
    static RespValue reply(View view, Args args, SortedSet.Cursor members, boolean withScores) {
        List<RespValue> all = withScores ? new ArrayList<>() : args.newItems(view);
        while (members.next()) {
            all.add(RespValue.bulk(members.member()));
            if (withScores) {
                all.add(new RespValue.DoubleValue(members.score()));
            }
        }
        return withScores ? new RespValue.Pairs(all) : RespValue.array(all);
    }

    /** Returns the members and their scores in turn. */
    static List<RespValue> flat(List<SortedSet.Item> items) {
        List<RespValue> flat = new ArrayList<>(2 * items.size());
        for (SortedSet.Item item : items) {
            flat.add(RespValue.bulk(item.member()));
            flat.add(new RespValue.DoubleValue(item.score()));
        }
        return flat;
    }

    /** The options of ZADD, which stand before the first score. */
    private enum AddOption {
        NX,
        XX,
        GT,
        LT,
        CH,
        INCR
    }

    private static @Nullable AddOption option(Args args, int index) {
        return switch (index < args.count() ? args.option(index) : "") {
            case "NX" -> AddOption.NX;
            case "XX" -> AddOption.XX;
            case "GT" -> AddOption.GT;
            case "LT" -> AddOption.LT;
            case "CH" -> AddOption.CH;
            case "INCR" -> AddOption.INCR;
            default -> null;
        };
    }

    /** Executes ZADD, and GEOADD after the positions were converted to scores. */
    public static RespValue zadd(Tx tx, Args args) throws CommandException {
        return add(tx, args, EnumSet.noneOf(AddOption.class));
    }

    private static RespValue add(Tx tx, Args args, Set<AddOption> options) throws CommandException {
        int first = 2;
        for (AddOption option = option(args, first); option != null; option = option(args, ++first)) {
            options.add(option);
        }
        check(options, args.count() - first);
        double[] scores = new double[(args.count() - first) / 2];
        for (int i = 0; i < scores.length; i++) {
            scores[i] = Doubles.parse(args.get(first + 2 * i), FloatingNumber.NO_FLOAT);
        }
        boolean increments = options.contains(AddOption.INCR);
        if (options.contains(AddOption.XX) && set(tx, args).isEmpty()) {
            return increments ? RespValue.nil() : RespValue.integer(0);
        }
        SortedSet set = SortedSet.change(tx, args.key(1));
        int added = 0;
        int updated = 0;
        double last = Double.NaN;
        for (int i = 0; i < scores.length; i++) {
            byte[] member = args.get(first + 2 * i + 1);
            double before = set.score(member);
            last = newScore(options, before, scores[i]);
            if (Double.isNaN(last)) {
                continue;
            }
            if (Double.isNaN(before)) {
                added++;
            } else if (before != last) {
                updated++;
            }
            set.put(member, before, last);
        }
        return increments
                ? scoreOrNil(last)
                : RespValue.integer(options.contains(AddOption.CH) ? added + updated : added);
    }

    private static void check(Set<AddOption> options, int scoresAndMembers) throws CommandException {
        boolean onlyNew = options.contains(AddOption.NX);
        boolean onlyHigher = options.contains(AddOption.GT);
        boolean onlyLower = options.contains(AddOption.LT);
        if (scoresAndMembers == 0 || scoresAndMembers % 2 != 0) {
            throw new CommandException(Errors.SYNTAX);
        } else if (onlyNew && options.contains(AddOption.XX)) {
            throw new CommandException("ERR XX and NX options at the same time are not compatible");
        } else if (onlyNew && (onlyHigher || onlyLower) || onlyHigher && onlyLower) {
            throw new CommandException("ERR GT, LT, and/or NX options at the same time are not compatible");
        } else if (options.contains(AddOption.INCR) && scoresAndMembers > 2) {
            throw new CommandException("ERR INCR option supports a single increment-element pair");
        }
    }

    /** Returns the new score of a member, or NaN if the options forbid the change. Only INCR, which has one member, throws an exception. */
    private static double newScore(Set<AddOption> options, double before, double score) throws CommandException {
        if (Double.isNaN(before)) {
            return options.contains(AddOption.XX) ? Double.NaN : score;
        } else if (options.contains(AddOption.NX)) {
            return Double.NaN;
        }
        double after = options.contains(AddOption.INCR) ? before + score : score;
        if (Double.isNaN(after)) {
            throw new CommandException("ERR resulting score is not a number (NaN)");
        }
        boolean isForbidden =
                options.contains(AddOption.GT) && after <= before || options.contains(AddOption.LT) && after >= before;
        return isForbidden ? Double.NaN : after;
    }

    private static RespValue zrem(Tx tx, Args args) {
        if (set(tx, args).isEmpty()) {
            return RespValue.integer(0);
        }
        SortedSet set = SortedSet.change(tx, args.key(1));
        int removed = 0;
        for (int i = 2; i < args.count(); i++) {
            removed += set.remove(args.get(i)) ? 1 : 0;
        }
        return RespValue.integer(removed);
    }

    private static RespValue zcard(View view, Args args) {
        return RespValue.integer(set(view, args).size());
    }

    private static RespValue zscore(View view, Args args) {
        return scoreOrNil(set(view, args).score(args.get(2)));
    }

    private static RespValue zmscore(View view, Args args) {
        SortedSet set = set(view, args);
        List<RespValue> scores = new ArrayList<>(args.count() - 2);
        for (int i = 2; i < args.count(); i++) {
            scores.add(scoreOrNil(set.score(args.get(i))));
        }
        return RespValue.array(scores);
    }

    private static RespValue rank(View view, Args args, boolean fromHighest) throws CommandException {
        boolean withScore = args.count() > 3;
        if (args.count() > (args.has(Feature.REDIS_8) ? 4 : 3)) {
            throw new CommandException(Errors.wrongArguments(fromHighest ? "zrevrank" : "zrank"));
        } else if (withScore && !args.is(3, "WITHSCORE")) {
            throw new CommandException(Errors.SYNTAX);
        }
        SortedSet set = set(view, args);
        long rank = set.rank(args.get(2));
        if (rank < 0) {
            return withScore ? RespValue.nullArray() : RespValue.nil();
        }
        RespValue place = RespValue.integer(fromHighest ? set.size() - 1 - rank : rank);
        return withScore ? RespValue.array(place, scoreOrNil(set.score(args.get(2)))) : place;
    }

    private static RespValue zrandmember(View view, Args args) throws CommandException {
        long count = args.count() == 2 ? 1 : args.integer(2, -Long.MAX_VALUE, Long.MAX_VALUE);
        boolean withScores = args.count() > 3;
        if (args.count() > 4 || withScores && !args.is(3, "WITHSCORES")) {
            throw new CommandException(Errors.SYNTAX);
        } else if (withScores && Math.abs(count) > Long.MAX_VALUE / 2) {
            throw new CommandException("ERR value is out of range");
        }
        SortedSet set = set(view, args);
        if (set.isEmpty()) {
            return args.count() == 2 ? RespValue.nil() : EMPTY_ARRAY;
        }
        List<RespValue> random = new ArrayList<>();
        args.random().ranks(view, count, set.size()).forEach(rank -> {
            SortedSet.Item item = set.items(new Range(rank, rank + 1)).get(0);
            random.add(RespValue.bulk(item.member()));
            if (withScores) {
                random.add(new RespValue.DoubleValue(item.score()));
            }
        });
        if (args.count() == 2) {
            return random.get(0);
        }
        return withScores ? new RespValue.Pairs(random) : RespValue.array(random);
    }

    private static RespValue zscan(View view, Args args) throws CommandException {
        long cursor = ScanRequest.cursor(args.get(2), Members.END);
        SortedSet set = set(view, args);
        Args rest = args.has(Feature.REDIS_8) ? withoutNoScores(args) : args;
        return ScanRequest.members(
                view,
                rest,
                cursor,
                set.size(),
                hash -> new HashOrder(set.byHash(hash), !args.has(Feature.REDIS_8)),
                rest.count() == args.count());
    }

    /** Removes the option {@code NOSCORES}. All other options have one value. */
    private static Args withoutNoScores(Args args) {
        List<byte[]> rest = new ArrayList<>();
        for (byte[] arg : args.all()) {
            if (rest.size() < 3 || rest.size() % 2 == 0 || !Args.is(arg, "NOSCORES")) {
                rest.add(arg);
            }
        }
        return new Args(rest.toArray(byte[][]::new), args.level(), 0);
    }

    /** Moves over members in the order of their hashes. */
    private static final class HashOrder implements ScanRequest.Cursor {
        private static final SortedSet.Item NONE = new SortedSet.Item(new byte[0], 0);

        private final Iterator<SortedSet.Item> items;
        private final boolean isRedis7;
        private SortedSet.Item item = NONE;

        HashOrder(Iterator<SortedSet.Item> items, boolean isRedis7) {
            this.items = items;
            this.isRedis7 = isRedis7;
        }

        @Override
        public boolean next() {
            if (!items.hasNext()) {
                return false;
            }
            item = items.next();
            return true;
        }

        @Override
        public long hash() {
            return SortedSet.hash(item.member());
        }

        @Override
        public byte[] member() {
            return item.member();
        }

        /** Returns the score as Redis does for small sets: integers up to 2^62 without an exponent. */
        @Override
        public byte[] value() {
            double score = item.score();
            boolean isInteger = score == (long) score && Math.abs(score) <= 0x1p62;
            return isInteger
                    ? Decimal.bytesOf((long) score)
                    : (isRedis7 ? NumberText.of(score) : NumberText.shortest(score))
                            .getBytes(StandardCharsets.ISO_8859_1);
        }
    }

    /** The option INCR stands before the first score. */
    private static void zaddEvents(KeyEvents events, byte[][] args) {
        boolean increments = false;
        for (int i = 2; i < args.length && args[i].length > 0 && Character.isLetter(args[i][0]); i++) {
            increments |= CommandSpec.lowerCase(args[i]).equals("incr");
        }
        events.as(increments ? "zincrby" : "zadd");
    }
}

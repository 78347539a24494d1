package io.raftkv.kvserver.command.zset;

import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Errors;
import io.raftkv.kvserver.command.Range;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.Tx;
import io.raftkv.kvserver.engine.View;
import io.raftkv.protocol.Feature;
import io.raftkv.resp.RespValue;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The commands on ranges of sorted sets. */
public final class SortedSetRanges {
    private SortedSetRanges() {}

    public static List<Command> rows() {
        return List.of(
                range(170, "zrange", null, false),
                range(171, "zrevrange", By.RANK, true),
                range(172, "zrangebyscore", By.SCORE, false),
                range(173, "zrevrangebyscore", By.SCORE, true),
                range(174, "zrangebylex", By.BYTES, false),
                range(175, "zrevrangebylex", By.BYTES, true),
                Command.read(176, "zcount", (view, args) -> count(view, args, By.SCORE))
                        .since(Feature.REDIS_7),
                Command.read(177, "zlexcount", (view, args) -> count(view, args, By.BYTES))
                        .since(Feature.REDIS_7),
                Command.write(178, "zrangestore", SortedSetRanges::zrangestore).since(Feature.REDIS_7),
                Command.write(179, "zremrangebyrank", (tx, args) -> remove(tx, args, By.RANK))
                        .since(Feature.REDIS_7),
                Command.write(180, "zremrangebyscore", (tx, args) -> remove(tx, args, By.SCORE))
                        .since(Feature.REDIS_7),
                Command.write(181, "zremrangebylex", (tx, args) -> remove(tx, args, By.BYTES))
                        .since(Feature.REDIS_7));
    }

    /** What the two bounds of a range are. */
    private enum By {
        RANK,
        SCORE,
        BYTES;

        Selection parse(Args args, int min, int max) throws CommandException {
            return switch (this) {
                case RANK -> Selection.byRank(args, min, max);
                case SCORE -> Selection.byScore(args, min, max);
                case BYTES -> Selection.byBytes(args, min, max);
            };
        }
    }

    /**
     * The arguments of ZRANGE and its relatives.
     *
     * @param descends whether the result begins with the highest rank
     * @param count of the members after {@code offset}, negative for all
     */
    private record Request(By by, Selection selection, boolean descends, boolean withScores, long offset, long count) {
        /**
         * @param key the index of the source; the bounds follow
         * @param by fixed by the name of the command, or null if there are options for it
         * @param descends fixed by the name of the command, if {@code by} is not null
         */
        static Request parse(Args args, int key, @Nullable By by, boolean descends, boolean stores)
                throws CommandException {
            By actual = by;
            boolean reverse = descends;
            boolean withScores = false;
            long offset = 0;
            long count = -1;
            for (int i = key + 3; i < args.count(); i++) {
                String option = args.option(i);
                if (option.equals("WITHSCORES") && !stores) {
                    withScores = true;
                } else if (option.equals("LIMIT") && i + 2 < args.count()) {
                    offset = args.integer(++i);
                    count = args.integer(++i);
                } else if (option.equals("REV") && by == null && !reverse) {
                    reverse = true;
                } else if (option.equals("BYSCORE") && actual == null) {
                    actual = By.SCORE;
                } else if (option.equals("BYLEX") && actual == null) {
                    actual = By.BYTES;
                } else {
                    throw new CommandException(Errors.SYNTAX);
                }
            }
            actual = actual == null ? By.RANK : actual;
            if (actual == By.RANK && count != -1) {
                throw new CommandException(
                        "ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX");
            } else if (actual == By.BYTES && withScores) {
                throw new CommandException("ERR syntax error, WITHSCORES not supported in combination with BYLEX");
            }
            boolean isSwapped = reverse && actual != By.RANK;
            Selection selection = actual.parse(args, isSwapped ? key + 2 : key + 1, isSwapped ? key + 1 : key + 2);
            return new Request(actual, selection, reverse, withScores, offset, count);
        }

        Range in(SortedSet set) {
            Range all = selection.in(set);
            if (by == By.RANK) {
                return descends && !all.isEmpty() ? new Range(set.size() - all.to(), set.size() - all.from()) : all;
            } else if (offset < 0 || offset >= all.length()) {
                return Range.EMPTY;
            }
            long most = all.length() - offset;
            long length = count < 0 ? most : Math.min(count, most);
            long from = descends ? all.to() - offset - length : all.from() + offset;
            return new Range(from, from + length);
        }
    }

    private static Command range(int number, String name, @Nullable By by, boolean descends) {
        return Command.read(number, name, (view, args) -> {
                    Request request = Request.parse(args, 1, by, descends, false);
                    SortedSet set = SortedSet.of(view, args.key(1));
                    return SortedSetCommands.reply(
                            view, args, set.members(request.in(set), request.descends), request.withScores);
                })
                .replyBytes((view, args) -> {
                    long bytes = view.bytes(args.key(1));
                    if (args.isSmallReply(bytes)) {
                        return bytes;
                    }
                    SortedSet set = SortedSet.of(view, args.key(1));
                    return set.bytes(Request.parse(args, 1, by, descends, false).in(set));
                })
                .since(Feature.REDIS_7);
    }

    private static RespValue count(View view, Args args, By by) throws CommandException {
        Selection selection = by.parse(args, 2, 3);
        return RespValue.integer(selection.in(SortedSet.of(view, args.key(1))).length());
    }

    private static RespValue zrangestore(Tx tx, Args args) throws CommandException {
        Request request = Request.parse(args, 2, null, false, true);
        SortedSet set = SortedSet.of(tx, args.key(2));
        List<SortedSet.Item> items = set.items(request.in(set));
        SortedSet.store(tx, args, args.key(1), items);
        return RespValue.integer(items.size());
    }

    private static RespValue remove(Tx tx, Args args, By by) throws CommandException {
        Selection selection = by.parse(args, 2, 3);
        Key key = args.key(1);
        Range ranks = selection.in(SortedSet.of(tx, key));
        SortedSet.remove(tx, key, ranks);
        return RespValue.integer(ranks.length());
    }
}

package io.raftkv.kvserver.command.zset;

import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Decimal;
import io.raftkv.kvserver.command.Doubles;
import io.raftkv.kvserver.command.Errors;
import io.raftkv.kvserver.command.Members;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.Type;
import io.raftkv.kvserver.engine.View;
import io.raftkv.protocol.Feature;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** The commands that combine sorted sets. They also accept sets, whose members have the score 1. */
public final class SortedSetCombinations {
    /** An entry of the map of a union, with its key. */
    private static final int ENTRY_BYTES = 32;

    private SortedSetCombinations() {}

    public static List<Command> rows() {
        return List.of(
                read(188, "zunion", Operation.UNION),
                read(189, "zinter", Operation.INTERSECTION),
                read(190, "zdiff", Operation.DIFFERENCE),
                Command.read(191, "zintercard", SortedSetCombinations::zintercard)
                        .since(Feature.REDIS_7),
                store(192, "zunionstore", Operation.UNION),
                store(193, "zinterstore", Operation.INTERSECTION),
                store(194, "zdiffstore", Operation.DIFFERENCE));
    }

    private static Command read(int number, String name, Operation operation) {
        return Command.readValues(number, name, (view, args) -> {
                    Request request = Request.parse(view, args, 1, name, operation, false);
                    List<SortedSet.Item> result = request.run(view, operation);
                    return request.withScores
                            ? new RespValue.Pairs(SortedSetCommands.flat(result))
                            : RespValue.array(result.stream()
                                    .map(item -> RespValue.bulk(item.member()))
                                    .toList());
                })
                .since(Feature.REDIS_7);
    }

    private static Command store(int number, String name, Operation operation) {
        return Command.write(number, name, (tx, args) -> {
                    List<SortedSet.Item> result =
                            Request.parse(tx, args, 2, name, operation, true).run(tx, operation);
                    SortedSet.store(tx, args, args.key(1), result);
                    return RespValue.integer(result.size());
                })
                .since(Feature.REDIS_7);
    }

    private static RespValue zintercard(View view, Args args) throws CommandException {
        List<Source> sources = sources(view, args, 1, "zintercard");
        long limit = 0;
        for (int i = 2 + sources.size(); i < args.count(); i += 2) {
            if (!args.is(i, "LIMIT") || i + 1 == args.count()) {
                throw new CommandException(Errors.SYNTAX);
            }
            String error = "ERR LIMIT can't be negative";
            limit = Decimal.parse(args.get(i + 1), error);
            if (limit < 0) {
                throw new CommandException(error);
            }
        }
        long most = limit == 0 ? Long.MAX_VALUE : limit;
        long[] count = {0};
        view.keepNoRows();
        intersect(sources, Aggregate.SUM, item -> ++count[0] < most);
        return RespValue.integer(count[0]);
    }

    private enum Operation {
        UNION,
        INTERSECTION,
        DIFFERENCE
    }

    /** How the scores of a member in several sets become one score. */
    private enum Aggregate {
        SUM,
        MIN,
        MAX,
        /** Sums up the weights of the sets that have the member. */
        COUNT;

        double weighted(double weight, double score) {
            return this == COUNT ? weight : weight * score;
        }

        double of(double a, double b) {
            return switch (this) {
                case SUM, COUNT -> orZero(a + b);
                case MIN -> b < a ? b : a;
                case MAX -> b > a ? b : a;
            };
        }
    }

    /** Returns 0 for the sum of both infinities, and for the product of 0 and an infinity. */
    private static double orZero(double score) {
        return Double.isNaN(score) ? 0 : score;
    }

    /** A sorted set, or a set. The other one is empty. */
    private record Source(SortedSet sorted, Members plain, double weight) {
        static Source of(View view, Key key) {
            boolean isPlain = view.type(key) == Type.SET;
            return new Source(
                    isPlain ? SortedSet.EMPTY : SortedSet.of(view, key),
                    isPlain ? Members.of(view, key, Type.SET) : Members.EMPTY,
                    1);
        }

        Source withWeight(double newWeight) {
            return new Source(sorted, plain, newWeight);
        }

        long size() {
            return sorted.size() + plain.size();
        }

        /** Returns the score of a member, or NaN if there is no such member. */
        double score(byte[] member) {
            return plain.contains(member) ? 1 : sorted.score(member);
        }

        /** Visits the members and their scores, until the visitor returns false. */
        void visit(Predicate<SortedSet.Item> visitor) {
            boolean wantsMore = true;
            for (SortedSet.Cursor at = sorted.members(); wantsMore && at.next(); ) {
                wantsMore = visitor.test(at.item());
            }
            if (!plain.isEmpty()) {
                for (Members.Cursor at = plain.at(0); wantsMore && at.next(); ) {
                    wantsMore = visitor.test(new SortedSet.Item(at.member(), 1));
                }
            }
        }
    }

    /** Reads {@code numkeys key…}. The number has the index {@code numberAt}. */
    private static List<Source> sources(View view, Args args, int numberAt, String command) throws CommandException {
        long count = args.integer(numberAt);
        if (count < 1) {
            throw new CommandException("ERR at least 1 input key is needed for '" + command + "' command");
        } else if (count >= args.count() - numberAt) {
            throw new CommandException(Errors.SYNTAX);
        }
        List<Source> sources = new ArrayList<>();
        for (int i = 1; i <= count; i++) {
            sources.add(Source.of(view, args.key(numberAt + i)));
        }
        return sources;
    }

    /** The sets and options of a command. */
    private record Request(List<Source> sources, Aggregate aggregate, boolean withScores) {
        static Request parse(View view, Args args, int numberAt, String command, Operation operation, boolean stores)
                throws CommandException {
            List<Source> sources = SortedSetCombinations.sources(view, args, numberAt, command);
            int keys = sources.size();
            boolean hasScores = operation != Operation.DIFFERENCE;
            Aggregate aggregate = Aggregate.SUM;
            boolean withScores = false;
            for (int i = numberAt + 1 + keys; i < args.count(); i++) {
                if (hasScores && args.is(i, "WEIGHTS") && i + keys < args.count()) {
                    for (int j = 0; j < keys; j++) {
                        double weight = Doubles.parse(args.get(++i), "ERR weight value is not a float");
                        sources.set(j, sources.get(j).withWeight(weight));
                    }
                } else if (hasScores && args.is(i, "AGGREGATE") && i + 1 < args.count()) {
                    aggregate = aggregate(args.option(++i), !args.has(Feature.REDIS_8));
                } else if (args.is(i, "WITHSCORES") && !stores) {
                    withScores = true;
                } else {
                    throw new CommandException(Errors.SYNTAX);
                }
            }
            return new Request(sources, aggregate, withScores);
        }

        private static Aggregate aggregate(String name, boolean isRedis7) throws CommandException {
            return Arrays.stream(Aggregate.values())
                    .filter(known -> known.name().equals(name) && !(isRedis7 && known == Aggregate.COUNT))
                    .findFirst()
                    .orElseThrow(() -> new CommandException(Errors.SYNTAX));
        }

        /** Returns the result in the order of ranks. */
        List<SortedSet.Item> run(View view, Operation operation) {
            List<SortedSet.Item> result = new ArrayList<>();
            Predicate<SortedSet.Item> keep = item -> {
                item.allocate(view);
                return result.add(item);
            };
            view.keepNoRows();
            switch (operation) {
                case UNION -> unite(view, sources, aggregate, result::add);
                case INTERSECTION -> intersect(sources, aggregate, keep);
                case DIFFERENCE -> subtract(sources, keep);
            }
            result.sort(SortedSet.BY_RANK);
            return result;
        }
    }

    /** The order of the sets matters because sums are rounded. Redis begins with the smallest set. */
    private static List<Source> bySize(List<Source> sources) {
        return sources.stream().sorted(Comparator.comparingLong(Source::size)).toList();
    }

    private static void unite(View view, List<Source> sources, Aggregate aggregate, Consumer<SortedSet.Item> result) {
        Map<Key, SortedSet.Item> items = new LinkedHashMap<>();
        for (Source source : bySize(sources)) {
            source.visit(item -> {
                double score = orZero(aggregate.weighted(source.weight, item.score()));
                items.compute(Key.of(item.member()), (member, before) -> {
                    if (before != null) {
                        return new SortedSet.Item(before.member(), aggregate.of(before.score(), score));
                    }
                    view.allocate(ENTRY_BYTES);
                    item.allocate(view);
                    return new SortedSet.Item(item.member(), score);
                });
                return true;
            });
        }
        items.values().forEach(result);
    }

    /** Visits the members of all sets, until the visitor returns false. */
    private static void intersect(List<Source> sources, Aggregate aggregate, Predicate<SortedSet.Item> visitor) {
        List<Source> bySize = bySize(sources);
        Source smallest = bySize.get(0);
        smallest.visit(item -> {
            double sum = orZero(aggregate.weighted(smallest.weight, item.score()));
            for (int i = 1; i < bySize.size(); i++) {
                Source other = bySize.get(i);
                double score = other.score(item.member());
                if (Double.isNaN(score)) {
                    return true;
                }
                sum = aggregate.of(sum, aggregate.weighted(other.weight, score));
            }
            return visitor.test(new SortedSet.Item(item.member(), sum));
        });
    }

    private static void subtract(List<Source> sources, Predicate<SortedSet.Item> visitor) {
        sources.get(0).visit(item -> {
            for (int i = 1; i < sources.size(); i++) {
                if (!Double.isNaN(sources.get(i).score(item.member()))) {
                    return true;
                }
            }
            return visitor.test(item);
        });
    }
}

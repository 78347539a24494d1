package io.raftkv.kvserver.command.zset;

import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Doubles;
import io.raftkv.kvserver.command.Range;
import io.raftkv.protocol.Feature;
import java.util.Arrays;

/** Selects members of a sorted set by two arguments, which were checked before. The members have consecutive ranks. */
@FunctionalInterface
interface Selection {
    /** Returns the ranks of the members. */
    Range in(SortedSet set);

    /** Selects by rank. Negative ranks count from the end. */
    static Selection byRank(Args args, int first, int last) throws CommandException {
        long from = args.integer(first);
        long to = args.integer(last);
        return set -> {
            long size = set.size();
            return range(Math.max(0, from < 0 ? size + from : from), Math.min(size - 1, to < 0 ? size + to : to) + 1);
        };
    }

    private static Range range(long from, long to) {
        return from >= to ? Range.EMPTY : new Range(from, to);
    }

    /** Selects by score. A bound after {@code (} is not in the range. */
    static Selection byScore(Args args, int min, int max) throws CommandException {
        boolean withMin = !startsWith(args.get(min), '(');
        boolean withMax = !startsWith(args.get(max), '(');
        double from = score(args.get(min));
        double to = score(args.get(max));
        return set -> range(
                withMin ? set.countBelow(from) : set.countUpTo(from), withMax ? set.countUpTo(to) : set.countBelow(to));
    }

    private static double score(byte[] bound) throws CommandException {
        byte[] number = startsWith(bound, '(') ? Arrays.copyOfRange(bound, 1, bound.length) : bound;
        return Doubles.parseBound(number, "ERR min or max is not a float");
    }

    private static boolean startsWith(byte[] text, char first) {
        return text.length > 0 && text[0] == first;
    }

    /**
     * Selects by the bytes of the members, whose order must be that of their scores. Otherwise the result is not defined, as in Redis. A bound is a member
     * after {@code [}, or after {@code (} if it is not in the range, or {@code -} or {@code +} for no bound.
     */
    static Selection byBytes(Args args, int min, int max) throws CommandException {
        byte[] from = checkBytes(args.get(min));
        byte[] to = checkBytes(args.get(max));
        return set -> range(
                rankOf(set, from, '(', !args.has(Feature.REDIS_8)), rankOf(set, to, '[', !args.has(Feature.REDIS_8)));
    }

    private static byte[] checkBytes(byte[] bound) throws CommandException {
        boolean isOpen = bound.length == 1 && (bound[0] == '-' || bound[0] == '+');
        if (!isOpen && !startsWith(bound, '[') && !startsWith(bound, '(')) {
            throw new CommandException("ERR min or max not valid string range item");
        }
        return bound;
    }

    /** Returns the number of members before a bound, with the member of the bound itself if the bound begins with {@code after}. */
    private static long rankOf(SortedSet set, byte[] bound, char after, boolean isRedis7) {
        if (set.isEmpty() || bound[0] == '-') {
            return 0;
        } else if (bound[0] == '+') {
            return set.size();
        }
        double score = set.items(new Range(0, 1)).get(0).score();
        // With a zero behind it, the member comes directly after itself.
        byte[] member = Arrays.copyOfRange(bound, 1, bound.length + (bound[0] == after ? 1 : 0));
        return isRedis7 || set.countUpTo(score) == set.size() ? set.rank(score, member) : search(set, member);
    }

    /** Returns the number of members before {@code member}, in a set with different scores. */
    private static long search(SortedSet set, byte[] member) {
        long low = 0;
        for (long high = set.size(); low < high; ) {
            long middle = (low + high) >>> 1;
            if (Arrays.compareUnsigned(
                            set.items(new Range(middle, middle + 1)).get(0).member(), member)
                    < 0) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }
}

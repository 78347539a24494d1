package io.raftkv.kvserver.service;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Compares two replies to one command, by the marks of its line in the grammar and by the list of allowed differences. */
final class ReplyComparison {
    private static final long FIRST_TIME_MS = 1_000_000_000_000L;
    /** A score that Redis writes in two ways, depending on how it stores the sorted set. */
    private static final Pattern LONG_SCORE = Pattern.compile("-?(\\d{17,}|\\d+\\.\\d*[1-9]|[\\d.]+e[-+]\\d+)");

    /** Patterns for the last commands and for both replies, in the form in which they are printed. */
    private record Allowed(Pattern commands, Pattern redis, Pattern raftkv) {}

    private final List<Allowed> allowed = new ArrayList<>();

    /** Reads the list, see {@code redis-differences.txt}. */
    ReplyComparison(String text) {
        for (String block : text.split("\n\n+", -1)) {
            List<String> lines =
                    block.lines().filter(line -> !line.startsWith("#")).toList();
            if (lines.size() == 3
                    && lines.get(1).startsWith("< ")
                    && lines.get(2).startsWith("> ")) {
                allowed.add(new Allowed(
                        Pattern.compile("(.*\n)*(" + lines.get(0) + ")", Pattern.CASE_INSENSITIVE),
                        Pattern.compile(lines.get(1).substring(2)),
                        Pattern.compile(lines.get(2).substring(2))));
            } else if (!lines.isEmpty()) {
                throw new IllegalArgumentException("need a command, '< reply' and '> reply': " + block);
            }
        }
    }

    /** @param commands the last command with those before it, one per line */
    boolean isAllowed(String commands, String redis, String raftkv) {
        return allowed.stream()
                .anyMatch(row -> row.commands.matcher(commands).matches()
                        && row.redis.matcher(redis).matches()
                        && row.raftkv.matcher(raftkv).matches());
    }

    /** Returns whether two replies are equal, as far as the marks of the command demand it. */
    static boolean areEqual(CommandGrammar.Form form, RawReply redis, RawReply raftkv) {
        if (redis.equals(raftkv)) {
            return true;
        } else if (redis.type() != raftkv.type() || redis.isError()) {
            return false;
        } else if (form.is("near") && redis.type() == '*') {
            return redis.items().size() == raftkv.items().size()
                    && IntStream.range(0, redis.items().size())
                            .allMatch(i -> areEqual(
                                    form, redis.items().get(i), raftkv.items().get(i)));
        } else if (form.is("near")) {
            long first = Long.parseLong(redis.text());
            long second = Long.parseLong(raftkv.text());
            return first > 0
                    && second > 0
                    && (first < Long.parseLong(form.marks().getOrDefault("below", "9223372036854775807"))
                            || redis.text().matches(form.marks().getOrDefault("also", "")))
                    && Math.abs(first - second) <= Long.parseLong(form.marks().get("near"));
        } else if (form.is("times") || form.is("ignored")) {
            return haveSameRows(
                    redis,
                    raftkv,
                    Long.parseLong(form.marks().getOrDefault("times", "0")),
                    List.of(form.marks().getOrDefault("ignored", "").split(",", 0)));
        } else if (form.is("random")) {
            return haveSameShape(redis, raftkv);
        } else if (form.is("page")
                && redis.items().size() == 2
                && raftkv.items().size() == 2) {
            return areEqualPages(form, redis, raftkv);
        }
        return (form.is("unordered") || form.is("pairs")) && haveSameItems(redis, raftkv, form.is("pairs"));
    }

    /** The servers scan in different orders. So a page that is not the last one of Redis may be any part of the whole. */
    private static boolean areEqualPages(CommandGrammar.Form form, RawReply redis, RawReply raftkv) {
        List<String> expected = rowsOfPage(form, redis);
        List<String> actual = rowsOfPage(form, raftkv);
        return redis.items().get(1).type() == raftkv.items().get(1).type()
                && (redis.items().get(0).equals(raftkv.items().get(0))
                        ? actual.equals(expected)
                        : isLastPage(raftkv) && actual.containsAll(expected));
    }

    private static boolean isLastPage(RawReply page) {
        return page.items().get(0).equals(bulk("0"));
    }

    private static List<String> rowsOfPage(CommandGrammar.Form form, RawReply page) {
        List<RawReply> items = new ArrayList<>(page.items().get(1).items());
        for (int i = 1; form.is("scores") && i < items.size(); i += 2) {
            RawReply score = items.get(i);
            if (score.type() == '$' && LONG_SCORE.matcher(score.text()).matches()) {
                items.set(i, bulk(Double.valueOf(score.text()).toString()));
            }
        }
        return sorted(new RawReply('*', "", false, items), form.is("pairs")).toList();
    }

    private static RawReply bulk(String text) {
        return new RawReply('$', text, false, List.of());
    }

    /** Compares everything but times, and but the numbers at the indexes {@code ignored} in each row. */
    private static boolean haveSameRows(RawReply redis, RawReply raftkv, long timesMs, List<String> ignored) {
        if (redis.items().isEmpty() || redis.items().size() != raftkv.items().size()) {
            return redis.equals(raftkv);
        }
        for (int i = 0; i < redis.items().size(); i++) {
            RawReply first = redis.items().get(i);
            RawReply second = raftkv.items().get(i);
            boolean areNumbers = first.type() == ':' && second.type() == ':';
            boolean isIgnored = ignored.contains(Integer.toString(i))
                    && !first.text().equals("-1")
                    && !second.text().equals("-1");
            if (!(areNumbers && (isIgnored || areTimes(first, second, timesMs)))
                    && !haveSameRows(first, second, timesMs, ignored)) {
                return false;
            }
        }
        return redis.type() == raftkv.type();
    }

    private static boolean areTimes(RawReply first, RawReply second, long mostMs) {
        long firstMs = Long.parseLong(first.text());
        long secondMs = Long.parseLong(second.text());
        return Math.min(firstMs, secondMs) >= FIRST_TIME_MS && Math.abs(firstMs - secondMs) <= mostMs;
    }

    private static boolean haveSameShape(RawReply redis, RawReply raftkv) {
        if (redis.type() != raftkv.type()
                || redis.items().size() != raftkv.items().size()) {
            return false;
        }
        for (int i = 0; i < redis.items().size(); i++) {
            if (!haveSameShape(redis.items().get(i), raftkv.items().get(i))) {
                return false;
            }
        }
        return redis.isNull() == raftkv.isNull();
    }

    private static boolean haveSameItems(RawReply redis, RawReply raftkv, boolean pairs) {
        return redis.type() == raftkv.type()
                && sorted(redis, pairs).toList().equals(sorted(raftkv, pairs).toList());
    }

    private static Stream<String> sorted(RawReply reply, boolean pairs) {
        List<String> items = new ArrayList<>();
        int step = pairs && reply.items().size() % 2 == 0 ? 2 : 1;
        for (int i = 0; i < reply.items().size(); i += step) {
            items.add(reply.items().subList(i, i + step).toString());
        }
        return items.stream().sorted();
    }
}

package io.raftkv.resp;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Says where some of a command's keys are, and what the command does with them: a key specification of Redis 7.
 *
 * @param flags such as {@code RO} and {@code access}
 * @param begin where the search begins
 * @param find where the keys are from there on
 */
public record KeySpec(List<String> flags, Begin begin, Find find) {
    /**
     * Where the search begins: at an argument, or after a keyword.
     *
     * @param keyword null if the place is fixed
     * @param index the argument, or the first one that can be the keyword; 0 if the place is unknown
     */
    public record Begin(@Nullable String keyword, int index) {}

    /**
     * Where the keys are. If {@code isCounted}, the first argument says how many keys follow.
     *
     * @param last the last key: relative to the first one, or, if negative, from the end of the arguments
     * @param step distance from one key to the next
     * @param limit if above 1, only the first half ({@code 2}), third ({@code 3}) … of these arguments are keys
     */
    public record Find(boolean isCounted, int last, int step, int limit) {}

    public KeySpec {
        flags = List.copyOf(flags);
    }

    /** Returns whether this specification says where the keys are. */
    boolean hasPlace() {
        return begin.index > 0;
    }

    /** Returns whether an argument can be one of these keys. */
    boolean covers(int index, byte[][] args) {
        if (!hasPlace()) {
            return true;
        }
        int from = begin.index;
        if (begin.keyword != null) {
            while (from < args.length
                    && !new String(args[from], StandardCharsets.ISO_8859_1).equalsIgnoreCase(begin.keyword)) {
                from++;
            }
            from++;
        }
        int to = find.last < 0 ? args.length + find.last : from + find.last;
        if (find.limit > 1) {
            to = from + (to - from + 1) / find.limit - 1;
        }
        return find.isCounted ? index > from : from <= index && index <= to;
    }

    RespValue toReply() {
        Fields fields = new Fields().add("flags", words(flags));
        if (!hasPlace()) {
            Fields unknown = new Fields().add("type", "unknown").add("spec", new Fields().toReply());
            return fields.add("begin_search", unknown.toReply())
                    .add("find_keys", unknown.toReply())
                    .toReply();
        }
        Fields place = begin.keyword == null
                ? new Fields().add("index", begin.index)
                : new Fields().add("keyword", begin.keyword).add("startfrom", begin.index);
        Fields keys = find.isCounted
                ? new Fields().add("keynumidx", 0).add("firstkey", 1).add("keystep", find.step)
                : new Fields()
                        .add("lastkey", find.last)
                        .add("keystep", find.step)
                        .add("limit", find.limit);
        return fields.add("begin_search", typed(begin.keyword == null ? "index" : "keyword", place))
                .add("find_keys", typed(find.isCounted ? "keynum" : "range", keys))
                .toReply();
    }

    private static RespValue typed(String type, Fields spec) {
        return new Fields().add("type", type).add("spec", spec.toReply()).toReply();
    }

    /** Returns the flags as a set of words. */
    static RespValue words(Iterable<String> words) {
        List<RespValue> items = new ArrayList<>();
        words.forEach(word -> items.add(RespValue.simple(word)));
        return new RespValue.SetValue(items);
    }
}

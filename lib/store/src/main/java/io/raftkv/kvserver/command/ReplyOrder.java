package io.raftkv.kvserver.command;

import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.ToLongFunction;

/**
 * Sorts the members of small values in replies, as Redis returns them. It promises no order, but applications have come to depend on it.
 *
 * <p>Threads: any; no state.
 */
public final class ReplyOrder {
    /** Redis keeps a set of integers sorted up to this size. */
    private static final int MAX_INTEGERS = 512;

    private ReplyOrder() {}

    /** Returns the members of a set by their value if they are few integers. */
    public static List<RespValue> ofSet(List<RespValue> members) {
        boolean areIntegers =
                members.size() <= MAX_INTEGERS && members.stream().allMatch(member -> Decimal.isInteger(bytes(member)));
        return areIntegers ? sorted(members, 1, Decimal::valueOf) : members;
    }

    /** Like {@link #ofSet}, for the reply to a scan. */
    public static RespValue ofSetPage(RespValue page) {
        return page.isError()
                ? page
                : RespValue.array(
                        page.asList().get(0),
                        RespValue.array(ofSet(page.asList().get(1).asList())));
    }

    /**
     * Sorts the reply to a scan.
     *
     * @param width the number of items that belong to each member
     */
    public static RespValue ofPage(RespValue page, int width, ToLongFunction<byte[]> place) {
        return RespValue.array(
                page.asList().get(0),
                RespValue.array(sorted(page.asList().get(1).asList(), width, place)));
    }

    private static List<RespValue> sorted(List<RespValue> items, int width, ToLongFunction<byte[]> place) {
        record Placed(long place, int index) {}
        Placed[] members = new Placed[items.size() / width];
        Arrays.setAll(members, i -> new Placed(place.applyAsLong(bytes(items.get(i * width))), i * width));
        Arrays.sort(members, (first, second) -> Long.compare(first.place(), second.place()));
        List<RespValue> sorted = new ArrayList<>(items.size());
        for (Placed member : members) {
            for (int i = 0; i < width; i++) {
                sorted.add(items.get(member.index() + i));
            }
        }
        return sorted;
    }

    private static byte[] bytes(RespValue member) {
        return ((RespValue.Bulk) member).bytes();
    }
}

package io.raftkv.protocol;

import java.util.BitSet;
import java.util.StringJoiner;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Writes and reads sets of hash slots in the form {@code 0-99,105,200-299}. The empty set is the empty text.
 *
 * <p>Threads: any; no state.
 */
public final class SlotSets {
    private static final Pattern RANGE = Pattern.compile("(\\d{1,5})(?:-(\\d{1,5}))?");

    private SlotSets() {}

    /** Returns a new set with all hash slots. */
    public static BitSet all() {
        BitSet slots = new BitSet();
        slots.set(0, KeySlot.SLOTS);
        return slots;
    }

    /** Returns the form that {@link #parse} reads. */
    public static String text(BitSet slots) {
        StringJoiner text = new StringJoiner(",");
        for (int first = slots.nextSetBit(0), end; first >= 0; first = slots.nextSetBit(end)) {
            end = slots.nextClearBit(first);
            text.add(first == end - 1 ? Integer.toString(first) : first + "-" + (end - 1));
        }
        return text.toString();
    }

    /**
     * Returns a new set.
     *
     * @throws IllegalArgumentException if the text names no hash slots
     */
    public static BitSet parse(String text) {
        BitSet slots = new BitSet();
        for (String range : text.isEmpty() ? new String[0] : text.split(",", -1)) {
            Matcher bounds = RANGE.matcher(range);
            int first = bounds.matches() ? Integer.parseInt(bounds.group(1)) : -1;
            int last = first < 0 || bounds.group(2) == null ? first : Integer.parseInt(bounds.group(2));
            if (first < 0 || first > last || last >= KeySlot.SLOTS) {
                throw new IllegalArgumentException(
                        "hash slots are written as 0-99,105, and end at " + (KeySlot.SLOTS - 1));
            }
            slots.set(first, last + 1);
        }
        return slots;
    }
}

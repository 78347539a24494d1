package io.raftkv.kvserver.apply;

import io.raftkv.kvserver.engine.Key;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;

/**
 * Several {@link Footprint}s, which may overlap.
 *
 * <p>Threads: one.
 */
public final class Footprints {
    // Each counts the footprints. No count is 0.
    private final Map<Key, Integer> keys = new HashMap<>();
    private final Map<Integer, Integer> wholeSlots = new HashMap<>();
    /** The slots of {@link #keys} and {@link #wholeSlots}. */
    private final Map<Integer, Integer> usedSlots = new HashMap<>();

    private int wholeShards;

    public void add(Footprint footprint) {
        count(footprint, 1);
    }

    public void remove(Footprint footprint) {
        count(footprint, -1);
    }

    private void count(Footprint footprint, int change) {
        wholeShards += footprint.isWhole() ? change : 0;
        for (Key key : footprint.keys()) {
            count(keys, key, change);
            count(usedSlots, key.hashSlot(), change);
        }
        BitSet slots = footprint.slots();
        for (int slot = slots.nextSetBit(0); slot >= 0; slot = slots.nextSetBit(slot + 1)) {
            count(wholeSlots, slot, change);
            count(usedSlots, slot, change);
        }
    }

    private static <T> void count(Map<T, Integer> counts, T item, int change) {
        counts.merge(item, change, (before, more) -> before + more == 0 ? null : before + more);
    }

    public boolean isEmpty() {
        return wholeShards == 0 && usedSlots.isEmpty();
    }

    public boolean contains(Key key) {
        return wholeShards > 0 || keys.containsKey(key) || wholeSlots.containsKey(key.hashSlot());
    }

    /** Returns whether any key of a slot is contained. */
    public boolean touches(int slot) {
        return wholeShards > 0 || !usedSlots.isEmpty() && usedSlots.containsKey(slot);
    }

    public boolean overlaps(Footprint footprint) {
        if (isEmpty()) {
            return false;
        }
        for (Key key : footprint.keys()) {
            if (contains(key)) {
                return true;
            }
        }
        return footprint.isWhole()
                || !footprint.slots().isEmpty() && footprint.slots().stream().anyMatch(this::touches);
    }
}

package io.raftkv.kvserver.apply;

import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.command.Watched;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.protocol.KeySlot;
import io.raftkv.protocol.SlotRange;
import io.raftkv.resp.CommandSpec;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What some commands use of database 0 in one shard: single keys, whole hash slots, or all keys.
 *
 * <p>Threads: immutable. Callers must not change {@code slots}.
 *
 * @param keys may contain a key several times
 * @param slots those of which any key may be used
 */
public record Footprint(List<Key> keys, BitSet slots, boolean isWhole) {
    public static final Footprint WHOLE = new Footprint(List.of(), new BitSet(), true);

    /** More keys count as their slots, which bounds the memory of a lock. The number is part of the log format. */
    private static final int MAX_KEYS = 2_048;

    private static final int KEY_BYTES = 160;
    private static final int SLOT_BYTES = 96;

    /** Returns the footprint of the slots from {@code first} to {@code last}. */
    public static Footprint ofSlots(int first, int last) {
        BitSet slots = new BitSet();
        slots.set(first, last + 1);
        return new Footprint(List.of(), slots, false);
    }

    public static Footprint of(List<Watched> watched, List<Queued> commands) {
        List<Key> keys = new ArrayList<>();
        BitSet slots = new BitSet();
        boolean isWhole = false;
        watched.forEach(key -> add(key.key().bytes(), keys, slots));
        for (Queued queued : commands) {
            CommandSpec spec = queued.command().spec();
            isWhole |= spec.name().equals("flushdb");
            boolean usesSlot = queued.command().usesSlot();
            for (int place : spec.keys(queued.args())) {
                if (usesSlot) {
                    slots.set(KeySlot.of(queued.args()[place]));
                } else {
                    add(queued.args()[place], keys, slots);
                }
            }
        }
        return new Footprint(keys, slots, isWhole);
    }

    private static void add(byte[] key, List<Key> keys, BitSet slots) {
        if (keys.size() < MAX_KEYS) {
            keys.add(Key.of(key));
        } else {
            slots.set(KeySlot.of(key));
        }
    }

    /** Returns where one of the slots is that a shard does not serve; or null. */
    public @Nullable SlotRange foreignTo(Ownership shard) {
        SlotRange owner = null;
        for (int i = 0; owner == null && i < keys.size(); i++) {
            owner = shard.elsewhere(keys.get(i).hashSlot());
        }
        for (int slot = slots.nextSetBit(0); owner == null && slot >= 0; slot = slots.nextSetBit(slot + 1)) {
            owner = shard.elsewhere(slot);
        }
        return owner;
    }

    /** Returns the approximate memory, also in {@link Footprints}. */
    long heapBytes() {
        long bytes = slots.size() / Byte.SIZE + (long) SLOT_BYTES * slots.cardinality();
        for (Key key : keys) {
            bytes += KEY_BYTES + key.bytes().length;
        }
        return bytes;
    }
}

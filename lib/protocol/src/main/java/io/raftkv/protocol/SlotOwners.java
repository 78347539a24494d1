package io.raftkv.protocol;

import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/**
 * The shard of each hash slot, as far as somebody knows. Each migration of a slot has a higher epoch than the one before. So any two of
 * these tables can be {@linkplain #merge merged}, in any order, and a late one does no harm.
 *
 * <p>Threads: immutable.
 *
 * @param founders the number of shards with which the cluster was created. A slot that never moved has the shard of {@link KeySlot}
 * @param moved the other slots, in their order
 */
public record SlotOwners(int founders, List<SlotRange> moved) {
    /** @throws IllegalArgumentException if the ranges overlap or have no epoch */
    public SlotOwners {
        moved = List.copyOf(moved);
        int next = 0;
        for (SlotRange range : moved) {
            if (range.first() < next || range.epoch() == 0) {
                throw new IllegalArgumentException("slots " + range.text() + " are out of order, or have not moved");
            }
            next = range.last() + 1;
        }
        if (founders < 1) {
            throw new IllegalArgumentException("a cluster is created with at least one shard");
        }
    }

    /** Returns the slots of a new cluster with so many shards. */
    public static SlotOwners founding(int shards) {
        return new SlotOwners(shards, List.of());
    }

    /** Returns whether any slot has ever moved. */
    public boolean hasChanged() {
        return !moved.isEmpty();
    }

    /** Returns the shard of a hash slot. */
    public int shardOf(int slot) {
        int at = search(slot);
        return at < 0 ? KeySlot.shardOf(slot, founders) : moved.get(at).shard();
    }

    /** Returns the neighbours of a slot that have the same shard and the same epoch. */
    public SlotRange rangeAt(int slot) {
        int at = search(slot);
        if (at >= 0) {
            return moved.get(at);
        }
        int next = -1 - at;
        int shard = KeySlot.shardOf(slot, founders);
        return new SlotRange(
                Math.max(
                        KeySlot.firstSlot(shard, founders),
                        next == 0 ? 0 : moved.get(next - 1).last() + 1),
                Math.min(
                        KeySlot.lastSlot(shard, founders),
                        next == moved.size() ? KeySlot.SLOTS : moved.get(next).first() - 1),
                shard,
                0);
    }

    /** Returns an index in {@link #moved}, as {@link java.util.Arrays#binarySearch(int[], int)} does. */
    private int search(int slot) {
        int low = 0;
        for (int high = moved.size() - 1; low <= high; ) {
            int middle = (low + high) >>> 1;
            SlotRange range = moved.get(middle);
            if (range.last() < slot) {
                low = middle + 1;
            } else if (range.first() > slot) {
                high = middle - 1;
            } else {
                return middle;
            }
        }
        return -1 - low;
    }

    /** Returns the slots from this one on that have its shard without a gap. The epoch is the highest of theirs. */
    public SlotRange runFrom(int slot) {
        SlotRange range = rangeAt(slot);
        long epoch = range.epoch();
        while (range.last() + 1 < KeySlot.SLOTS && shardOf(range.last() + 1) == range.shard()) {
            range = rangeAt(range.last() + 1);
            epoch = Math.max(epoch, range.epoch());
        }
        return new SlotRange(slot, range.last(), range.shard(), epoch);
    }

    /** Returns all slots in their order. Neighbouring runs have different shards. */
    public List<SlotRange> runs() {
        List<SlotRange> runs = new ArrayList<>();
        for (int slot = 0;
                slot < KeySlot.SLOTS;
                slot = runs.get(runs.size() - 1).last() + 1) {
            runs.add(runFrom(slot));
        }
        return runs;
    }

    /** Returns the runs of one shard. */
    public List<SlotRange> runsOf(int shard) {
        return runs().stream().filter(run -> run.shard() == shard).toList();
    }

    /** Returns the slots of one shard, in a new set. */
    public BitSet slotsOf(int shard) {
        BitSet slots = new BitSet();
        if (shard >= 0 && shard < founders) {
            slots.set(KeySlot.firstSlot(shard, founders), KeySlot.lastSlot(shard, founders) + 1);
        }
        moved.forEach(range -> slots.set(range.first(), range.last() + 1, range.shard() == shard));
        return slots;
    }

    /** Returns the first slot of the upper half of a shard's slots; -1 if it has fewer than two. */
    public int middleOf(int shard) {
        BitSet slots = slotsOf(shard);
        int count = slots.cardinality();
        return count < 2 ? -1 : slots.stream().skip(count / 2).findFirst().orElseThrow();
    }

    /** Returns whether all slots of a range have its epoch or a later one. */
    public boolean hasReached(SlotRange range) {
        return newPartsOf(range).isEmpty();
    }

    /** Returns the parts of a range whose slots have an earlier epoch in this table, in their order. */
    public List<SlotRange> newPartsOf(SlotRange range) {
        List<SlotRange> parts = new ArrayList<>();
        for (int slot = range.first(), last; slot <= range.last(); slot = last + 1) {
            SlotRange known = rangeAt(slot);
            last = Math.min(known.last(), range.last());
            if (known.epoch() < range.epoch()) {
                parts.add(new SlotRange(slot, last, range.shard(), range.epoch()));
            }
        }
        return parts;
    }

    /** Returns this table with a range, except where it has a later epoch. */
    public SlotOwners with(SlotRange range) {
        return range.epoch() == 0 ? this : merge(new SlotOwners(founders, List.of(range)));
    }

    /** Returns a table with the later epoch of each slot. It is this object if the other one knows nothing new. */
    public SlotOwners merge(SlotOwners other) {
        if (!other.hasChanged()) {
            return this;
        }
        List<SlotRange> merged = new ArrayList<>();
        for (int slot = 0, last; slot < KeySlot.SLOTS; slot = last + 1) {
            SlotRange mine = rangeAt(slot);
            SlotRange theirs = other.rangeAt(slot);
            SlotRange later = theirs.epoch() > mine.epoch() ? theirs : mine;
            last = Math.min(mine.last(), theirs.last());
            if (later.epoch() > 0) {
                append(merged, new SlotRange(slot, last, later.shard(), later.epoch()));
            }
        }
        return merged.equals(moved) ? this : new SlotOwners(founders, merged);
    }

    private static void append(List<SlotRange> ranges, SlotRange next) {
        SlotRange before = ranges.isEmpty() ? null : ranges.get(ranges.size() - 1);
        if (before != null
                && before.last() + 1 == next.first()
                && before.shard() == next.shard()
                && before.epoch() == next.epoch()) {
            ranges.set(ranges.size() - 1, new SlotRange(before.first(), next.last(), next.shard(), next.epoch()));
        } else {
            ranges.add(next);
        }
    }

    /** Reads {@code [founders, [range, ...]]}. */
    public static SlotOwners of(RespValue reply) {
        List<RespValue> row = reply.asRow(2);
        return new SlotOwners(row.get(0).asInt(), row.get(1).asList(SlotRange::of));
    }

    /** Returns the form that {@link #of} reads. */
    public RespValue toReply() {
        return RespValue.array(
                RespValue.integer(founders),
                RespValue.array(moved.stream().map(SlotRange::toReply).toList()));
    }
}

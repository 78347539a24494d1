package io.raftkv.protocol;

import io.raftkv.resp.RespValue;
import java.util.List;

/**
 * Neighbouring hash slots of one shard.
 *
 * <p>Threads: immutable.
 *
 * @param last inclusive
 * @param epoch the id of the {@link Migration} that gave the slots to the shard; 0 if they never moved
 */
public record SlotRange(int first, int last, int shard, long epoch) {
    /** @throws IllegalArgumentException if these are no hash slots */
    public SlotRange {
        if (first < 0 || first > last || last >= KeySlot.SLOTS || shard < 0 || epoch < 0) {
            throw new IllegalArgumentException(
                    "no shard " + shard + " can have the slots " + first + " to " + last + " in epoch " + epoch);
        }
    }

    /** Returns the number of slots. */
    public int size() {
        return last - first + 1;
    }

    /** Returns whether a hash slot lies in this range. */
    public boolean contains(int slot) {
        return first <= slot && slot <= last;
    }

    /** Returns the slots as {@code 0-8191}, or as one number. */
    public String text() {
        return first == last ? Integer.toString(first) : first + "-" + last;
    }

    /** Reads {@code [first, last, shard, epoch]}. */
    public static SlotRange of(RespValue reply) {
        List<RespValue> row = reply.asRow(4);
        return new SlotRange(
                row.get(0).asInt(),
                row.get(1).asInt(),
                row.get(2).asInt(),
                row.get(3).asLong());
    }

    /** Returns the form that {@link #of} reads. */
    public RespValue toReply() {
        return RespValue.array(
                RespValue.integer(first), RespValue.integer(last), RespValue.integer(shard), RespValue.integer(epoch));
    }
}

package io.raftkv.protocol;

import io.raftkv.resp.RespValue;
import java.util.BitSet;
import java.util.List;
import java.util.stream.LongStream;

/**
 * A split or a merge that has begun: the source gives its hash slots from {@code firstSlot} on to the target. Both are in one group
 * meanwhile. The logs of the two shards store the progress.
 *
 * <p>Threads: immutable.
 *
 * @param id the version of the shard map that began it. It becomes the {@linkplain SlotRange#epoch epoch} of the slots
 * @param isMerge whether all slots move. In a split, large slots stay
 * @param isCancelled whether the slots stay that have not moved yet
 */
public record Migration(long id, int source, int target, int firstSlot, boolean isMerge, boolean isCancelled) {
    /** The level of {@link Feature#SPLITS}. */
    public static final int LEVEL = Feature.LEVEL_OF_0_3;

    /** Returns whether a shard is the source or the target. */
    public boolean concerns(int shard) {
        return shard == source || shard == target;
    }

    /** Returns the slots that the source has according to a table, and that have to move. */
    public BitSet slotsLeft(SlotOwners owners) {
        BitSet slots = owners.slotsOf(source);
        slots.clear(0, firstSlot);
        return slots;
    }

    /** Returns a text such as "split of shard 0 into shard 4". */
    public String text() {
        return (isMerge ? "merge" : "split") + " of shard " + source + " into shard " + target;
    }

    /** Reads {@code [id, source, target, first slot, merge, cancelled]}. */
    public static Migration of(RespValue reply) {
        List<RespValue> row = reply.asRow(6);
        return new Migration(
                row.get(0).asLong(),
                row.get(1).asInt(),
                row.get(2).asInt(),
                row.get(3).asInt(),
                row.get(4).asLong() != 0,
                row.get(5).asLong() != 0);
    }

    /** Returns the form that {@link #of} reads. */
    public RespValue toReply() {
        return RespValue.array(LongStream.of(id, source, target, firstSlot, isMerge ? 1 : 0, isCancelled ? 1 : 0)
                .mapToObj(RespValue::integer)
                .toList());
    }
}

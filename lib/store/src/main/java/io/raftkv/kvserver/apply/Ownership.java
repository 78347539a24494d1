package io.raftkv.kvserver.apply;

import io.raftkv.protocol.Feature;
import io.raftkv.protocol.SlotOwners;
import io.raftkv.protocol.SlotRange;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/**
 * The hash slots of a shard, as its log has decided them, and the batch that is on its way to or from it. Database 0 contains only keys of
 * slots that the shard {@linkplain #elsewhere serves}.
 *
 * <p>Threads: immutable.
 *
 * @param owners exact for the slots of this shard. For a slot that has left, it names the shard that received it
 * @param closed the id of the last migration from this shard that has ended; 0 for none
 * @param outgoing the batch that the target has not confirmed yet, or null. No shard serves its slots until the target has attached them
 * @param incoming how much of a batch has arrived, or null
 */
public record Ownership(
        int shard,
        SlotOwners owners,
        long closed,
        @Nullable Batch outgoing,
        @Nullable Arrival incoming) {
    /** The only shard of a cluster. */
    public static final Ownership ALL = first(0, 1);

    /** Names a batch. With the term, an index is unique also after a manual recovery of the log. */
    public record BatchId(long term, long index) {}

    /**
     * Slots that move together.
     *
     * @param slots with the target, and the id of the migration as their epoch
     * @param timeMs the cluster time at which the source stopped to serve them
     */
    public record Batch(BatchId id, SlotRange slots, long timeMs) {}

    /** @param next where the next part of the batch begins */
    public record Arrival(BatchId id, KeyParts.Cursor next) {}

    /** Returns the state of a shard with an empty log. A shard that is no founder has no slots. */
    public static Ownership first(int shard, int founders) {
        return new Ownership(shard, SlotOwners.founding(founders), 0, null, null);
    }

    /** Returns whether the shard has taken part in a migration. */
    public boolean hasChanged() {
        return owners.hasChanged() || closed != 0 || outgoing != null || incoming != null;
    }

    /** Returns whether the slots of entries with this feature level are checked. Released builds checked none. */
    public boolean hasGate(int level) {
        return Feature.SPLITS.isIn(level) || shard >= owners.founders() || hasChanged();
    }

    /** Returns where a slot is, or where it is going; null if this shard serves it. */
    public @Nullable SlotRange elsewhere(int slot) {
        if (outgoing != null && outgoing.slots.contains(slot)) {
            return outgoing.slots;
        }
        return owners.shardOf(slot) == shard ? null : owners.rangeAt(slot);
    }

    /** Returns whether a slot belongs to the outgoing batch. */
    public boolean isLeaving(int slot) {
        return outgoing != null && outgoing.slots.contains(slot);
    }

    /** Returns the slots that this shard serves, in a new set. */
    public BitSet served() {
        BitSet slots = owners.slotsOf(shard);
        if (outgoing != null) {
            slots.clear(outgoing.slots.first(), outgoing.slots.last() + 1);
        }
        return slots;
    }

    /** Returns the first slot behind a served one that this shard does not serve. */
    public int endOfRun(int slot) {
        int end = owners.runFrom(slot).last() + 1;
        return outgoing != null && slot < outgoing.slots.first() ? Math.min(end, outgoing.slots.first()) : end;
    }

    /** Returns where the next part of a batch for this shard begins. */
    public KeyParts.Cursor nextPartOf(BatchId batch) {
        return incoming != null && incoming.id.equals(batch) ? incoming.next : KeyParts.Cursor.START;
    }

    Ownership withOwners(SlotOwners other) {
        return new Ownership(shard, other, closed, outgoing, incoming);
    }

    Ownership withClosed(long migration) {
        return new Ownership(shard, owners, Math.max(closed, migration), outgoing, incoming);
    }

    Ownership withOutgoing(@Nullable Batch batch) {
        return new Ownership(shard, owners, closed, batch, incoming);
    }

    Ownership withIncoming(@Nullable Arrival arrival) {
        return new Ownership(shard, owners, closed, outgoing, arrival);
    }
}

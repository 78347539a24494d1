package io.raftkv.kvserver.apply;

import io.raftkv.protocol.SlotOwners;
import io.raftkv.protocol.SlotRange;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Writes the records about slots to the log and to snapshots.
 *
 * <pre>
 * ownership = u32 shard | owners | i64 closed | u8 1 and batch, or u8 0 | u8 1 and id and cursor, or u8 0
 * owners    = u32 founders | u32 count | count × range
 * batch     = id | range | i64 time
 * range     = u16 first | u16 last | u32 shard | i64 epoch
 * id        = i64 term | i64 index
 * cursor    = i64 rank of the key | i64 offset in its value
 * </pre>
 *
 * <p>Threads: any; no state.
 */
final class SlotCodec {
    private SlotCodec() {}

    static void write(DataOutput out, Ownership state) throws IOException {
        out.writeInt(state.shard());
        write(out, state.owners());
        out.writeLong(state.closed());
        Ownership.Batch batch = state.outgoing();
        out.writeBoolean(batch != null);
        if (batch != null) {
            write(out, batch.id());
            write(out, batch.slots());
            out.writeLong(batch.timeMs());
        }
        Ownership.Arrival arrival = state.incoming();
        out.writeBoolean(arrival != null);
        if (arrival != null) {
            write(out, arrival.id());
            write(out, arrival.next());
        }
    }

    static Ownership ownership(DataInput in) throws IOException {
        return new Ownership(
                in.readInt(),
                owners(in),
                in.readLong(),
                in.readBoolean() ? new Ownership.Batch(id(in), range(in), in.readLong()) : null,
                in.readBoolean() ? new Ownership.Arrival(id(in), cursor(in)) : null);
    }

    static void write(DataOutput out, SlotOwners owners) throws IOException {
        out.writeInt(owners.founders());
        out.writeInt(owners.moved().size());
        for (SlotRange range : owners.moved()) {
            write(out, range);
        }
    }

    static SlotOwners owners(DataInput in) throws IOException {
        int founders = in.readInt();
        List<SlotRange> moved = new ArrayList<>();
        try {
            for (int left = in.readInt(); left > 0; left--) {
                moved.add(range(in));
            }
            return new SlotOwners(founders, moved);
        } catch (IllegalArgumentException e) {
            throw new IOException("the slots of the shard are damaged: " + e.getMessage(), e);
        }
    }

    static void write(DataOutput out, SlotRange range) throws IOException {
        out.writeShort(range.first());
        out.writeShort(range.last());
        out.writeInt(range.shard());
        out.writeLong(range.epoch());
    }

    static SlotRange range(DataInput in) throws IOException {
        try {
            return new SlotRange(in.readUnsignedShort(), in.readUnsignedShort(), in.readInt(), in.readLong());
        } catch (IllegalArgumentException e) {
            throw new IOException("the slots of the shard are damaged: " + e.getMessage(), e);
        }
    }

    static void write(DataOutput out, Ownership.BatchId id) throws IOException {
        out.writeLong(id.term());
        out.writeLong(id.index());
    }

    static Ownership.BatchId id(DataInput in) throws IOException {
        return new Ownership.BatchId(in.readLong(), in.readLong());
    }

    static void write(DataOutput out, KeyParts.Cursor cursor) throws IOException {
        out.writeLong(cursor.rank());
        out.writeLong(cursor.offset());
    }

    static KeyParts.Cursor cursor(DataInput in) throws IOException {
        return new KeyParts.Cursor(in.readLong(), in.readLong());
    }
}

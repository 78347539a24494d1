package io.raftkv.raft.log;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * The format of a record. A record contains everything that one append call makes durable. It is valid as a whole or
 * not at all.
 *
 * <pre>
 * record: u32 length, a multiple of 8 | u32 CRC32C | u64 LSN | u64 durable LSN | u16 type | u16 0 | u32 items | items | zeros
 * items:  u8 kind | u64 group | ...
 *   HARD_STATE     u64 term | u64 voted-for server, 0 if none | u64 its incarnation
 *   ENTRIES        u64 term | u64 first index | u32 count | count × (u32 length | u32 CRC32C | body)
 *   MOVED_ENTRIES  as ENTRIES: copies of entries from an old file, which replace them
 *   START          u64 index | u64 term: the log now starts after this entry
 *   REPLACE        as START, but the log did not contain this entry, so all entries are removed
 *   REPLICA        u64 incarnation: all later items of the group belong to this replica
 *   DROP           the group is removed; its incarnation is remembered
 *   GENESIS        u32 length | configuration: the initial one, as long as the log begins at index 0
 *   TOMBSTONE      u64 incarnation: the remembered incarnation of a dropped group; only in a summary
 *   GROUP          u64 term | u64 voted-for server | u64 its incarnation | u64 start index | u64 start term | u64 last index
 *                  | u64 own incarnation, 0 if unknown
 * </pre>
 *
 * <p>The checksum covers the file number, the offset and the whole record except the checksum itself. So a record at a
 * wrong place, or one left from an earlier use of the file, is never valid. The <em>durable LSN</em> is the last record
 * that was known to be synced when this record was built. It distinguishes a torn write from damage.
 */
final class RecordFormat {
    static final int HEADER_BYTES = 32;
    static final int CRC_AT = 4;
    static final int LSN_AT = 8;
    static final int DURABLE_LSN_AT = 16;
    static final int TYPE_AT = 24;
    static final int ITEMS_AT = 28;
    static final int ALIGNMENT = 8;

    /** Written by groups. */
    static final short WRITES = 1;
    /** The state of all groups, at the start of each file. Earlier files are then needed for their entries only. */
    static final short SUMMARY = 2;
    /** No items; its durable LSN shows that all earlier records are synced. */
    static final short MARK = 3;

    static final byte HARD_STATE = 1;
    static final byte ENTRIES = 2;
    static final byte MOVED_ENTRIES = 3;
    static final byte START = 4;
    static final byte REPLACE = 5;
    static final byte DROP = 6;
    static final byte GROUP = 7;
    static final byte REPLICA = 8;
    static final byte TOMBSTONE = 9;
    static final byte GENESIS = 10;

    static final int ITEM_BYTES = 1 + Long.BYTES;
    static final int HARD_STATE_BYTES = ITEM_BYTES + 3 * Long.BYTES;
    static final int ENTRIES_BYTES = ITEM_BYTES + 2 * Long.BYTES + Integer.BYTES;
    static final int ENTRY_BYTES = 2 * Integer.BYTES;
    static final int START_BYTES = ITEM_BYTES + 2 * Long.BYTES;
    static final int GROUP_BYTES = ITEM_BYTES + 7 * Long.BYTES;
    static final int REPLICA_BYTES = ITEM_BYTES + Long.BYTES;
    /** Without the configuration. */
    static final int GENESIS_BYTES = ITEM_BYTES + Integer.BYTES;

    private RecordFormat() {}

    /** Returns the size of an item without its entries or its configuration; 0 for an unknown kind. */
    static int fixedBytes(byte kind) {
        return switch (kind) {
            case HARD_STATE -> HARD_STATE_BYTES;
            case ENTRIES, MOVED_ENTRIES -> ENTRIES_BYTES;
            case START, REPLACE -> START_BYTES;
            case DROP -> ITEM_BYTES;
            case GROUP -> GROUP_BYTES;
            case REPLICA, TOMBSTONE -> REPLICA_BYTES;
            case GENESIS -> GENESIS_BYTES;
            default -> 0;
        };
    }

    static long aligned(long bytes) {
        return bytes + ALIGNMENT - 1 & -ALIGNMENT;
    }

    /**
     * Starts the checksum of a record with its file number, its offset, and its header, which is at {@code at} in
     * {@code buffer}.
     */
    static void beginCrc(CRC32C crc, ByteBuffer seed, long seq, long offset, ByteBuffer buffer, int at) {
        seed.clear();
        seed.putLong(seq).putLong(offset).putInt(buffer.getInt(at));
        crc.reset();
        crc.update(seed.flip());
        update(crc, buffer, at + LSN_AT, at + HEADER_BYTES);
    }

    /** Creates the {@code seed} buffer for {@link #beginCrc}. */
    static ByteBuffer newSeed() {
        return ByteBuffer.allocate(2 * Long.BYTES + Integer.BYTES);
    }

    static void update(CRC32C crc, ByteBuffer buffer, int from, int to) {
        int position = buffer.position();
        int limit = buffer.limit();
        crc.update(buffer.limit(to).position(from));
        buffer.limit(limit).position(position);
    }
}

package io.raftkv.protocol;

import java.nio.charset.StandardCharsets;

/**
 * Maps a key to its hash slot, by the rule of Redis Cluster, and a hash slot to its shard in a new cluster.
 * After a split or a merge, {@link SlotOwners} has the shard.
 *
 * <p>Threads: any; no state.
 */
public final class KeySlot {
    /** The number of hash slots. */
    public static final int SLOTS = 16384;

    /** The CRC of each byte, followed by none, one, two and three zero bytes. */
    private static final char[] CRC = table();

    private KeySlot() {}

    /** Returns the hash slot of a key: CRC16/XMODEM of its {@code {tag}}, or of the whole key, modulo {@link #SLOTS}. */
    public static int of(byte[] key) {
        int open = indexOf(key, '{', 0);
        int close = open < 0 ? -1 : indexOf(key, '}', open + 1);
        boolean tagged = close > open + 1;
        return (tagged ? crc16(key, open + 1, close) : crc16(key, 0, key.length)) % SLOTS;
    }

    /** Returns the hash slot of a key in UTF-8. */
    public static int of(String key) {
        return of(key.getBytes(StandardCharsets.UTF_8));
    }

    /**
     * Returns the shard of a hash slot.
     *
     * @param slot {@code [0, SLOTS)}
     * @param shards number of shards, {@code [1, SLOTS]}
     */
    public static int shardOf(int slot, int shards) {
        return (int) ((long) slot * shards / SLOTS);
    }

    /** Returns the shard of a key. */
    public static int shardOf(byte[] key, int shards) {
        return shardOf(of(key), shards);
    }

    /** Returns the first hash slot of a shard. */
    public static int firstSlot(int shard, int shards) {
        return (int) (((long) shard * SLOTS + shards - 1) / shards);
    }

    /** Returns the last hash slot of a shard, inclusive. */
    public static int lastSlot(int shard, int shards) {
        return firstSlot(shard + 1, shards) - 1;
    }

    private static int indexOf(byte[] key, char wanted, int from) {
        for (int i = from; i < key.length; i++) {
            if (key[i] == wanted) {
                return i;
            }
        }
        return -1;
    }

    private static int crc16(byte[] bytes, int from, int to) {
        int crc = 0;
        int i = from;
        // These four look-ups do not wait for each other.
        for (; i + 4 <= to; i += 4) {
            crc = CRC[0x300 | (crc >>> 8 ^ bytes[i]) & 0xFF]
                    ^ CRC[0x200 | (crc ^ bytes[i + 1]) & 0xFF]
                    ^ CRC[0x100 | bytes[i + 2] & 0xFF]
                    ^ CRC[bytes[i + 3] & 0xFF];
        }
        for (; i < to; i++) {
            crc = (crc << 8 ^ CRC[(crc >>> 8 ^ bytes[i]) & 0xFF]) & 0xFFFF;
        }
        return crc;
    }

    // The polynomial is 0x1021, as in the Redis Cluster specification.
    private static char[] table() {
        char[] table = new char[4 * 256];
        for (int i = 0; i < table.length; i++) {
            int crc = i < 256 ? i << 8 : table[i - 256];
            for (int bit = 0; bit < 8; bit++) {
                crc = (crc & 0x8000) != 0 ? crc << 1 ^ 0x1021 : crc << 1;
            }
            table[i] = (char) crc;
        }
        return table;
    }
}

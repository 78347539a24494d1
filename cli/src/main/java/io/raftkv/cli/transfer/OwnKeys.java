package io.raftkv.cli.transfer;

import io.raftkv.protocol.KeySlot;
import java.util.Arrays;
import java.util.UUID;

/**
 * The keys that an import or a restore needs in the cluster until it ends.
 *
 * <p>Threads: any; no state.
 */
public final class OwnKeys {
    /** The name of one key, and the beginning of all others. */
    public static final String NAME = "raftkv-import";

    private static final byte[] PREFIX = ServerLink.word(NAME + ":");
    /** For each hash slot, a number that belongs to it. */
    private static final int[] TAGS = tags();

    private OwnKeys() {}

    private static int[] tags() {
        int[] tags = new int[KeySlot.SLOTS];
        for (int tag = 1, left = tags.length; left > 0; tag++) {
            int slot = KeySlot.of(Integer.toString(tag));
            if (tags[slot] == 0) {
                tags[slot] = tag;
                left--;
            }
        }
        return tags;
    }

    /** Returns a key of a hash slot. */
    public static byte[] inSlot(int slot, String name) {
        return ServerLink.word(NAME + ":{" + TAGS[slot] + "}:" + name);
    }

    /** Returns the key under which the parts of a value are collected. Only a key of the same hash slot can be renamed to it. */
    static byte[] forPartsOf(byte[] key) {
        return inSlot(KeySlot.of(key), UUID.nameUUIDFromBytes(key).toString());
    }

    static boolean contain(byte[] key) {
        int length = Math.min(key.length, PREFIX.length);
        return length >= NAME.length() && Arrays.equals(key, 0, length, PREFIX, 0, length);
    }
}

package io.raftkv.transfer;

import io.raftkv.protocol.KeySlot;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Pattern;

/**
 * The keys that an import or a restore needs in the cluster until it ends, and those of a mirror at its target.
 *
 * <p>Threads: any; no state.
 */
public final class OwnKeys {
    /** The name of one key, and the beginning of all others. */
    public static final String NAME = "raftkv-import";

    /** The end of the keys that say how far the writes of Redis are replayed. */
    public static final String OFFSETS = "offsets";

    private static final Pattern ALL =
            Pattern.compile(NAME + "(:" + OFFSETS + "|:\\{\\d+}:(" + OFFSETS + "|[0-9a-f-]{36}))?");
    private static final String MIRROR = "raftkv-mirror:";
    private static final Pattern OF_MIRRORS = Pattern.compile(MIRROR + "[0-9a-f-]{8,}");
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

    /** Returns the key in which a mirror of this cluster stores its state. */
    public static String ofMirror(String clusterId) {
        return MIRROR + clusterId;
    }

    /** Returns the key under which a mirror collects the parts of a value of this hash slot. */
    public static byte[] forMirroredParts(String clusterId, int slot) {
        return ServerLink.word(ofMirror(clusterId) + ":{" + TAGS[slot] + "}");
    }

    /** Returns the id of the cluster if a mirror stores its state in this key. */
    public static Optional<String> clusterOfMirror(byte[] key) {
        return isOfMirror(key)
                ? Optional.of(new String(key, StandardCharsets.ISO_8859_1).substring(MIRROR.length()))
                : Optional.empty();
    }

    /** Returns whether a mirror of any cluster stores its state in this key. */
    static boolean isOfMirror(byte[] key) {
        return key.length > MIRROR.length()
                && key[0] == MIRROR.charAt(0)
                && OF_MIRRORS
                        .matcher(new String(key, StandardCharsets.ISO_8859_1))
                        .matches();
    }

    public static boolean contain(byte[] key) {
        return key.length >= NAME.length()
                && key[0] == NAME.charAt(0)
                && ALL.matcher(new String(key, StandardCharsets.ISO_8859_1)).matches();
    }
}

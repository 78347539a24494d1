package io.raftkv.transfer;

import io.raftkv.protocol.Feature;
import java.io.IOException;

/**
 * The limits of a cluster that matter for a transfer.
 *
 * @param maxValueBytes the longest argument of a command
 * @param level the feature level
 */
public record Capacity(int maxKeyBytes, int maxValueBytes, int level) {
    /** What the largest cluster accepts. */
    public static final Capacity LARGEST = new Capacity(Integer.MAX_VALUE, 512 << 20, Feature.TRANSFERS.level());
    /** A command may be so much longer than its longest argument, besides its name and a key. */
    private static final int HEADROOM_BYTES = 100 << 10;

    /** Asks the cluster. If the user may not read a limit, the server refuses what is too large. */
    public static Capacity of(ClusterServers cluster) throws IOException {
        String key = cluster.setting("maxKeyBytes");
        String value = cluster.setting("proto-max-bulk-len");
        return new Capacity(
                key == null ? LARGEST.maxKeyBytes : Integer.parseInt(key),
                value == null ? LARGEST.maxValueBytes : Integer.parseInt(value),
                cluster.level());
    }

    /** Returns the length of the parts of large values. A part ends with the element that exceeds it. */
    public int partBytes() {
        return Math.min(Source.PART_BYTES, Math.max(HEADROOM_BYTES, maxValueBytes) / 2);
    }

    /** Returns whether a command with so many bytes is short enough. */
    public boolean allows(long commandBytes) {
        return commandBytes <= (long) maxValueBytes + HEADROOM_BYTES;
    }

    /** Returns the end of the message about something that needs {@link Feature#TRANSFERS}. */
    public String needsLevel() {
        return Feature.TRANSFERS.missingAt(level);
    }
}

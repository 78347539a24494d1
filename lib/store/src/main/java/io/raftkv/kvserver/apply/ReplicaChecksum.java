package io.raftkv.kvserver.apply;

import io.raftkv.resp.RespValue;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Finds out whether the replicas of a shard have the same data. Each replica sums up the effects of all commands. Now and then the leader
 * writes a mark into the log. At a mark, each replica notes its sum. The next mark contains what the leader has noted, and the other replicas
 * compare it with their own note. So all compare the sums of the same entry, whatever has been applied since.
 *
 * <p>Threads: the loop of the shard.
 */
final class ReplicaChecksum {
    /** Enough bytes of a value to notice a difference. */
    private static final int MAX_BYTES = 64;

    private static final long FACTOR = 0x9E3779B97F4A7C15L;

    private long sum;
    /** The last mark, and the sum before it. */
    private long markIndex;

    private long markSum;
    /** The index of the last mark at which the sums were equal. */
    private long equalIndex;
    /** Since the last mark at which the sums were equal. Not a part of the state: it is different on each replica. */
    private @Nullable String difference;

    /** Adds the effect of a command: its reply, and the size of the data after it. */
    void add(RespValue reply, long keys, long bytes) {
        mix(reply);
        mix(keys);
        mix(bytes);
    }

    private void mix(long value) {
        sum = (sum ^ value) * FACTOR;
        sum ^= sum >>> 32;
    }

    private void mix(RespValue reply) {
        if (reply.isError()) {
            mix(-1); // During an upgrade, servers can have different texts.
        } else if (reply instanceof RespValue.Int v) {
            mix(v.value());
        } else if (reply instanceof RespValue.Bulk v) {
            mix(v.bytes().length);
            for (int i = 0; i < v.bytes().length && i < MAX_BYTES; i++) {
                mix(v.bytes()[i]);
            }
        } else if (reply instanceof RespValue.Array v) {
            mix(v.items().size());
            v.items().forEach(this::mix);
        } else {
            mix(ReplySize.of(reply));
        }
    }

    /** Returns a task that takes back the effects of later commands. */
    Runnable save() {
        long saved = sum;
        return () -> sum = saved;
    }

    /** Returns the last mark, for the next one. */
    long markIndex() {
        return markIndex;
    }

    long markSum() {
        return markSum;
    }

    /**
     * Notes the sum at a mark.
     *
     * @param leaderIndex the previous mark as the leader has noted it
     */
    void mark(long index, long leaderIndex, long leaderSum) {
        if (leaderIndex == markIndex && leaderSum == markSum) {
            equalIndex = markIndex;
            difference = null;
        } else if (leaderIndex == markIndex && difference == null) {
            difference = "its data differs from that of the leader at entry " + markIndex
                    + "; at the last comparison, at entry " + equalIndex + ", it did not";
        }
        markIndex = index;
        markSum = sum;
    }

    /** Returns how the data differs from that of the leader, or null. Another leader may have the same data as this replica. */
    @Nullable
    String difference() {
        return difference;
    }

    void writeTo(DataOutputStream out) throws IOException {
        out.writeLong(sum);
        out.writeLong(markIndex);
        out.writeLong(markSum);
        out.writeLong(equalIndex);
    }

    static ReplicaChecksum read(DataInputStream in) throws IOException {
        ReplicaChecksum checksum = new ReplicaChecksum();
        checksum.sum = in.readLong();
        checksum.markIndex = in.readLong();
        checksum.markSum = in.readLong();
        checksum.equalIndex = in.readLong();
        return checksum;
    }

    ReplicaChecksum copy() {
        ReplicaChecksum copy = new ReplicaChecksum();
        copy.sum = sum;
        copy.markIndex = markIndex;
        copy.markSum = markSum;
        copy.equalIndex = equalIndex;
        return copy;
    }
}

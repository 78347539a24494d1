package io.raftkv.protocol;

import io.raftkv.config.Internal;
import io.raftkv.resp.RespValue;
import java.util.List;
import java.util.stream.LongStream;

/**
 * How much a KV server can take, and how much of it is in use.
 *
 * <p>Threads: immutable.
 *
 * @param capacityBytes {@code maxmemory}, or less if the heap lacks room; for shards on disk, their files and the free space
 * @param usedBytes what the replicas take of that
 * @param dataBytes the logical bytes of the replicas, as in {@link ShardLoad#bytes}
 * @param cores how many cores can serve requests
 * @param busyMs the CPU time that they take in a second
 */
@Internal
public record ServerLoad(long capacityBytes, long usedBytes, long dataBytes, boolean isOnDisk, int cores, int busyMs) {
    /** The overhead of less data says nothing about that of more. */
    public static final long LEAST_DATA_BYTES = 1 << 20;

    /** @throws IllegalArgumentException if there is no capacity */
    public ServerLoad {
        if (capacityBytes < 1 || cores < 1) {
            throw new IllegalArgumentException("a server has space and a core");
        }
    }

    /** Returns the bytes that a logical byte takes on this server. */
    public double overhead() {
        return dataBytes < LEAST_DATA_BYTES ? 1 : (double) usedBytes / dataBytes;
    }

    /** Returns what gives a server more room, for the texts of refusals. */
    public static String remedy(boolean isOnDisk) {
        return isOnDisk
                ? "free its disk, delete data, or add a group"
                : "raise its -Xmx and maxmemory, delete data, set maxmemory-policy, or add a group";
    }

    static ServerLoad of(RespValue reply) {
        List<RespValue> row = reply.asRow(6);
        return new ServerLoad(
                row.get(0).asLong(),
                row.get(1).asLong(),
                row.get(2).asLong(),
                row.get(3).asLong() != 0,
                row.get(4).asInt(),
                row.get(5).asInt());
    }

    RespValue toReply() {
        return RespValue.array(LongStream.of(capacityBytes, usedBytes, dataBytes, isOnDisk ? 1 : 0, cores, busyMs)
                .mapToObj(RespValue::integer)
                .toList());
    }
}

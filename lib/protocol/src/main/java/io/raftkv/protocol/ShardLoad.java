package io.raftkv.protocol;

import io.raftkv.config.Internal;
import io.raftkv.resp.RespValue;
import java.util.List;

/**
 * The size and the traffic of a shard, as its leader sees them.
 *
 * <p>Threads: immutable.
 *
 * @param bytes logical bytes, equal on all replicas
 * @param requests per second
 * @param hotKey a key with most of the requests, as printable ASCII; empty for none
 * @param heapBytes see {@link ShardSize}
 * @param evictableBytes see {@link ShardSize}
 */
@Internal
public record ShardLoad(
        long bytes, long requests, Cut bySize, Cut byLoad, String hotKey, long heapBytes, long evictableBytes) {
    /** Creates the load of a shard on disk without a policy. */
    public ShardLoad(long bytes, long requests, Cut bySize, Cut byLoad, String hotKey) {
        this(bytes, requests, bySize, byLoad, hotKey, 0, 0);
    }

    public ShardLoad(ShardSize size, long requests, Cut bySize, Cut byLoad, String hotKey) {
        this(size.bytes(), requests, bySize, byLoad, hotKey, size.heapBytes(), size.evictableBytes());
    }

    public ShardSize size() {
        return new ShardSize(bytes, heapBytes, evictableBytes);
    }

    /**
     * The split that comes closest to two equal halves.
     *
     * @param slot the first one of the upper half; -1 if there is no such split
     * @param percent the smaller half, of the whole shard
     * @param cause what keeps the halves unequal, such as "slot 12"; empty if the shard has not been examined yet
     */
    public record Cut(int slot, int percent, String cause) {
        public static final Cut UNKNOWN = new Cut(-1, 0, "");

        private static Cut of(RespValue reply) {
            List<RespValue> row = reply.asRow(3);
            return new Cut(row.get(0).asInt(), row.get(1).asInt(), row.get(2).asText());
        }

        private RespValue toReply() {
            return RespValue.array(RespValue.integer(slot), RespValue.integer(percent), RespValue.bulk(cause));
        }
    }

    static ShardLoad of(RespValue reply) {
        List<RespValue> row = reply.asRow(5);
        long bytes = row.get(0).asLong();
        return new ShardLoad(
                row.size() < 7 // Release 0.3 sends five values.
                        ? new ShardSize(bytes, 0, 0)
                        : new ShardSize(bytes, row.get(5).asLong(), row.get(6).asLong()),
                row.get(1).asLong(),
                Cut.of(row.get(2)),
                Cut.of(row.get(3)),
                row.get(4).asText());
    }

    RespValue toReply() {
        return RespValue.array(
                RespValue.integer(bytes),
                RespValue.integer(requests),
                bySize.toReply(),
                byLoad.toReply(),
                RespValue.bulk(hotKey),
                RespValue.integer(heapBytes),
                RespValue.integer(evictableBytes));
    }
}

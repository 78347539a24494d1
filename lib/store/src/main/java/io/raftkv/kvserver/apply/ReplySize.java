package io.raftkv.kvserver.apply;

import io.raftkv.resp.RespValue;
import java.util.List;

/**
 * Gives a reply the size that all replicas count. It decides where a pipeline ends and whether a transaction fits its limits, and it enters
 * the {@link ReplicaChecksum}. So these numbers are log format, unlike the estimate of {@link RespValue#heapBytes}.
 *
 * <p>Threads: any; no state.
 */
final class ReplySize {
    private static final int BYTES_PER_VALUE = 32;

    private ReplySize() {}

    static long of(RespValue reply) {
        if (reply instanceof RespValue.Bulk bulk) {
            return BYTES_PER_VALUE + (long) bulk.bytes().length;
        } else if (reply instanceof RespValue.Verbatim verbatim) {
            return BYTES_PER_VALUE + 2L * verbatim.text().length();
        }
        long sum = BYTES_PER_VALUE;
        List<RespValue> items = itemsOf(reply);
        for (int i = 0; i < items.size(); i++) {
            sum += of(items.get(i));
        }
        return sum;
    }

    private static List<RespValue> itemsOf(RespValue reply) {
        if (reply instanceof RespValue.Array array) {
            return array.items();
        } else if (reply instanceof RespValue.SetValue set) {
            return set.items();
        } else if (reply instanceof RespValue.MapValue map) {
            return map.keysAndValues();
        } else if (reply instanceof RespValue.PairedMap map) {
            return map.keysAndValues();
        }
        return reply instanceof RespValue.Pairs pairs ? pairs.flat() : List.of();
    }
}

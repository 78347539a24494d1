package io.raftkv.kvserver.apply;

import io.raftkv.resp.PackingList;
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
    private static final int ENCODED_BYTES_PER_VALUE = 6;
    private static final int BITS_PER_DIGIT = 3;

    private ReplySize() {}

    static long of(RespValue reply) {
        return of(reply, false);
    }

    /** Returns about the length of {@link RespValue#toBytes}. */
    static long encoded(RespValue reply) {
        return of(reply, true);
    }

    private static long of(RespValue reply, boolean isEncoded) {
        long sum = isEncoded ? ENCODED_BYTES_PER_VALUE + lineLength(reply) : BYTES_PER_VALUE;
        if (reply instanceof RespValue.Bulk bulk) {
            return sum + bulk.bytes().length;
        } else if (reply instanceof RespValue.Verbatim verbatim) {
            return sum + 2L * verbatim.text().length();
        }
        List<RespValue> items = itemsOf(reply);
        sum += PackingList.packedBytes(items, isEncoded ? ENCODED_BYTES_PER_VALUE : BYTES_PER_VALUE);
        for (int i = PackingList.packedCount(items); i < items.size(); i++) {
            sum += of(items.get(i), isEncoded);
        }
        return sum;
    }

    /** A script can return such lines of any length. */
    private static long lineLength(RespValue reply) {
        if (reply instanceof RespValue.Simple simple) {
            return simple.text().length();
        } else if (reply instanceof RespValue.BigNumber number) {
            return number.value().bitLength() / BITS_PER_DIGIT;
        }
        return reply instanceof RespValue.Error error ? error.message().length() : 0;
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

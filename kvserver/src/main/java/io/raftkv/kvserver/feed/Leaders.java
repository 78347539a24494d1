package io.raftkv.kvserver.feed;

import io.raftkv.kvserver.plain.FeedWork;
import io.raftkv.protocol.ErrorCode;
import io.raftkv.resp.RespValue;
import java.util.Collection;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.IntFunction;

/**
 * The way to the leaders of all shards, for one request.
 *
 * <p>Threads: the loop of the connection.
 */
interface Leaders {

    /** Returns the number of shards that this server knows. */
    int shards();

    /** Repeats work until the leader replies. After the time-out, the result is an error with the code TRYAGAIN or UNKNOWN. */
    void send(int shard, FeedWork work, int timeoutMs, Consumer<RespValue> result);

    /** Sends work to some shards at once, and passes on all results, also errors. */
    default void sendToAll(
            Collection<Integer> shards,
            IntFunction<FeedWork> work,
            int timeoutMs,
            Consumer<SortedMap<Integer, RespValue>> receiver) {
        SortedMap<Integer, RespValue> results = new TreeMap<>();
        int count = shards.size();
        for (int shard : shards) {
            send(shard, work.apply(shard), timeoutMs, result -> {
                results.put(shard, result);
                if (results.size() == count) {
                    receiver.accept(results);
                }
            });
        }
    }

    /** Passes on the first error among results, with its shard if that has not replied. Returns whether there is one. */
    static boolean fails(Map<Integer, RespValue> results, Consumer<RespValue> failure) {
        for (Map.Entry<Integer, RespValue> result : results.entrySet()) {
            RespValue value = result.getValue();
            if (value.isError()) {
                failure.accept(
                        isSilence(value)
                                ? RespValue.error(value.errorMessage() + " (shard " + result.getKey() + ")")
                                : value);
                return true;
            }
        }
        return false;
    }

    static boolean isSilence(RespValue result) {
        return ErrorCode.of(result).isTemporary();
    }
}

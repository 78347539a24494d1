package io.raftkv.kvserver.feed;

import io.raftkv.kvserver.command.feed.FeedQuery;
import io.raftkv.kvserver.plain.FeedWork;
import io.raftkv.resp.RespValue;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * Checks a cursor with more shards than this server knows. Either the server lags, or the cluster has lost a split. In the second case those
 * shards would never reply, and the reader would continue in the others without an error.
 *
 * <p>Threads: the loop of the connection.
 *
 * @param result receives the cursor, without the shards that do not exist
 */
record UnknownShards(Leaders leaders, FeedCursor cursor, Consumer<FeedCursor> result, Consumer<RespValue> failure) {

    void check() {
        check(0, leaders.shards());
    }

    private void check(int asked, int known) {
        if (known >= cursor.positions().size()) {
            result.accept(cursor);
        } else if (asked < known) {
            ask(asked, known);
        } else if (cursor.lastReadShard() >= known) {
            failure.accept(FeedQuery.lost(cursor.lastReadShard()).reply());
        } else {
            result.accept(new FeedCursor(cursor.feed(), cursor.positions().subList(0, known)));
        }
    }

    private void ask(int from, int known) {
        List<Integer> shards = IntStream.range(from, known).boxed().toList();
        leaders.sendToAll(shards, shard -> new FeedWork.Describe(), PageAssembly.FIRST_TIMEOUT_MS, results -> {
            int count = known;
            for (RespValue value : results.values()) {
                // A shard without a leader may know all the others.
                int ofShard = value.isError()
                        ? Integer.MAX_VALUE
                        : FeedWork.Description.of(value).end().shards();
                count = Math.max(count, ofShard);
            }
            check(known, count);
        });
    }
}

package io.raftkv.kvserver.command.feed;

import io.raftkv.kvserver.command.feed.FeedRecord.Source;
import io.raftkv.resp.RespValue;
import java.util.List;

/**
 * What one shard contributes to a page of changes.
 *
 * <p>Threads: immutable.
 *
 * @param changes in the form of the reply
 * @param bytes their approximate heap
 * @param next behind these changes, and behind the records that the reader does not get
 * @param untilMs no record behind {@code next} is older
 * @param sources the reader may continue only when it has these records of other shards
 */
public record FeedSlice(List<RespValue> changes, long bytes, FeedPosition next, long untilMs, List<Source> sources) {

    public RespValue toReply() {
        return RespValue.array(
                RespValue.array(changes),
                RespValue.integer(bytes),
                RespValue.integer(next.number()),
                RespValue.integer(next.check()),
                RespValue.integer(untilMs),
                RespValue.array(sources.stream()
                        .map(source ->
                                RespValue.array(RespValue.integer(source.shard()), RespValue.integer(source.number())))
                        .toList()),
                RespValue.integer(next.era()));
    }

    public static FeedSlice of(RespValue reply) {
        List<RespValue> row = reply.asRow(6);
        long era = row.size() > 6 ? row.get(6).asLong() : 0; // Release 0.4 sends none.
        return new FeedSlice(
                row.get(0).asList(),
                row.get(1).asLong(),
                new FeedPosition(row.get(2).asLong(), row.get(3).asInt(), era),
                row.get(4).asLong(),
                row.get(5)
                        .asList(pair -> new Source(
                                pair.asRow(2).get(0).asInt(),
                                pair.asRow(2).get(1).asLong())));
    }
}

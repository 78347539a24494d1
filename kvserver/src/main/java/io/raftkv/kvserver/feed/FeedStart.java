package io.raftkv.kvserver.feed;

import io.raftkv.kvserver.apply.FeedEnd;
import io.raftkv.kvserver.command.feed.FeedPosition;
import io.raftkv.kvserver.command.feed.FeedRecord;
import io.raftkv.kvserver.command.feed.FeedSlice;
import io.raftkv.kvserver.plain.FeedWork;
import io.raftkv.kvserver.plain.ShardClient;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;

/**
 * Finds the cursor for the oldest record, or for the present.
 *
 * <p>Shards reply at different moments, and keep different amounts. So the position in the target of a migration may be behind an arrival of
 * slots, and the position in the source before their last changes there. Such a source is asked again for a later position. Otherwise the
 * reader could get old changes of a key after new ones.
 *
 * <p>Threads: the loop of the connection.
 */
final class FeedStart {

    private final Leaders leaders;
    private final long first;
    private final ObjLongConsumer<FeedCursor> result;
    private final Consumer<RespValue> failure;

    private final List<FeedPosition> positions = new ArrayList<>();
    /** For each shard, the highest number that it was asked for because of an arrival. */
    private final Map<Integer, Long> needed = new TreeMap<>();

    private final Set<Long> feeds = new HashSet<>();
    private long timeMs;

    private FeedStart(Leaders leaders, long first, ObjLongConsumer<FeedCursor> result, Consumer<RespValue> failure) {
        this.leaders = leaders;
        this.first = first;
        this.result = result;
        this.failure = failure;
    }

    /** @param result receives the cursor, and the latest cluster time of the shards */
    static void find(
            Leaders leaders, boolean isPresent, ObjLongConsumer<FeedCursor> result, Consumer<RespValue> failure) {
        FeedStart start = new FeedStart(leaders, isPresent ? Long.MAX_VALUE : 0, result, failure);
        Map<Integer, Long> wanted = new TreeMap<>();
        start.addShards(leaders.shards(), wanted);
        start.ask(wanted);
    }

    private void addShards(int count, Map<Integer, Long> wanted) {
        while (positions.size() < count) {
            wanted.put(positions.size(), first);
            positions.add(FeedPosition.START);
        }
    }

    private void ask(Map<Integer, Long> wanted) {
        leaders.sendToAll(
                wanted.keySet(),
                shard -> new FeedWork.Locate(wanted.getOrDefault(shard, first)),
                ShardClient.TIMEOUT_MS,
                this::received);
    }

    private void received(SortedMap<Integer, RespValue> results) {
        if (Leaders.fails(results, failure)) {
            return;
        }
        Map<Integer, Long> wanted = new TreeMap<>();
        List<FeedRecord.Source> sources = new ArrayList<>();
        results.forEach((shard, value) -> {
            FeedWork.Found found = FeedWork.Found.of(value);
            FeedSlice slice = found.slice();
            feeds.add(found.end().feed());
            addShards(found.end().shards(), wanted);
            if (slice != null) {
                positions.set(shard, slice.next());
                sources.addAll(slice.sources());
                timeMs = Math.max(timeMs, slice.untilMs());
            }
        });
        for (FeedRecord.Source source : sources) {
            addShards(source.shard() + 1, wanted);
            // After a manual recovery, the source may not have that number any more.
            long reached = Math.max(positions.get(source.shard()).number(), needed.getOrDefault(source.shard(), 0L));
            if (source.number() > reached) {
                needed.put(source.shard(), source.number());
                wanted.merge(source.shard(), source.number(), Math::max);
            }
        }
        feeds.remove(FeedEnd.UNUSED);
        if (feeds.size() > 1) {
            failure.accept(FeedErrors.INCOMPLETE);
        } else if (feeds.contains(0L)) {
            failure.accept(FeedErrors.OFF);
        } else if (wanted.isEmpty()) {
            result.accept(new FeedCursor(feeds.iterator().next(), positions), timeMs);
        } else {
            ask(wanted);
        }
    }
}

package io.raftkv.kvserver.feed;

import io.raftkv.kvserver.apply.FeedEnd;
import io.raftkv.kvserver.apply.Readers;
import io.raftkv.kvserver.plain.FeedWork;
import io.raftkv.kvserver.plain.FeedWork.Description;
import io.raftkv.kvserver.plain.ShardClient;
import io.raftkv.protocol.Bookmark;
import io.raftkv.protocol.FeedStatus;
import io.raftkv.protocol.SlotOwners;
import io.raftkv.protocol.SlotRange;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The feeds and the bookmarks of all shards.
 *
 * @param shards by number; not empty
 */
record FeedSurvey(List<Description> shards) {

    /** Asks all shards, also those that only another shard knows. */
    static void take(Leaders leaders, Consumer<FeedSurvey> result, Consumer<RespValue> failure) {
        take(leaders, new ArrayList<>(), leaders.shards(), result, failure);
    }

    private static void take(
            Leaders leaders,
            List<Description> found,
            int count,
            Consumer<FeedSurvey> result,
            Consumer<RespValue> failure) {
        if (found.size() >= count) {
            result.accept(new FeedSurvey(found));
            return;
        }
        List<Integer> missing = IntStream.range(found.size(), count).boxed().toList();
        leaders.sendToAll(missing, shard -> new FeedWork.Describe(), ShardClient.TIMEOUT_MS, results -> {
            if (!Leaders.fails(results, failure)) {
                results.values().forEach(value -> found.add(Description.of(value)));
                int known = found.stream()
                        .mapToInt(shard -> shard.end().shards())
                        .max()
                        .orElse(0);
                take(leaders, found, known, result, failure);
            }
        });
    }

    /** Returns the settings with the highest version. */
    Readers.Feed newest() {
        return shards.stream()
                .map(shard -> shard.readers().feed())
                .max(Comparator.comparingLong(Readers.Feed::version))
                .orElseThrow();
    }

    /** Returns the shards whose settings are older. An unused one needs them too: its first slots may be on their way without any. */
    List<Integer> behind(Readers.Feed feed) {
        return shards.stream()
                .filter(shard -> shard.readers().feed().version() < feed.version())
                .map(shard -> shard.records().shard())
                .toList();
    }

    /**
     * Returns whether a shard lacks slots that another one had already given to it in an earlier survey. Its log has then lost their keys. One
     * survey does not show that, because a target may reply before an arrival, and the source after it.
     */
    boolean lacksMoveOf(FeedSurvey earlier) {
        return earlier.shards.stream()
                .flatMap(shard -> Stream.ofNullable(shard.owners()))
                .reduce(SlotOwners::merge)
                .stream()
                .flatMap(owners -> owners.moved().stream())
                .anyMatch(this::lacks);
    }

    /** Counts only what the target will learn from the shard map. Any other difference of epochs would remain for ever. */
    private boolean lacks(SlotRange slots) {
        if (slots.shard() >= shards.size()) {
            return true;
        }
        SlotOwners ofTarget = shards.get(slots.shard()).owners();
        return ofTarget != null && !ofTarget.with(slots).runsOf(slots.shard()).equals(ofTarget.runsOf(slots.shard()));
    }

    /** Returns the least {@link Description#heapShare}. */
    long heapShare() {
        return shards.stream().mapToLong(Description::heapShare).min().orElseThrow();
    }

    long timeMs() {
        return shards.stream().mapToLong(Description::timeMs).max().orElseThrow();
    }

    FeedStatus status() {
        Map<String, Bookmark> oldest = new TreeMap<>();
        for (Description shard : shards) {
            for (Bookmark bookmark : shard.readers().bookmarks()) {
                oldest.merge(bookmark.name(), bookmark, (a, b) -> a.timeMs() <= b.timeMs() ? a : b);
            }
        }
        return new FeedStatus(
                newest().settings(),
                behind(newest()).stream()
                        .allMatch(shard -> shards.get(shard).end().feed() == FeedEnd.UNUSED),
                shards.stream().map(Description::records).toList(),
                List.copyOf(oldest.values()),
                timeMs());
    }
}

package io.raftkv.kvserver.feed;

import io.raftkv.kvserver.apply.FeedEnd;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.feed.FeedPosition;
import io.raftkv.kvserver.command.feed.FeedSlice;
import io.raftkv.kvserver.plain.FeedWork;
import io.raftkv.kvserver.plain.ShardClient;
import io.raftkv.protocol.Containment;
import io.raftkv.resp.RespValue;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * One RKV.FEED HISTORY. A position has two proofs: its record, while the shard keeps that, and its era. A cursor from before {@link
 * io.raftkv.protocol.Feature#FEED_HISTORY} has no eras, and needs only requests that servers of that level understand.
 *
 * <p>Threads: the loop of the connection.
 */
final class HistoryCheck {

    private final Leaders leaders;
    private final FeedCursor cursor;
    private final List<Integer> shards;
    private final Consumer<RespValue> result;

    private HistoryCheck(Leaders leaders, FeedCursor cursor, int shards, Consumer<RespValue> result) {
        this.leaders = leaders;
        this.cursor = cursor;
        this.shards = IntStream.range(0, shards).boxed().toList();
        this.result = result;
    }

    /** @param result receives a {@link Containment}, or an error */
    static void run(Leaders leaders, byte[] text, Consumer<RespValue> result) {
        FeedCursor cursor;
        try {
            cursor = FeedCursor.parse(text);
        } catch (CommandException e) {
            result.accept(Containment.UNKNOWN.toReply());
            return;
        }
        FeedSurvey.take(
                leaders,
                survey -> {
                    int shards = survey.shards().size();
                    if (cursor.feed() > survey.newest().version() || cursor.lastReadShard() >= shards) {
                        result.accept(Containment.LOST.toReply());
                    } else {
                        new HistoryCheck(leaders, cursor, shards, result).askForMoves(survey);
                    }
                },
                result);
    }

    /** Comes before the eras. A shard that learns of a lost move no longer lacks it, but gives up its eras in the same entry. */
    private void askForMoves(FeedSurvey first) {
        FeedSurvey.take(
                leaders,
                second -> {
                    if (second.lacksMoveOf(first)) {
                        result.accept(Containment.LOST.toReply());
                    } else {
                        askForRecords();
                    }
                },
                result);
    }

    private void askForRecords() {
        ask(shard -> new FeedWork.Locate(cursor.position(shard).number()), records -> {
            if (cursor.hasEras()) {
                ask(shard -> new FeedWork.Prove(cursor.position(shard)), eras -> finish(records, eras));
            } else {
                finish(records, Map.of());
            }
        });
    }

    private void ask(IntFunction<FeedWork> work, Consumer<Map<Integer, RespValue>> next) {
        leaders.sendToAll(shards, work, ShardClient.TIMEOUT_MS, results -> {
            if (!Leaders.fails(results, result)) {
                next.accept(results);
            }
        });
    }

    private void finish(Map<Integer, RespValue> records, Map<Integer, RespValue> eras) {
        Containment all = Containment.CONTAINED;
        for (Map.Entry<Integer, RespValue> located : records.entrySet()) {
            Containment byRecord = byRecord(cursor.position(located.getKey()), FeedWork.Found.of(located.getValue()));
            RespValue proof = eras.get(located.getKey());
            Containment byEra = proof == null ? Containment.UNKNOWN : Containment.of(proof);
            all = all.and(byEra == Containment.UNKNOWN || byRecord == Containment.LOST ? byRecord : byEra);
        }
        result.accept(all.toReply());
    }

    private Containment byRecord(FeedPosition position, FeedWork.Found found) {
        FeedSlice nearest = found.slice();
        long feed = found.end().feed();
        if (nearest == null
                || (feed != cursor.feed() && feed != FeedEnd.UNUSED)
                || nearest.next().number() > position.number()) {
            return Containment.UNKNOWN;
        }
        return nearest.next().isAtSameRecord(position) ? Containment.CONTAINED : Containment.LOST;
    }
}

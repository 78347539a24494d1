package io.raftkv.kvserver.command.feed;

import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.engine.View;
import io.raftkv.protocol.ChangePage;
import io.raftkv.protocol.Containment;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Asks one shard for its next changes.
 *
 * <p>Threads: immutable.
 *
 * @param maxBytes the heap of the changes; the first one may exceed it
 * @param passes whether the reader has what comes before an ARRIVAL directly behind {@code from}
 */
public record FeedQuery(
        FeedPosition from, boolean passes, int count, long maxBytes, FeedFilter filter, boolean asDump) {

    /** The objects of a change in a reply, besides its key and its value. */
    private static final int CHANGE_BYTES = 500;

    /** A query ends at the next write after so many steps, so that it mostly stays on the loop of the shard. */
    private static final int MAX_STEPS = 10_000;

    /** Returns where a new reader begins: behind a record, or as near to it as the feed allows. */
    public static FeedSlice locate(FeedLog log, View feed, long number) {
        long nearest = Math.max(log.trimmed(), Math.min(number, log.last()));
        return new FeedSlice(
                List.of(), 0, log.behind(feed, nearest).position(), feed.timeMs(), FeedArrivals.upTo(feed, nearest));
    }

    /** Ends only between two writes, or before a change for the reader. So it is known whether the last change ends its write. */
    public FeedSlice run(FeedLog log, View feed, int shard) throws CommandException {
        FeedLog.Reader records = open(log, feed, shard);
        Page page = new Page(shard, records.position());
        long steps = 0;
        for (FeedRecord record = records.next(); record != null; record = records.next()) {
            if (record.begins()) {
                page.closeChange(true);
            }
            if (record.kind() == FeedRecord.Kind.ARRIVAL && !(passes && steps == 0)) {
                return page.end(record.timeMs(), List.of(record.source()));
            } else if (record.begins() && (page.isFull() || steps >= MAX_STEPS)) {
                return page.end(record.timeMs(), List.of());
            } else if (filter.admits(record, feed)) {
                page.closeChange(false);
                if (page.isFull()) {
                    return page.end(record.timeMs(), List.of());
                }
                page.open = record;
            }
            page.next = records.position();
            feed.step(1);
            steps += 1 + (record.length() >> 10);
        }
        page.closeChange(true);
        return page.end(feed.timeMs(), List.of());
    }

    private FeedLog.Reader open(FeedLog log, View feed, int shard) throws CommandException {
        if (log.contains(from) == Containment.LOST) {
            throw lost(shard);
        } else if (from.number() < log.trimmed()) {
            long seconds = Math.max(0, feed.timeMs() - log.sinceMs()) / 1_000;
            throw compacted(
                    "shard " + shard + " has only the changes of the last " + seconds + " s, and the cursor is older");
        }
        FeedLog.Reader records = log.behind(feed, Math.min(from.number(), log.last()));
        if (!records.position().isAtSameRecord(from)) {
            throw lost(shard);
        }
        return records;
    }

    /** Returns the error for a reader that depends on records which a shard does not have. */
    public static CommandException lost(int shard) {
        return compacted(
                "shard " + shard + " has lost changes, by a manual recovery or an older copy of a data folder");
    }

    /** Returns the error for a reader that cannot continue. */
    public static CommandException compacted(String why) {
        return new CommandException(
                ChangePage.COMPACTED + " " + why + "; take the cursor $, read all keys again, and continue from it");
    }

    /** The changes that were found until now. */
    private final class Page {
        private final int shard;
        private final List<RespValue> changes = new ArrayList<>();
        private long bytes;
        private FeedPosition next;

        /** The newest change, until it is known whether it is the last one of its write. */
        private @Nullable FeedRecord open;

        Page(int shard, FeedPosition start) {
            this.shard = shard;
            this.next = start;
        }

        boolean isFull() {
            return changes.size() >= count || bytes >= maxBytes;
        }

        void closeChange(boolean isLast) {
            if (open != null) {
                RespValue value = FeedChanges.valueOf(open, asDump);
                changes.add(FeedChanges.of(open, value, shard, isLast).toReply());
                bytes += CHANGE_BYTES + open.length() + value.heapBytes();
                open = null;
            }
        }

        FeedSlice end(long untilMs, List<FeedRecord.Source> sources) {
            return new FeedSlice(changes, bytes, next, untilMs, sources);
        }
    }
}

package io.raftkv.kvserver.plain;

import io.raftkv.kvserver.apply.FeedEnd;
import io.raftkv.kvserver.apply.Ownership;
import io.raftkv.kvserver.apply.Readers;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.feed.FeedArrivals;
import io.raftkv.kvserver.command.feed.FeedLog;
import io.raftkv.kvserver.command.feed.FeedPosition;
import io.raftkv.kvserver.command.feed.FeedQuery;
import io.raftkv.kvserver.command.feed.FeedSlice;
import io.raftkv.kvserver.engine.View;
import io.raftkv.protocol.Change;
import io.raftkv.protocol.ChangePage;
import io.raftkv.protocol.Feature;
import io.raftkv.protocol.FeedSettings;
import io.raftkv.protocol.FeedStatus;
import io.raftkv.resp.RespValue;
import java.util.List;

/**
 * Executes the {@link FeedWork} that only reads, on one state of a shard.
 *
 * <p>Threads: as the view.
 */
public final class FeedReads {

    private FeedReads() {}

    /** @param records the system database of the feed, at the moment of {@code log} */
    public static RespValue execute(
            FeedWork work, Readers readers, Ownership slots, FeedLog log, View records, long heapShare) {
        FeedEnd end = FeedEnd.of(readers.feed(), slots, log);
        FeedSettings settings = readers.feed().settings();
        if (work instanceof FeedWork.Describe) {
            long count = end.last() - log.trimmed();
            FeedStatus.Shard kept =
                    new FeedStatus.Shard(slots.shard(), count, log.bytes(), log.sinceMs(), readers.feedBytes());
            int sources = Math.max(FeedArrivals.shards(records), log.history().shards());
            FeedEnd known = new FeedEnd(end.feed(), end.last(), Math.max(end.shards(), sources));
            return new FeedWork.Description(known, readers, kept, records.timeMs(), heapShare, slots.owners())
                    .toReply();
        } else if (work instanceof FeedWork.Prove prove) {
            return log.contains(prove.position()).toReply();
        } else if (end.feed() == FeedEnd.UNUSED) {
            FeedSlice nothing = new FeedSlice(List.of(), 0, FeedPosition.START, records.timeMs(), List.of());
            return new FeedWork.Found(end, nothing).toReply();
        } else if (settings != null && work instanceof FeedWork.Locate locate) {
            return new FeedWork.Found(end, FeedQuery.locate(log, records, locate.number())).toReply();
        } else if (settings != null && work instanceof FeedWork.Changes changes && changes.feed() == settings.id()) {
            try {
                checkSelection(settings, changes.query().filter().shared());
                return new FeedWork.Found(end, changes.query().run(log, records, slots.shard())).toReply();
            } catch (CommandException e) {
                return e.reply();
            }
        }
        return new FeedWork.Found(end, null).toReply();
    }

    /** Returns whether {@link io.raftkv.kvserver.apply.ReaderEntries#keepHistory} must come first, so that the cursor of a reader has a proof. */
    public static boolean needsHistory(FeedWork work, Readers readers, FeedLog log, int level) {
        return (work instanceof FeedWork.Changes || work instanceof FeedWork.Locate)
                && readers.feed().settings() != null
                && !log.history().isKept()
                && Feature.FEED_HISTORY.isIn(level);
    }

    /** The other shards do not learn that a database was shared. So they would not record its keys. */
    private static void checkSelection(FeedSettings settings, int shared) throws CommandException {
        if (shared >= 0
                && settings.databases().contains(shared)
                && !settings.databases().contains(Change.CLUSTER)) {
            throw new CommandException(
                    ChangePage.NO_FEED + " database " + shared
                            + " was shared after the start of the feed, which now lacks its keys; run: raftkv ctl feed on --restart");
        }
    }
}

package io.raftkv.kvserver.apply;

import io.raftkv.kvserver.command.feed.FeedLog;
import io.raftkv.protocol.SlotRange;
import io.raftkv.resp.RespValue;
import java.util.List;

/**
 * How far the feed of a shard has come. While this stays equal, a reader at the end needs nothing from the shard.
 *
 * <p>Threads: immutable.
 *
 * @param feed its id; 0 while it is off, or {@link #UNUSED}
 * @param last the number of the newest record
 * @param shards the cluster has at least so many. A split may have given keys to a shard that the reader's server does not know yet
 */
public record FeedEnd(long feed, long last, int shards) {

    /** In place of an id, for a new shard that has no keys yet. It gets the feed with its first slots. */
    public static final long UNUSED = -1;

    public static FeedEnd of(Readers.Feed settings, Ownership slots, FeedLog records) {
        int shards = slots.owners().founders();
        for (SlotRange range : slots.owners().moved()) {
            shards = Math.max(shards, range.shard() + 1);
        }
        Ownership.Batch leaving = slots.outgoing();
        boolean isUnused = settings.version() == 0
                && slots.shard() >= slots.owners().founders()
                && slots.owners().slotsOf(slots.shard()).isEmpty();
        return new FeedEnd(
                isUnused ? UNUSED : settings.id(),
                records.last(),
                leaving == null ? shards : Math.max(shards, leaving.slots().shard() + 1));
    }

    public RespValue toReply() {
        return RespValue.array(RespValue.integer(feed), RespValue.integer(last), RespValue.integer(shards));
    }

    public static FeedEnd of(RespValue reply) {
        List<RespValue> row = reply.asRow(3);
        return new FeedEnd(row.get(0).asLong(), row.get(1).asLong(), row.get(2).asInt());
    }
}

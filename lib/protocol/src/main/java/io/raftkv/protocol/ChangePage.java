package io.raftkv.protocol;

import io.raftkv.resp.RespValue;
import java.util.List;

/**
 * The reply to RKV.CHANGES. After a page without changes, the reader has all changes that were acknowledged before its call.
 *
 * <p>Threads: immutable.
 *
 * @param cursor continues behind these changes
 * @param changes those of one key are in their order. Shards have no common order
 * @param untilMs the reader has all changes before this cluster time, in ms since 1970; 0 if the page was made without some shard
 */
public record ChangePage(String cursor, List<Change> changes, long untilMs) {

    /** The cursor before the oldest record. */
    public static final String OLDEST = "0";
    /** The cursor behind the newest record. */
    public static final String NOW = "$";

    /** The code of the error for a reader that has missed changes. */
    public static final String COMPACTED = "COMPACTED";
    /** The code of the error while the feed is off. */
    public static final String NO_FEED = "NOFEED";

    public ChangePage {
        changes = List.copyOf(changes);
    }

    /** Reads {@code [cursor, changes, until]}. */
    public static ChangePage of(RespValue reply) {
        List<RespValue> row = reply.asRow(3);
        return new ChangePage(
                row.get(0).asText(), row.get(1).asList(Change::of), row.get(2).asLong());
    }
}

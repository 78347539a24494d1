package io.raftkv.kvserver.command.stream;

import io.raftkv.protocol.Feature;
import io.raftkv.resp.RespValue;

/**
 * How entries before {@link Feature#REDIS_8} count what a group has read. These counts are wrong after a trim, as in Redis 7.0. Old entries
 * must have their old results and steps, so nothing here may change.
 */
final class EarlyStreams {

    static final String UNBALANCED =
            "ERR Unbalanced XREAD list of streams: for each stream key an ID or '$' must be specified.";

    private EarlyStreams() {}

    /** See {@link StreamGroup#moveOver}. */
    static void moveOver(StreamGroup group, StreamEntries stream, StreamId id) {
        if (group.read() != StreamGroup.UNKNOWN && !hasGapFrom(stream, id)) {
            group.moveTo(id, group.read() + 1);
        } else {
            group.moveTo(id, stream.added() == 0 ? group.read() : addedUpTo(stream, id));
        }
    }

    /** See {@link StreamGroup#lag}. */
    static RespValue lag(StreamGroup group, StreamEntries stream) {
        boolean isExact =
                stream.added() != 0 && group.read() != StreamGroup.UNKNOWN && !hasGapFrom(stream, group.lastId());
        long known = isExact ? group.read() : addedUpTo(stream, group.lastId());
        return known == StreamGroup.UNKNOWN ? RespValue.nil() : RespValue.integer(stream.added() - known);
    }

    private static boolean hasGapFrom(StreamEntries stream, StreamId id) {
        return stream.size() > 0 && stream.hasGap() && !id.isAfter(stream.highestDeletedId());
    }

    /** See {@link StreamEntries#addedUpTo}. */
    static long addedUpTo(StreamEntries stream, StreamId id) {
        return id.equals(stream.lastId()) ? stream.added() : stream.countUpTo(id);
    }
}

package io.raftkv.kvserver.command.feed;

import io.raftkv.kvserver.command.feed.FeedRecord.Source;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.Rows;
import io.raftkv.kvserver.engine.Tx;
import io.raftkv.kvserver.engine.Type;
import io.raftkv.kvserver.engine.View;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * An index of the ARRIVAL records of a feed. It keeps the last one of each source also after the feed has removed it, because a new reader must
 * begin late enough there.
 *
 * <pre>
 * row = u16 source shard | i64 number of the ARRIVAL  ->  i64 number of a record at the source
 * </pre>
 *
 * <p>Threads: as the view, which is one of {@link FeedLog#DATABASE}.
 */
public final class FeedArrivals {

    private static final Key ARRIVALS = Key.of("arrivals");

    private FeedArrivals() {}

    /** Notes that the newest record of a feed is an arrival. */
    public static void add(Tx feed, FeedLog log, Source source) {
        Rows arrivals = feed.create(ARRIVALS, Type.HASH);
        arrivals.put(
                row(source.shard(), log.last()),
                ByteBuffer.allocate(Long.BYTES).putLong(source.number()).array());
        long oldest = arrivals.rank(row(source.shard(), 0));
        long removed = arrivals.rank(row(source.shard(), log.trimmed() + 1)) - oldest;
        for (long obsolete = removed - 1; obsolete > 0; obsolete--) {
            arrivals.removeAt(oldest);
        }
    }

    private static byte[] row(int source, long number) {
        return ByteBuffer.allocate(Short.BYTES + Long.BYTES)
                .putShort((short) source)
                .putLong(number)
                .array();
    }

    /** Returns a number above all sources. After a merge, nothing else in a shard may name its source. */
    public static int shards(View feed) {
        return upTo(feed, Long.MAX_VALUE).stream()
                .mapToInt(source -> source.shard() + 1)
                .max()
                .orElse(0);
    }

    /** Returns the records of other shards that come before the records of this one up to a number. */
    static List<Source> upTo(View feed, long number) {
        SortedMap<Integer, Source> latest = new TreeMap<>();
        Rows arrivals = feed.rows(ARRIVALS, Type.HASH);
        for (Rows.Cursor at = arrivals == null ? null : arrivals.at(0); at != null && at.next(); ) {
            ByteBuffer row = ByteBuffer.wrap(at.row());
            int shard = row.getShort();
            if (row.getLong() <= number) {
                latest.put(shard, new Source(shard, ByteBuffer.wrap(at.value()).getLong()));
            }
        }
        return List.copyOf(latest.values());
    }
}

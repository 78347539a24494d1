package io.raftkv.kvserver.command.feed;

import io.raftkv.kvserver.command.feed.FeedRecord.Source;
import io.raftkv.kvserver.engine.Engine;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.Rows;
import io.raftkv.kvserver.engine.Tx;
import io.raftkv.kvserver.engine.Type;
import io.raftkv.kvserver.engine.View;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The records of one shard, in a system database. So snapshots, disks and savepoints treat them as they treat keys.
 *
 * <pre>
 * records    a list of {@link FeedRecord}
 * trimmed    i64 number | i64 time of the last record that was removed
 * arrivals   rows: u16 source shard | i64 number of an ARRIVAL record  ->  i64 number of a record at the source
 * </pre>
 *
 * <p>{@code arrivals} keeps the last row of each source also after its record was removed. A new reader needs it to begin late enough there.
 *
 * <p>Threads: as the view. Each method gets a view of {@link #DATABASE}.
 */
public final class FeedLog {

    public static final int DATABASE = Engine.FIRST_SYSTEM_DATABASE + 3;

    private static final Key RECORDS = Key.of("records");
    private static final Key TRIMMED = Key.of("trimmed");
    private static final Key ARRIVALS = Key.of("arrivals");

    /** An append that exceeds the limit removes so much more, so that few appends remove anything. */
    private static final int SLACK_BYTES = 16 << 10;

    /** Approximately what a row adds to {@link #bytes}, besides its record. */
    private static final int ROW_BYTES = 8;

    private FeedLog() {}

    /** Returns the number of the last record that was removed. */
    public static long trimmed(View feed) {
        return ofTrimmed(feed, 0);
    }

    /** Returns the cluster time after which the feed has all changes. */
    public static long sinceMs(View feed) {
        return ofTrimmed(feed, Long.BYTES);
    }

    private static long ofTrimmed(View feed, int at) {
        byte[] fields = feed.get(TRIMMED);
        return fields == null ? 0 : ByteBuffer.wrap(fields).getLong(at);
    }

    private static void setTrimmed(Tx feed, long number, long timeMs) {
        feed.set(
                TRIMMED,
                ByteBuffer.allocate(2 * Long.BYTES)
                        .putLong(number)
                        .putLong(timeMs)
                        .array());
    }

    /** Returns the number of the newest record. */
    public static long last(View feed) {
        Rows records = records(feed);
        long count = records == null ? 0 : records.size();
        return count + trimmed(feed);
    }

    /** Returns the logical bytes of all records. */
    public static long bytes(View feed) {
        return feed.bytes(RECORDS);
    }

    static @Nullable Rows records(View feed) {
        return feed.rows(RECORDS, Type.LIST);
    }

    private static @Nullable FeedRecord recordAt(View feed, long rank) {
        Rows records = records(feed);
        Rows.Cursor at = records == null || rank >= records.size() ? null : records.at(rank);
        return at != null && at.next() ? new FeedRecord(at.value()) : null;
    }

    /** Returns the time of the oldest record, or {@link Long#MAX_VALUE} without one. */
    public static long oldestMs(View feed) {
        FeedRecord oldest = recordAt(feed, 0);
        return oldest == null ? Long.MAX_VALUE : oldest.timeMs();
    }

    /** Returns the position behind a record, or null if the feed cannot continue there. */
    public static @Nullable FeedPosition positionBehind(View feed, long number) {
        long trimmed = trimmed(feed);
        if (number == trimmed) {
            return FeedPosition.of(number, sinceMs(feed));
        }
        FeedRecord found = number < trimmed ? null : recordAt(feed, number - trimmed - 1);
        return found == null ? null : FeedPosition.of(number, found.timeMs());
    }

    /** Begins an empty feed. */
    public static void start(Tx feed, long timeMs) {
        feed.clear();
        setTrimmed(feed, 0, timeMs);
    }

    /** Removes all records and skips a number, so that no reader can continue. For changes that records cannot describe. */
    public static void breakOff(Tx feed, long timeMs) {
        long next = last(feed) + 1;
        feed.remove(RECORDS);
        setTrimmed(feed, next, timeMs);
    }

    /** Adds a record. Above the limit, it removes a little more than it has added. */
    public static void append(Tx feed, byte[] record, long maxBytes) {
        Rows records = feed.create(RECORDS, Type.LIST);
        records.insert(records.size(), record);
        long excess = bytes(feed) - maxBytes;
        if (excess > 0) {
            trim(feed, Math.min(excess, record.length) + SLACK_BYTES, Long.MIN_VALUE, Integer.MAX_VALUE);
        }
    }

    /** Adds the record of slots that have arrived. */
    public static void appendArrival(Tx feed, FeedRecord.Head head, Source source, long maxBytes) {
        append(feed, FeedRecord.ofArrival(head, source), maxBytes);
        byte[] row = arrival(source.shard(), last(feed));
        byte[] firstKept = arrival(source.shard(), trimmed(feed) + 1);
        Rows arrivals = feed.create(ARRIVALS, Type.HASH);
        arrivals.put(
                row, ByteBuffer.allocate(Long.BYTES).putLong(source.number()).array());
        long oldest = arrivals.rank(arrival(source.shard(), 0));
        for (long obsolete = arrivals.rank(firstKept) - oldest - 1; obsolete > 0; obsolete--) {
            arrivals.removeAt(oldest);
        }
    }

    private static byte[] arrival(int source, long number) {
        return ByteBuffer.allocate(Short.BYTES + Long.BYTES)
                .putShort((short) source)
                .putLong(number)
                .array();
    }

    /** Returns the records of other shards that come before the records of this one up to a number. */
    public static List<Source> sourcesUpTo(View feed, long number) {
        SortedMap<Integer, Source> latest = new TreeMap<>();
        Rows arrivals = feed.rows(ARRIVALS, Type.HASH);
        for (Rows.Cursor at = arrivals == null ? null : arrivals.at(0); at != null && at.next(); ) {
            ByteBuffer row = ByteBuffer.wrap(at.row());
            int shard = row.getShort();
            if (row.getLong() <= number) {
                latest.put(shard, new Source(shard, ByteBuffer.wrap(at.value()).getLong()));
            }
        }
        return new ArrayList<>(latest.values());
    }

    /** Removes up to {@code most} of the oldest records: until so many bytes are free, and all before a time. */
    public static void trim(Tx feed, long bytes, long beforeMs, int most) {
        Rows records = records(feed);
        int count = 0;
        long freed = 0;
        for (Rows.Cursor at = records == null ? null : records.at(0); at != null && count < most && at.next(); ) {
            if (freed >= bytes && new FeedRecord(at.value()).timeMs() >= beforeMs) {
                break;
            }
            freed += ROW_BYTES + at.length();
            count++;
        }
        FeedRecord newest = count == 0 ? null : recordAt(feed, count - 1);
        if (newest != null) {
            setTrimmed(feed, trimmed(feed) + count, newest.timeMs());
            Rows editable = feed.create(RECORDS, Type.LIST);
            for (int i = 0; i < count; i++) {
                editable.removeAt(0);
            }
        }
    }
}

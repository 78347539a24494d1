package io.raftkv.kvserver.command.feed;

import io.raftkv.kvserver.engine.Engine;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.Rows;
import io.raftkv.kvserver.engine.Tx;
import io.raftkv.kvserver.engine.Type;
import io.raftkv.kvserver.engine.View;
import io.raftkv.protocol.Containment;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The records of one shard, numbered from 1. Most are in chunks of about 4 KiB, in a system database. The newest ones form the <i>tail</i>,
 * which is state beside the engine. So only one of many writes changes a tree for its record.
 *
 * <pre>
 * state = i64 number and i64 time of the last removed record | i64 those of the newest one | i64 bytes of all chunks | u32 length | tail
 * row   = i64 number and i64 time of the last record of the chunk  ->  chunk
 * chunk, tail = (u32 length | {@link FeedRecord})*
 * </pre>
 *
 * <p>Threads: the loop of the shard; a {@link #copy} belongs to its reader. Each view is one of {@link #DATABASE}, from the same moment.
 */
public final class FeedLog {

    public static final int DATABASE = Engine.FIRST_SYSTEM_DATABASE + 3;

    private static final Key CHUNKS = Key.of("chunks");
    private static final int CHUNK_BYTES = 4 << 10;
    private static final byte[] EMPTY = {};

    private long trimmed;
    private long sinceMs;
    /** {@code trimmed <= last} */
    private long last;

    private long lastMs;
    private long chunkBytes;

    /** Shared with copies. So no byte before {@link #tailBytes} ever changes. */
    private byte[] tail = EMPTY;

    private int tailBytes;

    private FeedHistory history = FeedHistory.NONE;

    /** Creates a feed without records, which has all changes after a time. */
    public FeedLog(long sinceMs) {
        this.sinceMs = sinceMs;
    }

    /** Returns the present state, in a constant number of steps. */
    public FeedLog copy() {
        FeedLog copy = new FeedLog(sinceMs);
        copy.trimmed = trimmed;
        copy.last = last;
        copy.lastMs = lastMs;
        copy.chunkBytes = chunkBytes;
        copy.tail = tail;
        copy.tailBytes = tailBytes;
        copy.history = history;
        return copy;
    }

    /** Writes all but the history. */
    public void writeTo(DataOutput out) throws IOException {
        for (long field : new long[] {trimmed, sinceMs, last, lastMs, chunkBytes}) {
            out.writeLong(field);
        }
        out.writeInt(tailBytes);
        out.write(tail, 0, tailBytes);
    }

    public static FeedLog read(DataInput in) throws IOException {
        FeedLog log = new FeedLog(0);
        log.trimmed = in.readLong();
        log.sinceMs = in.readLong();
        log.last = in.readLong();
        log.lastMs = in.readLong();
        log.chunkBytes = in.readLong();
        log.tailBytes = in.readInt();
        if (log.tailBytes < 0 || log.tailBytes > CHUNK_BYTES) {
            throw new IOException("the tail of the feed is damaged: it has " + log.tailBytes + " bytes");
        }
        log.tail = new byte[log.tailBytes];
        in.readFully(log.tail);
        return log;
    }

    /** Returns the number of the last record that was removed. */
    public long trimmed() {
        return trimmed;
    }

    /** Returns the cluster time after which the feed has all changes. */
    public long sinceMs() {
        return sinceMs;
    }

    /** Returns the number of the newest record. */
    public long last() {
        return last;
    }

    public long bytes() {
        return chunkBytes + tailBytes;
    }

    public FeedHistory history() {
        return history;
    }

    public void setHistory(FeedHistory next) {
        history = next;
    }

    /** Returns whether the eras prove a position, which may be one of an earlier feed. */
    public Containment contains(FeedPosition position) {
        return history.contains(position, last);
    }

    /** Removes all records and skips a number, so that no reader can continue. For changes that records cannot describe. */
    public void breakOff(Tx feed, long timeMs) {
        feed.remove(CHUNKS);
        trimmed = ++last;
        sinceMs = timeMs;
        chunkBytes = 0;
        tail = EMPTY;
        tailBytes = 0;
    }

    /**
     * Adds a record. Above the limit, it removes a little more than it has added.
     *
     * @param spanMs the records of one chunk are at most so far apart, because they expire together
     */
    public void append(Supplier<Tx> feed, byte[] record, long maxBytes, long spanMs) {
        long timeMs = FeedRecord.timeMs(record, 0);
        if (tailBytes > 0 && timeMs - FeedRecord.timeMs(tail, Integer.BYTES) > spanMs) {
            seal(feed.get());
        }
        int added = Integer.BYTES + record.length;
        if (tailBytes + added > tail.length) {
            tail = Arrays.copyOf(tail, Math.max(tailBytes + added, CHUNK_BYTES + CHUNK_BYTES / 8));
        }
        ByteBuffer.wrap(tail).putInt(tailBytes, record.length).put(tailBytes + Integer.BYTES, record);
        tailBytes += added;
        last++;
        lastMs = timeMs;
        if (tailBytes > CHUNK_BYTES) {
            seal(feed.get());
        }
        if (bytes() > maxBytes) {
            trim(feed.get(), Math.min(bytes() - maxBytes, added), Long.MIN_VALUE, Integer.MAX_VALUE);
        }
    }

    private void seal(Tx feed) {
        feed.create(CHUNKS, Type.HASH).put(row(last, lastMs), Arrays.copyOf(tail, tailBytes));
        chunkBytes += tailBytes;
        tail = EMPTY;
        tailBytes = 0;
    }

    private static byte[] row(long number, long timeMs) {
        return ByteBuffer.allocate(2 * Long.BYTES)
                .putLong(number)
                .putLong(timeMs)
                .array();
    }

    /** Returns the time of the newest record among those that {@link #trim} removes next, or {@link Long#MAX_VALUE} without records. */
    public long oldestMs(View feed) {
        Rows chunks = feed.rows(CHUNKS, Type.HASH);
        Rows.Cursor first = chunks == null ? null : chunks.at(0);
        if (first != null && first.next()) {
            return ByteBuffer.wrap(first.row()).getLong(Long.BYTES);
        }
        return tailBytes == 0 ? Long.MAX_VALUE : lastMs;
    }

    /** Removes up to {@code most} of the oldest chunks: until so many bytes are free, and all before a time. */
    public void trim(Tx feed, long bytes, long beforeMs, int most) {
        if (tailBytes > 0 && lastMs < beforeMs) {
            seal(feed);
        }
        long wanted = chunkBytes - bytes;
        for (int left = most;
                left > 0 && chunkBytes > 0 && (chunkBytes > wanted || oldestMs(feed) < beforeMs);
                left--) {
            Rows chunks = feed.create(CHUNKS, Type.HASH);
            Rows.Cursor first = chunks.at(0);
            first.next();
            ByteBuffer row = ByteBuffer.wrap(first.row());
            trimmed = row.getLong();
            sinceMs = row.getLong();
            chunkBytes -= first.length();
            chunks.removeAt(0);
        }
    }

    /** Returns a reader that stands behind a record. {@code trimmed() <= number <= last()} */
    Reader behind(View feed, long number) {
        Rows chunks = feed.rows(CHUNKS, Type.HASH);
        long rank = chunks == null ? 0 : chunks.rank(row(number + 1, 0));
        Reader reader = new Reader(chunks == null ? null : chunks.at(Math.max(0, rank - 1)));
        if (rank > 0) {
            reader.skipChunk();
        }
        while (reader.number < number) {
            reader.next();
        }
        return reader;
    }

    /** Reads one record after the other. It is valid until the feed changes. */
    final class Reader {
        /** Null when only the tail is left. */
        private Rows.@Nullable Cursor chunks;

        private ByteBuffer rest = ByteBuffer.wrap(EMPTY);
        private long number = trimmed;
        private long timeMs = sinceMs;

        private Reader(Rows.@Nullable Cursor chunks) {
            this.chunks = chunks;
        }

        private void skipChunk() {
            if (chunks != null && chunks.next()) {
                ByteBuffer row = ByteBuffer.wrap(chunks.row());
                number = row.getLong();
                timeMs = row.getLong();
            }
        }

        /** Returns the position behind the last record that was read. */
        FeedPosition position() {
            return FeedPosition.of(number, timeMs, history.eraOf(number));
        }

        /** Returns null at the end. */
        @Nullable
        FeedRecord next() {
            if (number == last) {
                return null;
            } else if (!rest.hasRemaining()) {
                chunks = chunks != null && chunks.next() ? chunks : null;
                rest = chunks == null ? ByteBuffer.wrap(tail, 0, tailBytes) : ByteBuffer.wrap(chunks.value());
            }
            byte[] bytes = new byte[rest.getInt()];
            rest.get(bytes);
            number++;
            timeMs = FeedRecord.timeMs(bytes, 0);
            return new FeedRecord(bytes);
        }
    }
}

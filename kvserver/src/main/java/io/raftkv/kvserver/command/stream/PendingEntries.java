package io.raftkv.kvserver.command.stream;

import io.raftkv.kvserver.command.stream.StreamGroup.Consumer;
import io.raftkv.kvserver.engine.Rows;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The entries that a group has delivered and that are not acknowledged. Their rows belong to the {@link StreamGroup}:
 *
 * <pre>
 * 3 | number of the group | 2 | id                        → number of the consumer | delivery in ms | deliveries
 * 3 | number of the group | 3 | number of a consumer | id → nothing
 * </pre>
 *
 * <p>Threads: as {@link Rows}.
 */
final class PendingEntries {
    private static final byte[] NOTHING = {};

    private final Rows rows;
    /** The beginning of the rows by id. */
    private final byte[] byId;
    /** The beginning of the rows by consumer. */
    private final byte[] byConsumer;

    /** @param part the number of the first kind of rows within the group */
    PendingEntries(Rows rows, long group, int part) {
        this.rows = rows;
        this.byId = new RowWriter()
                .number(StreamEntries.OF_GROUP)
                .number(group)
                .number(part)
                .toBytes();
        this.byConsumer = new RowWriter()
                .number(StreamEntries.OF_GROUP)
                .number(group)
                .number(part + 1)
                .toBytes();
    }

    /**
     * A pending entry.
     *
     * @param consumer the number of its owner
     * @param deliveredMs the cluster time of the last delivery
     */
    record Pending(StreamId id, long consumer, long deliveredMs, long deliveries) {
        /** Returns whether the last delivery was at least {@code idleMs} ago. */
        boolean isIdle(long nowMs, long idleMs) {
            return idleMs <= 0 || nowMs - deliveredMs >= idleMs;
        }
    }

    private static RowWriter row(byte[] start) {
        return new RowWriter().rest(start);
    }

    private byte[] owned(long consumer, StreamId id) {
        return row(byConsumer).number(consumer).id(id).toBytes();
    }

    long count() {
        return rows.rank(byConsumer) - rows.rank(byId);
    }

    long count(Consumer consumer) {
        return rows.rank(row(byConsumer).number(consumer.number() + 1).toBytes())
                - rows.rank(row(byConsumer).number(consumer.number()).toBytes());
    }

    /** Returns a pending entry, or null if the entry is not pending. */
    @Nullable
    Pending get(StreamId id) {
        byte[] row = rows.get(row(byId).id(id).toBytes());
        return row == null ? null : read(id, row);
    }

    private static Pending read(StreamId id, byte[] row) {
        RowReader in = new RowReader(row);
        return new Pending(id, in.number(), in.number(), in.number());
    }

    /** Stores a pending entry, which may have had another owner. */
    void put(Pending pending) {
        Pending old = get(pending.id);
        if (old != null && old.consumer != pending.consumer) {
            rows.remove(owned(old.consumer, old.id));
        }
        if (old == null || old.consumer != pending.consumer) {
            rows.put(owned(pending.consumer, pending.id), NOTHING);
        }
        rows.put(
                row(byId).id(pending.id).toBytes(),
                new RowWriter()
                        .number(pending.consumer)
                        .number(pending.deliveredMs)
                        .number(pending.deliveries)
                        .toBytes());
    }

    void remove(Pending pending) {
        remove(pending.id, pending.consumer);
    }

    private void remove(StreamId id, long consumer) {
        rows.remove(row(byId).id(id).toBytes());
        rows.remove(owned(consumer, id));
    }

    /** Removes all pending entries of a consumer. */
    void removeAll(Consumer consumer) {
        List<StreamId> ids = new ArrayList<>();
        for (Range at = range(consumer, StreamId.MIN, StreamId.MAX); at.next(); ) {
            ids.add(at.id());
        }
        ids.forEach(id -> remove(id, consumer.number()));
    }

    /** Returns the pending entries between two ids, both inclusive. */
    Range range(StreamId first, StreamId last) {
        return new Range(byId, first, last, false);
    }

    /** Returns the pending entries of a consumer between two ids, both inclusive. */
    Range range(Consumer owner, StreamId first, StreamId last) {
        return new Range(row(byConsumer).number(owner.number()).toBytes(), first, last, true);
    }

    /** Returns the highest id. There must be a pending entry. */
    StreamId lastId() {
        Rows.Cursor at = rows.at(rows.rank(byConsumer));
        at.previous();
        return new RowReader(at.row(), byId.length).id();
    }

    /** Moves over pending entries. */
    final class Range {
        private final Rows.Cursor cursor;
        private final int idAt;
        private final boolean isOwned;
        private long left;

        private Range(byte[] start, StreamId first, StreamId last, boolean isOwned) {
            long from = rows.rank(row(start).id(first).toBytes());
            // A longer key stands directly behind the key of the last entry.
            long to = rows.rank(row(start).id(last).number(0).toBytes());
            this.cursor = rows.at(from);
            this.left = to - from;
            this.idAt = start.length;
            this.isOwned = isOwned;
        }

        /** Moves to the next pending entry. Returns false if there is none. */
        boolean next() {
            return left-- > 0 && cursor.next();
        }

        StreamId id() {
            return new RowReader(cursor.row(), idAt).id();
        }

        Pending pending() {
            StreamId id = id();
            Pending pending = isOwned ? get(id) : read(id, cursor.value());
            if (pending == null) {
                throw new IllegalStateException("entry " + id + " has an owner and is not pending");
            }
            return pending;
        }
    }
}

package io.raftkv.kvserver.command.stream;

import io.raftkv.kvserver.command.stream.StreamGroup.Consumer;
import io.raftkv.kvserver.engine.Rows;
import io.raftkv.kvserver.engine.View;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The entries that a group has delivered and that are not acknowledged. Their rows belong to the {@link StreamGroup}:
 *
 * <pre>
 * 3 | number of the group | 2 | id                        → number of the consumer | delivery in ms | deliveries [| turn]
 * 3 | number of the group | 3 | number of a consumer | id → nothing
 * 3 | number of the group | 4 | age | turn                → id
 * </pre>
 *
 * <p>The last kind of rows is a queue in the order of the deliveries, which begins with the released entries. Only groups that use XNACK or
 * the option {@code CLAIM} pay for it. The turn orders entries of the same age.
 *
 * <p>Threads: as {@link Rows}.
 */
final class PendingEntries {
    /** In place of the number of a consumer, after XNACK. */
    static final long NO_OWNER = -1;

    /** The steps that change the owner of an entry, at most. */
    static final int STEPS_PER_CHANGE = 8;

    private static final byte[] NOTHING = {};

    private final Rows rows;
    /** The beginning of the rows by id. */
    private final byte[] byId;
    /** The beginning of the rows by consumer. */
    private final byte[] byConsumer;

    /** The beginning of the rows of the queue. */
    private final byte[] byAge;

    private boolean hasQueue;

    /** @param part the number of the first kind of rows within the group */
    PendingEntries(Rows rows, long group, int part, boolean hasQueue) {
        this.rows = rows;
        this.byId = start(group, part);
        this.byConsumer = start(group, part + 1);
        this.byAge = start(group, part + 2);
        this.hasQueue = hasQueue;
    }

    private static byte[] start(long group, int part) {
        return new RowWriter()
                .number(StreamEntries.OF_GROUP)
                .number(group)
                .number(part)
                .toBytes();
    }

    /**
     * A pending entry.
     *
     * @param consumer the number of its owner, or {@link #NO_OWNER}
     * @param deliveredMs the cluster time of the last delivery; 0 without an owner
     */
    record Pending(StreamId id, long consumer, long deliveredMs, long deliveries) {
        /** Returns whether the last delivery was at least {@code idleMs} ago. */
        boolean isIdle(long nowMs, long idleMs) {
            return idleMs <= 0 || isReleased() || nowMs - deliveredMs >= idleMs;
        }

        boolean isReleased() {
            return consumer == NO_OWNER;
        }

        private long age() {
            return isReleased() ? 0 : deliveredMs + 1;
        }
    }

    /** Returns the deliveries after one more. The highest number stays: it marks an entry that cannot be processed. */
    static long oneMore(long deliveries) {
        return deliveries == Long.MAX_VALUE ? deliveries : deliveries + 1;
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
        return row == null ? null : read(id, new RowReader(row));
    }

    private static Pending read(StreamId id, RowReader in) {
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
        if (old != null) {
            leaveQueue(old.id);
        }
        store(pending);
    }

    private void store(Pending pending) {
        RowWriter value = new RowWriter()
                .number(pending.consumer)
                .number(pending.deliveredMs)
                .number(pending.deliveries);
        if (hasQueue) {
            long turn = nextTurn(pending.age());
            rows.put(queued(pending.age(), turn), new RowWriter().id(pending.id).toBytes());
            value.number(turn);
        }
        rows.put(row(byId).id(pending.id).toBytes(), value.toBytes());
    }

    private byte[] queued(long age, long turn) {
        return row(byAge).number(age).number(turn).toBytes();
    }

    private long nextTurn(long age) {
        long end = rows.rank(queued(age, -1));
        if (end == rows.rank(queued(age, 0))) {
            return 0;
        }
        Rows.Cursor last = rows.at(end);
        last.previous();
        RowReader in = new RowReader(last.row(), byAge.length);
        in.number(); // The age.
        return in.number() + 1;
    }

    private void leaveQueue(StreamId id) {
        if (hasQueue) {
            RowReader in = new RowReader(
                    Objects.requireNonNull(rows.get(row(byId).id(id).toBytes())));
            long age = read(id, in).age();
            rows.remove(queued(age, in.number()));
        }
    }

    boolean hasQueue() {
        return hasQueue;
    }

    /** Returns the steps of {@link #addQueue}. */
    long queueSteps() {
        return hasQueue ? 0 : count() * STEPS_PER_CHANGE;
    }

    /** Orders the entries by their deliveries from now on. The caller saves the group. */
    void addQueue() {
        if (hasQueue) {
            return;
        }
        hasQueue = true;
        long first = rows.rank(byId);
        long end = rows.rank(byConsumer);
        for (long rank = first; rank < end; rank++) { // The new rows stand behind these.
            Rows.Cursor at = rows.at(rank);
            at.next();
            store(read(new RowReader(at.row(), byId.length).id(), new RowReader(at.value())));
        }
    }

    /** Returns the released entries in the order of their release, then the others from the longest idle one. There must be a queue. */
    Iterable<Pending> queue() {
        return () -> {
            Rows.Cursor at = rows.at(rows.rank(byAge));
            long count = count();
            return new Iterator<>() {
                private long left = count;

                @Override
                public boolean hasNext() {
                    return left > 0;
                }

                @Override
                public Pending next() {
                    left--;
                    at.next();
                    return Objects.requireNonNull(get(new RowReader(at.value()).id()));
                }
            };
        };
    }

    /** Returns the entries in the order of {@link #queue}, also before the queue is added. */
    Iterable<Pending> byAge(View view) {
        if (hasQueue) {
            return queue();
        }
        view.allocate(count() * DeliveryLimit.ENTRY_BYTES);
        List<Pending> all = new ArrayList<>();
        for (Range at = range(StreamId.MIN, StreamId.MAX); at.next(); ) {
            all.add(at.pending());
        }
        all.sort(Comparator.comparingLong(Pending::age));
        return all;
    }

    /** Returns the number of entries without an owner. */
    long released() {
        return rows.rank(byAge) - rows.rank(row(byConsumer).number(NO_OWNER).toBytes());
    }

    /** Removes an entry. Returns whether it was pending. */
    boolean acknowledge(StreamId id) {
        Pending pending = get(id);
        if (pending != null) {
            remove(pending);
        }
        return pending != null;
    }

    void remove(Pending pending) {
        remove(pending.id, pending.consumer);
    }

    private void remove(StreamId id, long consumer) {
        leaveQueue(id);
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
            Pending pending = isOwned ? get(id) : read(id, new RowReader(cursor.value()));
            if (pending == null) {
                throw new IllegalStateException("entry " + id + " has an owner and is not pending");
            }
            return pending;
        }
    }
}

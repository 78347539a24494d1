package io.raftkv.kvserver.command.stream;

import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.engine.Rows;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A consumer group of a stream, and its consumers. Its rows follow those of {@link StreamEntries}:
 *
 * <pre>
 * 2 | name                              → number of the group | last delivered id | read entries | number of the next consumer [| 1]
 * 3 | number | 0 | name of a consumer   → number of the consumer | last use in ms [| last delivery in ms]
 * 3 | number | 1 | number of a consumer → name of the consumer
 * 3 | number | 2, 3, 4                  → the pending entries, see {@link PendingEntries}
 * </pre>
 *
 * <p>Groups and consumers have numbers, so that the rows of pending entries are short. The numbers are never used again. The parts in
 * brackets exist from feature level 4 on. The 1 says that the pending entries have a queue.
 *
 * <p>Threads: as {@link Rows}.
 */
final class StreamGroup {
    /** In place of the number of read entries. */
    static final long UNKNOWN = -1;

    /** In place of the time of the last delivery. */
    static final long NEVER = -1;

    /** The longest name of a group or consumer. A reply may repeat it for each pending entry. */
    static final int MAX_NAME_BYTES = 1024;

    /** A destroyed group with more rows is removed in steps. */
    private static final int REMOVED_AT_ONCE = 1_000;

    private static final int CONSUMER = 0;
    private static final int NAME = 1;
    /** Followed by the rows of {@link PendingEntries}. */
    private static final int PENDING = 2;

    private static final byte[] NOTHING = {};

    private final Rows rows;
    private final byte[] name;
    private final long number;
    private final PendingEntries pending;
    private StreamId lastId;
    private long read;
    private long nextConsumer;

    private StreamGroup(
            Rows rows, byte[] name, long number, StreamId lastId, long read, long nextConsumer, boolean hasQueue) {
        this.rows = rows;
        this.name = name;
        this.number = number;
        this.pending = new PendingEntries(rows, number, PENDING, hasQueue);
        this.lastId = lastId;
        this.read = read;
        this.nextConsumer = nextConsumer;
    }

    /**
     * A user of a group.
     *
     * @param usedMs when it has last asked for entries
     * @param activeMs when an entry has last become pending for it, or {@link #NEVER}
     */
    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    record Consumer(byte[] name, long number, long usedMs, long activeMs) {}

    /** @throws CommandException if the name of a group or consumer is too long */
    static byte[] checkName(byte[] name) throws CommandException {
        if (name.length > MAX_NAME_BYTES) {
            throw CommandException.ofLimit("ERR the name of a consumer group or a consumer has " + name.length
                    + " bytes, allowed are " + MAX_NAME_BYTES);
        }
        return name;
    }

    private static byte[] rowOf(byte[] name) {
        return new RowWriter().number(StreamEntries.GROUP).rest(name).toBytes();
    }

    private RowWriter row(int part) {
        return new RowWriter().number(StreamEntries.OF_GROUP).number(number).number(part);
    }

    /** Returns a group, or null if the stream has none with this name. */
    static @Nullable StreamGroup of(StreamEntries stream, byte[] name) {
        byte[] row = stream.rows().get(rowOf(name));
        return row == null ? null : read(stream.rows(), name, row);
    }

    /** Returns the group with the name in the argument behind the key, or fails as most commands do. */
    static StreamGroup named(@Nullable StreamEntries stream, Args args) throws CommandException {
        StreamGroup group = stream == null ? null : of(stream, args.get(2));
        if (group == null) {
            throw new CommandException(missing(args, args.get(1), args.get(2)));
        }
        return group;
    }

    /** Returns a group that exists. */
    static StreamGroup get(StreamEntries stream, byte[] name) {
        StreamGroup group = of(stream, name);
        if (group == null) {
            throw new IllegalArgumentException("the stream has no such group");
        }
        return group;
    }

    /** Returns the error text if there is no such key or group. */
    static String missing(Args args, byte[] key, byte[] group) {
        return "NOGROUP No such key '" + args.quote(key) + "' or consumer group '" + args.quote(group) + "'";
    }

    private static StreamGroup read(Rows rows, byte[] name, byte[] row) {
        RowReader in = new RowReader(row);
        return new StreamGroup(rows, name, in.number(), in.id(), in.number(), in.number(), in.numberOr(0) == 1);
    }

    /** Returns all groups of a stream, in the order of their names. */
    static List<StreamGroup> all(StreamEntries stream) {
        List<StreamGroup> groups = new ArrayList<>();
        Rows rows = stream.rows();
        Rows.Cursor at = rows.at(rows.rank(new byte[] {StreamEntries.GROUP}));
        while (at.next() && at.row()[0] == StreamEntries.GROUP) {
            groups.add(read(rows, new RowReader(at.row(), 1).rest(), at.value()));
        }
        return groups;
    }

    /** Returns the number of groups. */
    static long count(StreamEntries stream) {
        return stream.rows().rank(new byte[] {StreamEntries.OF_GROUP})
                - stream.rows().rank(new byte[] {StreamEntries.GROUP});
    }

    /** Creates a group. The stream must have none with this name. */
    static StreamGroup create(StreamEntries stream, byte[] name, StreamId lastId, long read) {
        StreamGroup group = new StreamGroup(stream.rows(), name, stream.takeGroupNumber(), lastId, read, 0, false);
        stream.save();
        group.save();
        return group;
    }

    /** Writes the last delivered id, the number of read entries, and the number of the next consumer. */
    void save() {
        RowWriter value = new RowWriter().number(number).id(lastId).number(read).number(nextConsumer);
        rows.put(rowOf(name), (pending.hasQueue() ? value.number(1) : value).toBytes());
    }

    /** Gives the pending entries a queue, if they have none. The caller has counted {@link PendingEntries#queueSteps}. */
    void addQueue() {
        if (!pending.hasQueue()) {
            pending.addQueue();
            save();
        }
    }

    /** Returns the entries that were delivered and are not acknowledged. */
    PendingEntries pending() {
        return pending;
    }

    byte[] name() {
        return name;
    }

    StreamId lastId() {
        return lastId;
    }

    /** Returns how many entries up to the last delivered id were ever added to the stream, or {@link #UNKNOWN}. */
    long read() {
        return read;
    }

    /** Sets the last delivered id. The caller saves the group. */
    void moveTo(StreamId newLastId, long newRead) {
        lastId = newLastId;
        read = newRead;
    }

    /** Notes the delivery of an entry behind the last one. The caller saves the group. */
    void moveOver(StreamEntries stream, StreamId id) {
        if (read != UNKNOWN && !stream.firstId().isAfter(lastId) && !stream.hasDeletedFrom(lastId)) {
            read++;
        } else if (stream.added() != 0) {
            read = stream.addedUpTo(id);
        }
        lastId = id;
    }

    /** Returns how many entries were not delivered yet, or null if this is not known. */
    RespValue lag(StreamEntries stream) {
        if (stream.added() == 0 || stream.size() == 0) {
            return RespValue.integer(0);
        } else if (stream.firstId().isAfter(lastId) && stream.firstId().isAfter(stream.highestDeletedId())) {
            return RespValue.integer(stream.size());
        }
        long known = read != UNKNOWN && !stream.hasDeletedFrom(lastId) ? read : stream.addedUpTo(lastId);
        return known == UNKNOWN ? RespValue.nil() : RespValue.integer(stream.added() - known);
    }

    /** Removes the group. If it has many rows, {@link #removeDestroyed} removes them later. */
    void destroy(StreamEntries stream) {
        rows.remove(rowOf(name));
        rows.put(new RowWriter().number(StreamEntries.DESTROYED).number(number).toBytes(), NOTHING);
        stream.countDestroyed(1);
        removeDestroyed(stream, REMOVED_AT_ONCE);
        stream.save();
    }

    /** Removes some rows of a group that was destroyed. The caller saves the stream. */
    static void removeDestroyed(StreamEntries stream, int most) {
        if (!stream.hasDestroyedGroups()) {
            return;
        }
        Rows rows = stream.rows();
        Rows.Cursor at = rows.at(rows.rank(new byte[] {StreamEntries.DESTROYED}));
        at.next();
        byte[] destroyed = at.row();
        long group = new RowReader(destroyed, 1).number();
        RowWriter start = new RowWriter().number(StreamEntries.OF_GROUP).number(group);
        RowWriter end = new RowWriter().number(StreamEntries.OF_GROUP).number(group + 1);
        long from = rows.rank(start.toBytes());
        long left = rows.rank(end.toBytes()) - from;
        for (long i = Math.min(left, most); i > 0; i--) {
            rows.removeAt(from);
        }
        if (left <= most) {
            rows.remove(destroyed);
            stream.countDestroyed(-1);
        }
    }

    long consumerCount() {
        return rows.rank(row(NAME).toBytes()) - rows.rank(row(CONSUMER).toBytes());
    }

    /** Returns all consumers, in the order of their names. */
    List<Consumer> consumers() {
        List<Consumer> consumers = new ArrayList<>();
        byte[] start = row(CONSUMER).toBytes();
        Rows.Cursor at = rows.at(rows.rank(start));
        for (long left = consumerCount(); left > 0 && at.next(); left--) {
            consumers.add(consumer(new RowReader(at.row(), start.length).rest(), at.value()));
        }
        return consumers;
    }

    /** Returns the length of the longest name of a consumer. */
    long longestName() {
        byte[] start = row(CONSUMER).toBytes();
        Rows.Cursor at = rows.at(rows.rank(start));
        long longest = 0;
        for (long left = consumerCount(); left > 0 && at.next(); left--) {
            longest = Math.max(longest, at.row().length - start.length);
        }
        return longest;
    }

    private static Consumer consumer(byte[] name, byte[] row) {
        RowReader in = new RowReader(row);
        long number = in.number();
        long usedMs = in.number();
        return new Consumer(name, number, usedMs, in.numberOr(usedMs));
    }

    /** Returns a consumer, or null if the group has none with this name. */
    @Nullable
    Consumer consumer(byte[] consumer) {
        byte[] row = rows.get(row(CONSUMER).rest(consumer).toBytes());
        return row == null ? null : consumer(consumer, row);
    }

    /** Returns the name of a consumer that exists. It is empty for {@link PendingEntries#NO_OWNER}. */
    byte[] nameOf(long consumer) {
        if (consumer == PendingEntries.NO_OWNER) {
            return NOTHING;
        }
        byte[] found = rows.get(row(NAME).number(consumer).toBytes());
        if (found == null) {
            throw new IllegalStateException("an entry is pending for a consumer that does not exist");
        }
        return found;
    }

    /**
     * Notes that a consumer is used now. A consumer that does not exist is created; then the caller saves the group.
     *
     * @param isActive whether entries become pending for it
     */
    Consumer use(byte[] consumer, long nowMs, boolean isActive) {
        Consumer found = consumer(consumer);
        return store(found, consumer, nowMs, isActive ? nowMs : found == null ? NEVER : found.activeMs);
    }

    /** Creates a consumer, or sets its times. The caller saves the group. */
    Consumer put(byte[] consumer, long usedMs, long activeMs) {
        return store(consumer(consumer), consumer, usedMs, activeMs);
    }

    /** Equal times are stored once, which is the form before feature level 4. */
    private Consumer store(@Nullable Consumer found, byte[] consumer, long usedMs, long activeMs) {
        Consumer used = new Consumer(consumer, found == null ? nextConsumer++ : found.number, usedMs, activeMs);
        if (found == null) {
            rows.put(row(NAME).number(used.number).toBytes(), consumer);
        }
        RowWriter value = new RowWriter().number(used.number).number(usedMs);
        rows.put(
                row(CONSUMER).rest(consumer).toBytes(),
                (activeMs == usedMs ? value : value.number(activeMs)).toBytes());
        return used;
    }

    /** Removes a consumer and its pending entries. */
    void remove(Consumer consumer) {
        pending.removeAll(consumer);
        rows.remove(row(NAME).number(consumer.number).toBytes());
        rows.remove(row(CONSUMER).rest(consumer.name).toBytes());
    }
}

package io.raftkv.kvserver.command.stream;

import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.Rows;
import io.raftkv.kvserver.engine.Tx;
import io.raftkv.kvserver.engine.Type;
import io.raftkv.kvserver.engine.View;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The entries of a stream, and what the stream remembers about former entries. All rows of a stream, with those of {@link StreamGroup}, see
 * {@link RowWriter}:
 *
 * <pre>
 * 0                     → last id | highest deleted id | added entries | number of the next group | destroyed groups with rows [| 1]
 * 1 | id                → the fields of an entry, see {@link FieldNames}
 * 2 | name of a group   → the group
 * 3 | number of a group → the consumers and pending entries of this group
 * 4 | number of a group → nothing; the group was destroyed, and has rows left
 * 5, 6                  → the names of fields
 * 7                     → see {@link Producers}; only if the first row ends with 1, which needs feature level 4
 * </pre>
 *
 * <p>So a stream without entries exists, and each command touches only the rows that it needs.
 *
 * <p>Threads: as {@link Rows}.
 */
public final class StreamEntries {
    static final int GROUP = 2;
    static final int OF_GROUP = 3;
    static final int DESTROYED = 4;
    static final int PRODUCERS = 7;

    private static final byte[] HEAD = {0};
    private static final int ENTRY = 1;
    /** The head is the only row before the entries. */
    private static final int FIRST_RANK = 1;

    /** The objects for a name or a value in a reply. Its row may have a single byte for it. */
    private static final int TEXT_BYTES = 40;

    // Somewhat more than these parts have in RESP, so that their objects take at most four times as much.
    private static final int ENCODED_ENTRY_BYTES = 48;
    private static final int ENCODED_TEXT_BYTES = 12;

    private final View view;
    private final Rows rows;
    private final FieldNames names;

    private StreamId lastId = StreamId.MIN;
    /** {@link StreamId#MIN} if no entry was deleted. Trimming does not count. */
    private StreamId highestDeletedId = StreamId.MIN;
    /** Entries that were ever added. */
    private long added;

    private long nextGroup;
    /** The number of destroyed groups that have rows left. */
    private long destroyedGroups;

    private boolean hasProducers;

    /** The number of entries, or -1 after a change. */
    private long size = -1;
    /** Null after a change. */
    private @Nullable StreamId firstId;

    /** Whether the head was stored. */
    private final boolean exists;

    private StreamEntries(View view, Rows rows) {
        this.view = view;
        this.rows = rows;

        byte[] head = rows.get(HEAD);
        exists = head != null;
        if (head != null) {
            RowReader in = new RowReader(head);
            lastId = in.id();
            highestDeletedId = in.id();
            added = in.number();
            nextGroup = in.number();
            destroyedGroups = in.number();
            hasProducers = in.numberOr(0) == 1;
        }
        this.names = new FieldNames(rows, () -> hasProducers ? rows.rank(new byte[] {PRODUCERS}) : rows.size());
    }

    /** Returns a stream for reading, or null if the key is absent. */
    static @Nullable StreamEntries of(View view, Key key) {
        Rows rows = view.rows(key, Type.STREAM);
        return rows == null ? null : new StreamEntries(view, rows);
    }

    /** Returns a stream that exists. */
    public static StreamEntries get(View view, Key key) {
        return new StreamEntries(view, Objects.requireNonNull(view.rows(key, Type.STREAM)));
    }

    /** Returns a stream that the command may change, or null if the key is absent. */
    static @Nullable StreamEntries edit(Tx tx, Key key) {
        return tx.contains(key) ? create(tx, key) : null;
    }

    /** Returns a stream that the command is about to change. An absent key becomes an empty stream. */
    static StreamEntries create(Tx tx, Key key) {
        StreamEntries stream = new StreamEntries(tx, tx.create(key, Type.STREAM));
        if (!stream.exists) {
            stream.save();
        }
        return stream;
    }

    /** Writes the head. Must be called after the last id, the highest deleted id or the number of added entries has changed. */
    void save() {
        RowWriter head = new RowWriter()
                .id(lastId)
                .id(highestDeletedId)
                .number(added)
                .number(nextGroup)
                .number(destroyedGroups);
        rows.put(HEAD, (hasProducers ? head.number(1) : head).toBytes());
    }

    /** Returns whether there may be rows of {@link Producers}. */
    boolean hasProducers() {
        return hasProducers;
    }

    /** Must be called before the first row of {@link Producers} is written. */
    void allowProducers() {
        if (!hasProducers) {
            hasProducers = true;
            save();
        }
    }

    Rows rows() {
        return rows;
    }

    StreamId lastId() {
        return lastId;
    }

    StreamId highestDeletedId() {
        return highestDeletedId;
    }

    long added() {
        return added;
    }

    /** Sets what the stream remembers about former entries. The caller saves it. */
    void remember(StreamId newLastId, StreamId newHighestDeletedId, long newAdded) {
        lastId = newLastId;
        highestDeletedId = newHighestDeletedId;
        added = newAdded;
    }

    /** Returns the number of a new group. The caller saves the stream. */
    long takeGroupNumber() {
        return nextGroup++;
    }

    /** Counts the destroyed groups that have rows left. The caller saves the stream. */
    void countDestroyed(int more) {
        destroyedGroups += more;
    }

    boolean hasDestroyedGroups() {
        return destroyedGroups > 0;
    }

    public long size() {
        if (size < 0) {
            size = rows.rank(new byte[] {ENTRY + 1}) - FIRST_RANK;
        }
        return size;
    }

    /** Returns the id of the first entry, or {@link StreamId#MIN} if there is none. */
    StreamId firstId() {
        if (firstId == null) {
            Range first = range(StreamId.MIN, StreamId.MAX, 1, false);
            firstId = first.next() ? first.id() : StreamId.MIN;
        }
        return firstId;
    }

    private void entriesChanged() {
        size = -1;
        firstId = null;
    }

    /** Returns whether there is an entry behind {@code id}. */
    boolean hasAfter(StreamId id) {
        return lastId.isAfter(id) && rows.rank(end(id)) - FIRST_RANK < size();
    }

    /** Returns the number of entries before {@code id}. */
    long before(StreamId id) {
        return rows.rank(row(id)) - FIRST_RANK;
    }

    private static byte[] row(StreamId id) {
        return new RowWriter().number(ENTRY).id(id).toBytes();
    }

    /** Returns a key between that of an entry and the next one. */
    private static byte[] end(StreamId id) {
        return new RowWriter().number(ENTRY).id(id).number(0).toBytes();
    }

    boolean contains(StreamId id) {
        return rows.contains(row(id));
    }

    /** Returns the bytes of an entry, or 0 if it does not exist. */
    long length(StreamId id) {
        return rows.length(row(id));
    }

    /** Returns an entry as clients receive it, or null if it does not exist. */
    @Nullable
    RespValue get(StreamId id) {
        byte[] fields = rows.get(row(id));
        return fields == null ? null : reply(id, fields);
    }

    private RespValue reply(StreamId id, byte[] fields) {
        List<RespValue> texts = new ArrayList<>();
        names.decode(fields).forEach(text -> texts.add(RespValue.bulk(text)));
        view.allocate((long) texts.size() * TEXT_BYTES);
        return RespValue.array(RespValue.bulk(id.bytes()), RespValue.array(texts));
    }

    /**
     * Adds an entry behind the last id. The caller saves the stream.
     *
     * @param fields alternating names and values
     */
    void add(StreamId id, List<byte[]> fields) {
        rows.put(row(id), names.encode(fields, added));
        lastId = id;
        added++;
        entriesChanged();
    }

    /** Deletes an entry. The caller saves the stream. Returns whether the entry existed. */
    boolean delete(StreamId id) {
        if (!rows.remove(row(id))) {
            return false;
        }
        highestDeletedId = id.isAfter(highestDeletedId) ? id : highestDeletedId;
        entriesChanged();
        return true;
    }

    /** Removes the first {@code count} entries. */
    void trim(long count) {
        for (long i = 0; i < count; i++) {
            rows.removeAt(FIRST_RANK);
        }
        entriesChanged();
    }

    /** Removes an entry as a trim does, which leaves the highest deleted id. */
    void trim(StreamId id) {
        rows.remove(row(id));
        entriesChanged();
    }

    /** Returns whether an entry behind the first one was deleted. */
    boolean hasGap() {
        return !highestDeletedId.equals(StreamId.MIN) && !firstId().isAfter(highestDeletedId);
    }

    /** Returns whether an entry with this id or a higher one was deleted. */
    boolean hasDeletedFrom(StreamId id) {
        return size() > 0 && !highestDeletedId.equals(StreamId.MIN) && !id.isAfter(highestDeletedId);
    }

    /** Returns how many entries were ever added up to an id, or {@link StreamGroup#UNKNOWN}. */
    long addedUpTo(StreamId id) {
        if (added != 0 && size() > 0 && !id.equals(StreamId.MIN) && highestDeletedId.isAfter(id)) {
            return StreamGroup.UNKNOWN;
        }
        return id.equals(lastId) ? added : countUpTo(id);
    }

    /** Like {@link #addedUpTo}, for an id that is not the last one. Entries that were deleted behind the id count too. */
    long countUpTo(StreamId id) {
        if (added == 0 || size() == 0 && !id.isAfter(lastId)) {
            return added;
        } else if (hasGap() || id.isAfter(firstId()) || id.isAfter(lastId)) {
            return StreamGroup.UNKNOWN;
        }
        return added - size() + (id.equals(firstId()) ? 1 : 0);
    }

    /**
     * Returns the entries between two ids, both inclusive.
     *
     * @param most the highest number of entries
     */
    Range range(StreamId first, StreamId last, long most, boolean isReverse) {
        long from = rows.rank(row(first));
        long to = Math.max(from, rows.rank(end(last)));
        return new Range(rows.at(isReverse ? to : from), Math.min(most, to - from), isReverse);
    }

    /** Moves over entries. */
    final class Range {
        private final Rows.Cursor cursor;
        private final boolean isReverse;
        private long left;

        private Range(Rows.Cursor cursor, long count, boolean isReverse) {
            this.cursor = cursor;
            this.left = count;
            this.isReverse = isReverse;
        }

        /** Moves to the next entry. Returns false if there is none. */
        boolean next() {
            return left-- > 0 && (isReverse ? cursor.previous() : cursor.next());
        }

        StreamId id() {
            return new RowReader(cursor.row(), 1).id();
        }

        int length() {
            return cursor.length();
        }

        /** Returns the entry as clients receive it. */
        RespValue reply() {
            return StreamEntries.this.reply(id(), cursor.value());
        }

        /** Returns the alternating names and values of the fields. */
        List<byte[]> fields() {
            return names.decode(cursor.value());
        }

        /** Returns the remaining entries as clients receive them. */
        List<RespValue> replies() {
            List<RespValue> entries = new ArrayList<>();
            while (next()) {
                entries.add(reply());
            }
            return entries;
        }

        /** Returns a limit for the remaining entries in a reply. Their rows are far shorter, because they share the names of fields. */
        long replyBytes(Args args) {
            view.keepNoRows();
            long bytes = 0;
            while (next()) {
                int length = length();
                bytes += args.isOutsideLog() && length <= args.maxReplyBytes()
                        ? ENCODED_ENTRY_BYTES + names.decodedBytes(cursor.value(), ENCODED_TEXT_BYTES)
                        : length;
            }
            return bytes;
        }
    }
}

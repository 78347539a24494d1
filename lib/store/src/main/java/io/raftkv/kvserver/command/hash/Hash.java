package io.raftkv.kvserver.command.hash;

import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Members;
import io.raftkv.kvserver.command.Randomness;
import io.raftkv.kvserver.command.ScanRequest;
import io.raftkv.kvserver.engine.FieldTimes;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.Rows;
import io.raftkv.kvserver.engine.Tx;
import io.raftkv.kvserver.engine.Type;
import io.raftkv.kvserver.engine.View;
import io.raftkv.protocol.Feature;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The fields of a hash, as one command sees them. A field is absent from the moment of its deadline on, whether or not its rows were removed.
 *
 * <p>Each field is a row as in {@link Members}. From feature level 4 on, the {@link FieldOrder} may stand before these rows, and the {@link
 * DeadlineRows} behind them. A hash without both takes the same steps as before that level.
 *
 * <p>Threads: as {@link Rows}.
 */
public final class Hash {

    private static final String RARE_FIELD =
            "ERR a field has a name that a hash with deadlines cannot store; rename it";

    private final View view;
    /** Null if the key is absent. */
    private final @Nullable Rows rows;
    /** Null unless some field has a deadline. */
    private @Nullable DeadlineRows deadlines;
    /** The number of fields that have expired, and still have rows. */
    private long expired;

    private boolean hasOrderRow;
    /** Whether the hash keeps its order. */
    private boolean isOrdered;
    /** Read at its first use. */
    private @Nullable FieldOrder order;

    private boolean hasOrderChanged;

    private Hash(View view, @Nullable Rows rows, boolean beginsOrder) {
        this.view = view;
        this.rows = rows;
        if (rows == null) {
            return;
        }
        FieldTimes times = rows.times();
        deadlines = times.isNone() ? null : new DeadlineRows(rows);
        hasOrderRow = rows.size() <= 1 + 3 * FieldOrder.MAX_FIELDS && rows.hasEmptyKey();
        isOrdered = hasOrderRow || beginsOrder && stored() <= 1;
        if (deadlines != null && times.firstMs() <= view.timeMs()) {
            expired = deadlines.countUntil(view.timeMs());
            view.hasPassed(deadlines.deadlineAt(expired - 1));
        }
    }

    /** Returns a hash for reading. An absent key has no fields. */
    public static Hash of(View view, Key key) {
        return new Hash(view, view.rows(key, Type.HASH), false);
    }

    /** Returns a hash that the command is about to change. {@link #save} has to follow. */
    public static Hash change(Tx tx, Key key, int level) {
        return new Hash(tx, tx.create(key, Type.HASH), Feature.REDIS_8.isIn(level));
    }

    /** See {@link Engine.FieldRemover}. */
    public static int removeExpired(Tx tx, Key key, int most) {
        if (!tx.contains(key)) {
            tx.remove(key);
            return 1;
        }
        Hash hash = change(tx, key, Feature.FIELD_DEADLINES.level());
        List<byte[]> fields = Objects.requireNonNull(hash.deadlines).earliest(Math.min(most, hash.expired));
        fields.forEach(hash::remove);
        hash.save();
        return fields.size();
    }

    private Rows rows() {
        return Objects.requireNonNull(rows, "the key is absent");
    }

    public boolean isAbsent() {
        return rows == null;
    }

    /** Returns whether some field has a deadline. */
    public boolean hasDeadlines() {
        return deadlines != null;
    }

    /** Returns the earliest deadline, which may have passed. */
    public long firstDeadlineMs() {
        return rows().times().firstMs();
    }

    private int firstRank() {
        return hasOrderRow ? 1 : 0;
    }

    /** Returns the number of fields that have rows. */
    private long stored() {
        return rows().size() - firstRank() - (deadlines == null ? 0 : deadlines.rowCount());
    }

    public long size() {
        return rows == null ? 0 : stored() - expired;
    }

    /** Returns whether the rows of a field must be ignored. */
    private boolean isHidden(byte[] field) {
        return deadlines != null
                && (DeadlineRows.isAmong(field) || expired > 0 && deadlines.of(field) <= view.timeMs());
    }

    /** Returns the value of a field, or null if there is no such field. */
    public byte @Nullable [] get(byte[] field) {
        return rows == null || isHidden(field) ? null : rows.get(Members.rowOf(field));
    }

    /** Returns the length of the value of a field, or 0 if there is no such field. */
    public long length(byte[] field) {
        return rows == null || isHidden(field) ? 0 : rows.length(Members.rowOf(field));
    }

    boolean contains(byte[] field) {
        return rows != null && !isHidden(field) && rows.contains(Members.rowOf(field));
    }

    /** Returns the deadline of a field, or {@link View#NO_DEADLINE}, also if there is no such field. */
    public long deadlineMs(byte[] field) {
        return deadlines == null || isHidden(field) ? View.NO_DEADLINE : deadlines.of(field);
    }

    /**
     * Must be called before the first change of a command that adds fields or deadlines. Counts no step unless there are deadlines.
     *
     * @param fields the name of each field that may be new, and {@code step - 1} other arguments behind it
     */
    public void checkRoom(List<byte[]> fields, int step, boolean addsDeadlines) throws CommandException {
        if (deadlines == null && addsDeadlines && rows != null && new DeadlineRows(rows).rowCount() > 0) {
            throw new CommandException(RARE_FIELD);
        }
        if (deadlines != null || addsDeadlines) {
            checkNames(fields, step);
        }
    }

    /** Like {@link #checkRoom}, for a hash that has deadlines and no other fields. */
    public static void checkNames(List<byte[]> fields, int step) throws CommandException {
        for (int i = 0; i < fields.size(); i += step) {
            if (DeadlineRows.isAmong(fields.get(i))) {
                throw new CommandException(RARE_FIELD);
            }
        }
    }

    /** Writes a field and its deadline, which lies in the future. Returns whether the field is new. */
    public boolean put(byte[] field, byte[] value, long deadlineMs) {
        if (expired > 0 && isHidden(field)) {
            remove(field);
        }
        FieldOrder kept = isOrdered ? order() : null;
        byte[] row = Members.rowOf(field);
        boolean isNew = rows().put(row, value);
        if (isNew && kept != null) {
            kept.add(rows().rank(row) - firstRank());
            hasOrderChanged = true;
            isOrdered = kept.size() <= FieldOrder.MAX_FIELDS;
        }
        expireAt(field, deadlineMs);
        return isNew;
    }

    /** Sets the deadline of a field that exists; {@link View#NO_DEADLINE} removes it. */
    void expireAt(byte[] field, long deadlineMs) {
        if (deadlines == null && deadlineMs != View.NO_DEADLINE) {
            deadlines = new DeadlineRows(rows());
        }
        if (deadlines != null) {
            deadlines.change(field, deadlines.of(field), deadlineMs);
        }
    }

    /** Removes a field, also one that has expired. Returns whether it existed. */
    public boolean remove(byte[] field) {
        if (deadlines != null && DeadlineRows.isAmong(field)) {
            return false;
        }
        boolean hasExpired = isHidden(field);
        FieldOrder kept = hasOrderRow || order != null && isOrdered ? order() : null;
        byte[] row = Members.rowOf(field);
        if (!rows().remove(row)) {
            return false;
        } else if (kept != null && isOrdered) {
            kept.remove(rows().rank(row) - firstRank());
            hasOrderChanged = true;
        }
        expireAt(field, View.NO_DEADLINE);
        expired -= hasExpired ? 1 : 0;
        return !hasExpired;
    }

    private FieldOrder order() {
        if (order == null) {
            order = new FieldOrder(hasOrderRow ? rows().get(FieldOrder.ROW) : null, stored());
        }
        return order;
    }

    /** Completes the changes. Afterwards the key is absent if no field is left. */
    public void save() {
        if (hasOrderChanged && isOrdered && order().size() > 1) {
            rows().put(FieldOrder.ROW, order().toRow());
            hasOrderRow = true;
        } else if (hasOrderChanged && hasOrderRow) {
            rows().remove(FieldOrder.ROW);
            hasOrderRow = false;
        }
        if (deadlines != null) {
            long count = deadlines.rowCount() / 2;
            rows().setTimes(
                            count == 0
                                    ? FieldTimes.NONE
                                    : new FieldTimes(
                                            deadlines.deadlineAt(0),
                                            count < stored() ? View.NO_DEADLINE : deadlines.deadlineAt(count - 1)));
        }
    }

    /** Visits all fields: those of a small hash in the order in which they were added. */
    public void forEach(Consumer<ScanRequest.Cursor> visitor) {
        if (hasOrderRow) {
            FieldOrder kept = order();
            for (int place = 0; place < kept.size(); place++) {
                Members.Cursor at = fieldAt(kept.rankAt(place));
                if (expired == 0 || !isHidden(at.member())) {
                    visitor.accept(at);
                }
            }
        } else if (rows != null) {
            for (ScanRequest.Cursor at = cursor(); at.next(); ) {
                visitor.accept(at);
            }
        }
    }

    boolean isOrdered() {
        return hasOrderRow;
    }

    private Members.Cursor fieldAt(long rank) {
        Members.Cursor at = new Members.Cursor(rows().at(firstRank() + rank));
        at.next();
        return at;
    }

    /** Returns a cursor before the first row of a field. The key must exist. */
    public ScanRequest.Cursor cursor() {
        return new Cursor(firstRank());
    }

    /** Returns a cursor before the first field whose hash is {@code hash} or higher. The key must exist. */
    ScanRequest.Cursor from(long hash) {
        return new Cursor(rows().rank(Members.startOf(hash, 0)));
    }

    /**
     * Visits random fields. The key must exist.
     *
     * @param count see {@link Randomness#ranks}
     */
    void random(Randomness random, long count, Consumer<ScanRequest.Cursor> visitor) {
        if (hasOrderRow && count >= size()) {
            forEach(visitor);
            return;
        }
        // For each expired field, in the order of the rows: how many fields that exist stand before it.
        long[] before = deadlines == null || expired == 0
                ? new long[0]
                : deadlines.earliest(expired).stream()
                        .mapToLong(field -> rows().rank(Members.rowOf(field)) - firstRank())
                        .sorted()
                        .toArray();
        Arrays.setAll(
                before,
                i -> 2
                        * (before[i]
                                - i)); // Even, so that the search below finds none, and counts those up to the rank.
        random.ranks(view, count, size())
                .forEach(rank -> visitor.accept(fieldAt(rank - 1 - Arrays.binarySearch(before, 2 * rank + 1))));
    }

    /** Moves over the fields in the order of their rows. */
    private final class Cursor implements ScanRequest.Cursor {
        private final Members.Cursor at;
        /** The rows before those of the deadlines. */
        private long left;

        Cursor(long rank) {
            at = new Members.Cursor(rows().at(rank));
            left = deadlines == null ? Long.MAX_VALUE : firstRank() + stored() - rank;
        }

        @Override
        public boolean next() {
            while (left-- > 0 && at.next()) {
                if (expired == 0 || !isHidden(at.member())) {
                    return true;
                }
            }
            return false;
        }

        @Override
        public long hash() {
            return at.hash();
        }

        @Override
        public byte[] member() {
            return at.member();
        }

        @Override
        public byte[] value() {
            return at.value();
        }
    }
}

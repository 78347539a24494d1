package io.raftkv.kvserver.engine;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Reads the rows of one value, which are in a single page within the row of the key, or in a tree of their own.
 *
 * <p>Each change of the tree of keys may move the value. So each call first compares the number of changes, and finds the value again if
 * necessary.
 */
class StoredRows implements Rows {
    private static final byte[] NO_ARRAY = {};
    /** Bytes that are compared in the time in which one byte is copied. Most comparisons end early. */
    private static final int COMPARED_PER_COPIED_BYTE = 16;
    /** Rows whose bytes are counted in the time of one step. */
    private static final int ROWS_PER_STEP = 8;

    final Key key;
    final Type type;
    /** False after the command has removed the key. */
    boolean exists;
    /** The single page, if there is no tree. */
    byte[] array = NO_ARRAY;

    int page;
    boolean hasTree;
    long root = Pages.NONE;
    long count;
    private FieldTimes times = FieldTimes.NONE;

    private final KeyspaceView view;
    private final TreeReader reader;

    private int changes;

    StoredRows(KeyspaceView view, Key key, Type type) {
        this.view = view;
        this.key = key;
        this.type = type;
        reader = new TreeReader(view.pages, view.search);
        load();
    }

    /** Finds the value, if it may have moved. */
    final void refresh() {
        if (changes != view.database.changes) {
            load();
        }
    }

    /** Notes a change of the tree that this object has made. So the value need not be found again. */
    final void changedTree(long newRoot, long newCount) {
        changes = view.database.changes;
        hasTree = true;
        root = newRoot;
        count = newCount;
    }

    private void load() {
        changes = view.database.changes;
        exists = view.find(key) && StoredValue.type(view.head) == type;
        if (!exists) {
            array = NO_ARRAY;
            hasTree = true;
            root = Pages.NONE;
            count = 0;
            return;
        }
        times = view.foundFieldTimes();
        hasTree = StoredValue.hasTree(view.head);
        if (hasTree) {
            root = view.payloadNumber(0);
            count = view.payloadNumber(2);
        } else {
            array = view.foundArray();
            page = view.payloadAt();
            count = Page.count(array, page);
        }
    }

    /** Goes to a row with the reader. Returns whether it exists. */
    private boolean find(byte[] row) {
        refresh();
        return hasTree ? reader.find(root, row, row.length) : reader.find(array, page, row);
    }

    /** Returns the index of a row in the single page, as {@link PageSearch#find}. */
    final int findPacked(byte[] row) {
        view.search.begin(row, row.length);
        return view.search.find(array, page);
    }

    private void at(TreeReader target, long rank) {
        if (hasTree) {
            target.at(root, rank);
        } else {
            target.at(array, page, (int) rank);
        }
    }

    @Override
    public final long size() {
        refresh();
        return count;
    }

    @Override
    public final byte @Nullable [] get(byte[] row) {
        if (!find(row)) {
            view.steps.add(1);
            return null;
        }
        view.steps.addRead(reader.valueLength());
        return reader.value();
    }

    @Override
    public final long length(byte[] row) {
        view.steps.add(1);
        return find(row) ? reader.valueLength() : 0;
    }

    @Override
    public final boolean contains(byte[] row) {
        view.steps.add(1);
        return find(row);
    }

    @Override
    public final boolean hasEmptyKey() {
        return find(NO_ARRAY);
    }

    @Override
    public final FieldTimes times() {
        refresh();
        return exists ? times : FieldTimes.NONE;
    }

    @Override
    public final long rank(byte[] row) {
        view.steps.add(1);
        refresh();
        if (hasTree) {
            return reader.rank(root, row, row.length);
        }
        int i = findPacked(row);
        return i >= 0 ? i : -1 - i;
    }

    @Override
    public final long findHead(byte[] rest) {
        refresh();
        view.steps.addCall(count * rest.length / COMPARED_PER_COPIED_BYTE);
        for (long rank = 0; rank < count; rank += reader.rowsLeft()) {
            at(reader, rank);
            if (reader.findRest(rest)) {
                return reader.keyHead();
            }
        }
        return -1;
    }

    @Override
    public final long bytes(long from, long to) {
        refresh();
        checkRank(from, to);
        checkRank(to, count);
        view.steps.add(1 + (to - from) / ROWS_PER_STEP);
        long bytes = (to - from) * Page.KEY_HEAD_BYTES;
        for (long rank = from; rank < to; ) {
            at(reader, rank);
            int rows = (int) Math.min(to - rank, reader.rowsLeft());
            bytes += reader.rowBytes(rows);
            rank += rows;
        }
        return bytes;
    }

    @Override
    public final Cursor at(long rank) {
        refresh();
        checkRank(rank, count);
        return new RowCursor(rank);
    }

    static void checkRank(long rank, long last) {
        if (rank < 0 || rank > last) {
            throw new IndexOutOfBoundsException("the rank " + rank + " is not in [0, " + last + "]");
        }
    }

    @Override
    public boolean put(byte[] row, byte[] value) {
        throw refusal();
    }

    @Override
    public boolean remove(byte[] row) {
        throw refusal();
    }

    @Override
    public void insert(long rank, byte[] value) {
        throw refusal();
    }

    @Override
    public Appender append() {
        throw refusal();
    }

    @Override
    public void removeAt(long rank) {
        throw refusal();
    }

    @Override
    public void replaceAt(long rank, byte[] value) {
        throw refusal();
    }

    /** Returns what a change throws. */
    RuntimeException refusal() {
        return new IllegalStateException("the rows of key " + key + " were opened to read them");
    }

    private final class RowCursor implements Cursor {
        private final TreeReader place = new TreeReader(view.pages, view.search);
        /** The rank of the next row. */
        private long next;
        /** The rank of the current row, or -1. */
        private long current = -1;

        private int seenChanges;

        RowCursor(long rank) {
            next = rank;
        }

        @Override
        public boolean next() {
            if (!move(next)) {
                return false;
            }
            next++;
            return true;
        }

        @Override
        public boolean previous() {
            if (!move(next - 1)) {
                return false;
            }
            next--;
            return true;
        }

        private boolean move(long target) {
            view.steps.add(1);
            refresh();
            if (target < 0 || target >= count) {
                return false;
            }
            boolean near = current >= 0 && seenChanges == view.database.changes;
            if (!near || !place.move((int) (target - current))) {
                enter(target);
            }
            current = target;
            return true;
        }

        private void enter(long target) {
            at(place, target);
            seenChanges = view.database.changes;
        }

        /** Returns the reader at the current row. */
        private TreeReader current() {
            if (current < 0) {
                throw new IllegalStateException("the cursor was not moved to a row");
            }
            if (seenChanges != view.database.changes) {
                refresh();
                checkRank(current, count - 1);
                enter(current);
            }
            return place;
        }

        @Override
        public long head() {
            return current().keyHead();
        }

        @Override
        public byte[] row(int from) {
            TreeReader row = current();
            view.steps.addCopy(row.keyLength());
            view.steps.keep(row.keyLength());
            return row.key(from);
        }

        @Override
        public int length() {
            return current().valueLength();
        }

        @Override
        public byte[] value() {
            TreeReader row = current();
            view.steps.addCopy(row.valueLength());
            view.steps.keep(row.valueLength());
            return row.value();
        }

        @Override
        public boolean hasValue(byte[] value) {
            TreeReader row = current();
            if (row.valueLength() != value.length) {
                return false;
            }
            view.steps.addCopy(value.length);
            return Arrays.equals(row.array(), row.valueAt(), row.valueAt() + value.length, value, 0, value.length);
        }
    }
}

package io.raftkv.kvserver.engine;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/** Changes a database. One object serves all commands of the log, one after the other. */
final class KeyspaceTx extends KeyspaceView implements Tx {
    /** Longer strings are trees. */
    static final int MAX_SHORT_STRING_BYTES = 512;

    private static final int MAX_ROW_BYTES = StoredValue.HEAD_BYTES
            + Math.max(MAX_SHORT_STRING_BYTES, EditableRows.MAX_PACKED_BYTES)
            + StoredValue.FIELD_TIMES_BYTES
            + StoredValue.DEADLINE_BYTES;

    /** For the trees of values. */
    final TreeEditor rowsEditor;
    /** For a single page with all rows of a value. */
    final byte[] packed = new byte[2 * EditableRows.MAX_PACKED_BYTES];

    private final TreeEditor keysEditor;
    private final Deadlines deadlines;
    private final DeletedValues deleted;
    private final Totals totals;
    /** Keys whose values may be without rows. */
    private final List<Key> created = new ArrayList<>();

    /** The key to which {@link #keysEditor} has gone, or null. */
    private @Nullable Key located;
    /** Whether the database contains {@link #located}. */
    private boolean isPresent;

    private final IntFunction<Database> databases;
    private Engine.@Nullable Listener listener;

    /** Null without a savepoint. */
    private @Nullable NewPages newPages;

    private final byte[] moved = new byte[MAX_ROW_BYTES];
    private long index;

    KeyspaceTx(
            Pages pages,
            KeyPaths paths,
            Deadlines deadlines,
            DeletedValues deleted,
            Totals totals,
            IntFunction<Database> databases) {
        super(pages, paths);
        this.deadlines = deadlines;
        this.deleted = deleted;
        this.totals = totals;
        this.databases = databases;
        rowsEditor = new TreeEditor(pages, search);
        keysEditor = new TreeEditor(pages);
    }

    void listen(Engine.@Nullable Listener newListener) {
        listener = newListener;
    }

    /** Sets the estimate of the pages that a savepoint costs, or null at its end. */
    void count(@Nullable NewPages estimate) {
        newPages = estimate;
        if (steps.meter != null) {
            steps.meter.count(estimate);
        }
    }

    /** See {@link Engine#unobserved}. */
    void unobserved(Runnable work) {
        Engine.Listener ofChanges = listener;
        NewPages estimate = newPages;
        Meter meter = steps.meter;
        KeyUsage ofUses = usage;
        listener = null;
        newPages = null;
        steps.meter = null;
        usage = null;
        try {
            work.run();
            end();
        } finally {
            listener = ofChanges;
            newPages = estimate;
            steps.meter = meter;
            usage = ofUses;
        }
    }

    /** Forgets a command that will be undone. */
    void abandon() {
        created.clear();
        located = null;
    }

    /**
     * Counts the bytes that a change of rows may have added or copied. Whether the rows have a tree must not matter: that depends on their
     * history, which a replica forgets when it loads a snapshot.
     */
    void wroteRows(Key key, long bytes) {
        if (newPages != null && find(key)) {
            wroteTree(key, NewPages.ofRows(bytes), NewPages.ofRows(foundBytes()));
        }
    }

    /**
     * Counts a row of a new tree as if the row were stored. {@link #forgetBuilt} must precede the storing of the tree.
     *
     * @param written see {@link #wroteRows}
     * @param allBytes the logical bytes of all rows until now
     */
    void builtRow(Key key, long bytes, long written, long allBytes) {
        account(0, 0, bytes);
        wroteTree(key, NewPages.ofRows(written), NewPages.ofRows(allBytes));
    }

    void forgetBuilt(long allBytes) {
        account(0, 0, -allBytes);
    }

    private void wroteTree(Key key, long more, long most) {
        if (newPages != null) {
            newPages.changed(database.number, key, more, most);
        }
    }

    void beginCommand(Database newDatabase, long newIndex, long newTimeMs, long maxSteps) {
        begin(newDatabase, newTimeMs, newTimeMs, maxSteps);
        index = newIndex;
        located = null;
    }

    /** Begins changes with this version. No key has expired, and the steps have no limit. */
    void beginTimeless(Database newDatabase, long version) {
        begin(newDatabase, Long.MIN_VALUE, Long.MIN_VALUE, NO_LIMIT);
        index = version;
        located = null;
    }

    /** Most commands use a key several times. Only the first time, the editor goes through the tree. */
    private boolean locate(Key key) {
        if (!key.equals(located)) {

            isPresent = keysEditor.find(database.keys, key, paths);
            located = key;
            setFound(null);
        }
        return isPresent;
    }

    @Override
    boolean find(Key key) {
        if (!locate(key)) {
            return false;
        }
        if (!isFound(key)) {
            enter(keysEditor.array(), keysEditor.valueAt(), keysEditor.valueLength());
            setFound(key);
        }
        return true;
    }

    /** Deletes values without rows. */
    void end() {
        if (created.isEmpty()) {
            return;
        }
        for (Key key : created) {
            if (find(key) && !StoredValue.isString(head) && foundRows() == 0) {
                drop(key);
            }
        }
        created.clear();
    }

    private long foundRows() {
        return StoredValue.hasTree(head) ? payloadNumber(2) : Page.count(foundArray(), payloadAt());
    }

    @Override
    public void set(Key key, byte[] value) {
        steps.addChange(value.length);
        pages.relieve();
        if (overwrite(key, value)) {
            return;
        }
        if (value.length <= MAX_SHORT_STRING_BYTES) {
            int at = replace(key, Type.STRING, false, value.length);
            System.arraycopy(value, 0, keysEditor.array(), at, value.length);
        } else {
            long root = LongStrings.write(rowsEditor, Pages.NONE, 0, value);
            int at = replace(key, Type.STRING, true, StoredValue.STRING_TREE_BYTES);
            StoredValue.setNumber(keysEditor.array(), at, root);
            StoredValue.setNumber(keysEditor.array(), at + Long.BYTES, value.length);
            wroteTree(key, value.length, value.length);
        }
        account(0, 0, value.length);
    }

    /** Replaces a short string of the same length without a deadline, which is the most frequent write. */
    private boolean overwrite(Key key, byte[] value) {
        if (!locate(key) || keysEditor.valueLength() != StoredValue.HEAD_BYTES + value.length) {
            return false;
        }
        long plain = StoredValue.head(Type.STRING, false, false, 0);
        if (StoredValue.withVersion(StoredValue.number(keysEditor.array(), keysEditor.valueAt()), 0) != plain) {
            return false;
        }
        keysEditor.edit();
        changed(key);
        byte[] a = keysEditor.array();
        int at = keysEditor.valueAt();
        StoredValue.setNumber(a, at, StoredValue.withVersion(plain, index));
        System.arraycopy(value, 0, a, at + StoredValue.HEAD_BYTES, value.length);
        return true;
    }

    /**
     * Writes the head of a value that replaces any other value of the key. The caller writes the payload.
     *
     * @return where the payload is in the array of {@link #keysEditor}
     */
    private int replace(Key key, Type type, boolean tree, int payloadLength) {
        int length = StoredValue.HEAD_BYTES + payloadLength;
        if (locate(key)) {
            forget(key, keysEditor.array(), keysEditor.valueAt(), keysEditor.valueLength());
            keysEditor.resize(length);
        } else {
            row.set(key);
            keysEditor.insert(row.bytes(), row.length(), length);
            isPresent = true;
            account(1, 0, LogicalBytes.KEY + key.bytes().length);
        }
        changed(key);
        int at = keysEditor.valueAt();
        StoredValue.setNumber(keysEditor.array(), at, StoredValue.head(type, tree, false, index));
        return at + StoredValue.HEAD_BYTES;
    }

    /** Subtracts a value from the totals, removes its deadline and deletes its tree. */
    private void forget(Key key, byte[] a, int at, int length) {
        long old = StoredValue.number(a, at);
        int payload = at + StoredValue.HEAD_BYTES;
        wroteTree(key, 0, 0);
        if (StoredValue.hasTree(old)) {
            account(0, 0, -StoredValue.number(a, payload + Long.BYTES));
            deleted.addValue(a, at);
        } else {
            account(
                    0,
                    0,
                    StoredValue.isString(old)
                            ? StoredValue.frameBytes(old) - length
                            : -LogicalBytes.ofRows(a, payload));
        }
        if (StoredValue.hasTimes(old)) {
            account(0, StoredValue.expires(old) ? -1 : 0, 0);
            deadlines.remove(database, StoredValue.dueMs(old, a, at + length), key);
        }
    }

    private void account(long keys, long expiring, long bytes) {
        database.size += keys;
        database.expiring += expiring;
        database.bytes += bytes;
        totals.add(keys, expiring, bytes);
        grow(bytes);
        if (keys != 0 || expiring != 0) {
            totals.set(database);
        }
    }

    private void grow(long bytes) {
        if (steps.meter != null) {
            steps.meter.grow(bytes);
        }
    }

    private void changed(Key key) {
        if (newPages != null) {
            newPages.changed(database.number, key);
        }
        database.keys = keysEditor.root();
        database.changes++;
        use(key);
        if (listener != null) {
            listener.changed(database.number, key);
        }
    }

    /** Removes a key, whether or not it has expired. */
    private void drop(Key key) {
        if (locate(key)) {
            forget(key, keysEditor.array(), keysEditor.valueAt(), keysEditor.valueLength());
            removeRow(key);
        }
    }

    private void removeRow(Key key) {
        keysEditor.remove();
        located = null;
        changed(key);
        if (usage != null) {
            usage.forget(database.number, key);
        }
        account(-1, 0, -(LogicalBytes.KEY + key.bytes().length));
    }

    /**
     * Changes the length of a payload, and stores the version.
     *
     * @return where the payload is in the array of {@link #keysEditor}
     */
    private int resize(Key key, boolean tree, int payloadLength) {
        if (!find(key)) {
            throw new IllegalStateException("the command has removed key " + key);
        }
        long old = head;
        int length = StoredValue.frameBytes(old) + payloadLength;
        long deadline = foundDeadlineMs();
        FieldTimes fields = foundFieldTimes();
        if (payloadLength == payloadLength()) {
            keysEditor.edit();
        } else {
            keysEditor.resize(length);
        }
        changed(key);
        byte[] a = keysEditor.array();
        int at = keysEditor.valueAt();
        StoredValue.setNumber(a, at, StoredValue.withVersion(StoredValue.withTree(old, tree), index));
        StoredValue.setTimes(old, a, at + length, deadline, fields);
        enter(a, at, length);
        setFound(key);
        return payloadAt();
    }

    /** Stores the rows in {@link #packed}. */
    void storePacked(Key key, int length, long moreBytes) {
        int at = resize(key, false, length);
        System.arraycopy(packed, 0, foundArray(), at, length);
        account(0, 0, moreBytes);
    }

    /** Stores the root of a tree of rows. */
    void storeTree(Key key, long root, long moreBytes, long count) {
        find(key);
        long bytes = foundBytes();
        int at = resize(key, true, StoredValue.ROWS_TREE_BYTES);
        byte[] a = foundArray();
        StoredValue.setNumber(a, at, root);
        StoredValue.setNumber(a, at + Long.BYTES, bytes + moreBytes);
        StoredValue.setNumber(a, at + 2 * Long.BYTES, count);
        account(0, 0, moreBytes);
    }

    @Override
    public void update(Key key, byte[] value) {
        if (value.length <= MAX_SHORT_STRING_BYTES
                && findLive(key)
                && StoredValue.isString(head)
                && !StoredValue.hasTree(head)) {
            steps.addChange(value.length);
            long oldLength = payloadLength();
            int at = resize(key, false, value.length);
            System.arraycopy(value, 0, keysEditor.array(), at, value.length);
            account(0, 0, value.length - oldLength);
        } else {
            long deadline = findLive(key) ? foundDeadlineMs() : NO_DEADLINE;
            set(key, value);
            if (deadline != NO_DEADLINE) {
                expireAt(key, deadline);
            }
        }
    }

    @Override
    public void write(Key key, long offset, byte[] part) {
        steps.addCall(part.length);
        pages.relieve();
        boolean found = findLive(key);
        if (found) {
            checkType(Type.STRING);
        }
        steps.change(part.length);
        if (!found) {
            replace(key, Type.STRING, false, 0);
            find(key);
        }
        long oldLength = foundStringLength();
        long length = Math.max(oldLength, offset + part.length);
        boolean tree = StoredValue.hasTree(head);
        if (!tree && length <= MAX_SHORT_STRING_BYTES) {
            int at = resize(key, false, (int) length);
            byte[] a = keysEditor.array();
            for (long i = oldLength; i < offset && i < length; i++) {
                a[at + (int) i] = 0;
            }
            System.arraycopy(part, 0, a, at + (int) Math.min(offset, length), part.length);
        } else {
            long root = tree ? payloadNumber(0) : LongStrings.write(rowsEditor, Pages.NONE, 0, shortString());
            root = LongStrings.write(rowsEditor, root, offset, part);
            int at = resize(key, true, StoredValue.STRING_TREE_BYTES);
            StoredValue.setNumber(keysEditor.array(), at, root);
            StoredValue.setNumber(keysEditor.array(), at + Long.BYTES, length);
            // A gap takes no memory. But any part may be the first one in its piece.
            long stored = part.length + (offset == oldLength ? 0L : LongStrings.PIECE_BYTES);
            grow(stored - (length - oldLength));
            wroteTree(key, stored, length);
        }
        account(0, 0, length - oldLength);
    }

    private byte[] shortString() {
        return Arrays.copyOfRange(foundArray(), payloadAt(), payloadAt() + payloadLength());
    }

    @Override
    public Rows create(Key key, Type type) {
        steps.add(1);
        if (type == Type.STRING) {
            throw new IllegalArgumentException("a string has no rows");
        }
        if (findLive(key)) {
            checkType(type);
        } else {
            int at = replace(key, type, false, Page.HEAD_BYTES);
            Page.init(keysEditor.array(), at, 0, type == Type.LIST ? 0 : Page.KEYED);
        }
        created.add(key);
        return new EditableRows(this, key, type);
    }

    @Override
    public boolean remove(Key key) {
        steps.add(1);
        pages.relieve();
        if (!find(key)) {
            return false;
        }
        boolean existed = !hasExpired();
        steps.change();
        drop(key);
        return existed;
    }

    /**
     * Removes a key that is due, or some of its fields.
     *
     * @return how many of either
     */
    int removeExpired(Key key, Engine.FieldRemover fields, int most) {
        if (find(key) && foundDeadlineMs() > timeMs()) {
            int removed = fields.removeExpired(this, key, most);
            end();
            return removed;
        }
        drop(key);
        return 1;
    }

    @Override
    public void expireAt(Key key, long deadlineMs) {
        steps.add(1);
        if (!findLive(key)) {
            return;
        }
        setTimes(key, deadlineMs, foundFieldTimes());
    }

    /** Stores the field times of a key that exists, whether or not it has expired. */
    void setFieldTimes(Key key, FieldTimes fields) {
        if (!find(key)) {
            throw new IllegalStateException("the command has removed key " + key);
        }
        setTimes(key, foundDeadlineMs(), fields);
    }

    /** Changes the key that was found last. */
    private void setTimes(Key key, long deadlineMs, FieldTimes fields) {
        steps.change();
        long oldDue = foundDueMs();
        long due = Math.min(deadlineMs, fields.firstMs());
        if (oldDue != NO_DEADLINE && oldDue != due) {
            deadlines.remove(database, oldDue, key);
        }
        if (due != NO_DEADLINE && oldDue != due) {
            deadlines.add(database, due, key);
        }
        long newHead = StoredValue.withTimes(StoredValue.withVersion(head, index), deadlineMs, fields);
        account(0, (StoredValue.expires(newHead) ? 1 : 0) - (StoredValue.expires(head) ? 1 : 0), 0);
        int length = payloadLength() + StoredValue.frameBytes(newHead);
        keysEditor.resize(length);
        changed(key);
        byte[] a = keysEditor.array();
        int at = keysEditor.valueAt();
        StoredValue.setNumber(a, at, newHead);
        StoredValue.setTimes(newHead, a, at + length, deadlineMs, fields);
    }

    @Override
    public void rename(Key from, Key to) {
        steps.add(1);
        if (!findLive(from)) {
            throw new IllegalStateException("there is no key " + from);
        }
        steps.change();
        long deadline = foundDueMs();
        int length = lift(from);
        put(to, length);
        if (deadline != NO_DEADLINE) {
            deadlines.remove(database, deadline, from);
            deadlines.add(database, deadline, to);
        }
    }

    /** Removes the key that was found, and keeps its row in {@link #moved}. Returns the length of the row. */
    private int lift(Key key) {
        int length = StoredValue.frameBytes(head) + payloadLength();
        System.arraycopy(foundArray(), payloadAt() - StoredValue.HEAD_BYTES, moved, 0, length);
        StoredValue.setNumber(moved, 0, StoredValue.withVersion(head, index));
        removeRow(key);
        if (newPages != null) {
            newPages.moved(database.number, key);
        }
        return length;
    }

    /** Stores the row in {@link #moved} as the value of a key. */
    private void put(Key key, int length) {
        replace(key, Type.STRING, false, length - StoredValue.HEAD_BYTES);
        System.arraycopy(moved, 0, keysEditor.array(), keysEditor.valueAt(), length);
        created.add(key);
    }

    @Override
    public void select(int number) {
        if (number != database.number) {
            end();
            database = databases.apply(number);
            located = null;
        }
    }

    @Override
    public void move(Key key, int number) {
        steps.add(1);
        if (!findLive(key)) {
            throw new IllegalStateException("there is no key " + key);
        }
        steps.change();
        long deadline = foundDueMs();
        long bytes = foundBytes();
        int expiring = StoredValue.expires(head) ? 1 : 0;
        int length = lift(key);
        account(0, -expiring, -bytes);
        if (deadline != NO_DEADLINE) {
            deadlines.remove(database, deadline, key);
        }
        select(number);
        put(key, length);
        account(0, expiring, bytes);
        if (deadline != NO_DEADLINE) {
            deadlines.add(database, deadline, key);
        }
    }

    @Override
    public void swap(int number) {
        steps.addChange(0);
        end();
        Database other = databases.apply(number);
        database.swap(other);
        totals.set(database);
        totals.set(other);
        located = null;
        replaced(database.number);
        replaced(number);
    }

    @Override
    public void clear() {
        steps.addChange(0);
        deleted.addKeys(database.keys);
        deleted.add(database.deadlines);
        account(-database.size, -database.expiring, -database.bytes);
        database.keys = Pages.NONE;
        database.deadlines = Pages.NONE;
        located = null;
        database.changes++;
        replaced(database.number);
    }

    private void replaced(int number) {
        if (newPages != null) {
            newPages.movedAll();
        }
        if (listener != null) {
            listener.replaced(number);
        }
    }
}

package io.raftkv.kvserver.engine;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Changes the rows of one value. A value that becomes too long for the row of its key moves to a tree of its own. */
final class EditableRows extends StoredRows {
    /** The longest page with all rows of a value. */
    static final int MAX_PACKED_BYTES = 512;

    private static final byte[] NO_KEY = {};

    private final KeyspaceTx tx;
    private final TreeEditor editor;
    /** For a single page before it is stored. */
    private final byte[] packed;

    /** The rank of the last change by rank. */
    private long lastRank;

    EditableRows(KeyspaceTx tx, Key key, Type type) {
        super(tx, key, type);
        this.tx = tx;
        editor = tx.rowsEditor;
        packed = tx.packed;
    }

    /** Must be called before each change. */
    private void open() {
        tx.pages.relieve();
        refresh();
        if (!exists) {
            throw new IllegalStateException("the command has removed key " + key);
        }
    }

    /** Returns the bytes of the page that a change may copy. Changes at the ends, or beside the last one, share their pages. */
    private int copiedAt(long rank) {
        boolean isNear = rank == 0 || rank >= count - 1 || Math.abs(rank - lastRank) <= 1;
        lastRank = rank;
        return isNear ? 0 : TreeEditor.MAX_LEAF_BYTES;
    }

    @Override
    public boolean put(byte[] row, byte[] value) {
        tx.steps.addRow((long) row.length + value.length);
        open();
        boolean isNew = putRow(row, value);
        tx.wroteRows(key, TreeEditor.MAX_LEAF_BYTES + LogicalBytes.ofRow(row.length, value.length));
        return isNew;
    }

    private boolean putRow(byte[] row, byte[] value) {
        boolean found;
        if (hasTree) {
            found = editor.find(root, row, row.length);
        } else {
            int i = findPacked(row);
            found = i >= 0;
            if (storePacked(found ? i : -1 - i, found, row, value)) {
                return !found;
            }
            moveToTree();
            found = editor.find(root, row, row.length);
        }
        storeInTree(found, row, value);
        return !found;
    }

    @Override
    public void setTimes(FieldTimes times) {
        if (!times.equals(times())) {
            tx.setFieldTimes(key, times);
        }
    }

    @Override
    public void insert(long rank, byte[] value) {
        tx.steps.addRow(value.length);
        open();
        checkRank(rank, count);
        store(rank, false, value);
    }

    @Override
    public void replaceAt(long rank, byte[] value) {
        tx.steps.addRow(value.length);
        open();
        checkRank(rank, count - 1);
        store(rank, true, value);
    }

    private void store(long rank, boolean replace, byte[] value) {
        int copied = copiedAt(rank);
        storeRow(rank, replace, value);
        tx.wroteRows(key, copied + LogicalBytes.ofRow(0, value.length));
    }

    private void storeRow(long rank, boolean replace, byte[] value) {
        if (!hasTree) {
            if (storePacked((int) rank, replace, NO_KEY, value)) {
                return;
            }
            moveToTree();
        }
        editor.at(root, rank, count);
        storeInTree(replace, NO_KEY, value);
    }

    /** Returns false if the page would be too long. */
    private boolean storePacked(int i, boolean replace, byte[] row, byte[] value) {
        int oldLength = replace ? Page.valueLength(array, page, i) : 0;
        int by = replace ? value.length - oldLength : Page.rowLength(row.length, value.length);
        if (by > MAX_PACKED_BYTES) {
            return false;
        }
        int length =
                Page.length(Page.format(array, page), (int) count + (replace ? 0 : 1), Page.rowBytes(array, page) + by);
        if (length > MAX_PACKED_BYTES) {
            return false;
        }
        copyPacked();
        int at;
        if (replace) {
            Page.resize(packed, 0, i, by);
            at = Page.valueAt(packed, Page.row(packed, 0, i));
        } else {
            at = Page.open(packed, 0, i, row, row.length, value.length);
        }
        System.arraycopy(value, 0, packed, at, value.length);
        tx.storePacked(key, length, replace ? by : LogicalBytes.ofRow(row.length, value.length));
        return true;
    }

    private void copyPacked() {
        System.arraycopy(array, page, packed, 0, Page.length(array, page));
    }

    private void moveToTree() {
        root = Pages.NONE;
        if (count > 0) {
            int length = Page.length(array, page);
            root = tx.pages.reserve(length);
            System.arraycopy(array, page, tx.pages.array(root), Pages.offset(root), length);
        }
        hasTree = true;
    }

    /** Stores a value in the row to which the editor has gone. */
    private void storeInTree(boolean replace, byte[] row, byte[] value) {
        long more;
        if (replace) {
            more = (long) value.length - editor.valueLength();
            editor.resize(value.length);
        } else {
            more = LogicalBytes.ofRow(row.length, value.length);
            if (type == Type.LIST) {
                editor.insert(value.length);
            } else {
                editor.insert(row, row.length, value.length);
            }
        }
        System.arraycopy(value, 0, editor.array(), editor.valueAt(), value.length);
        storeTree(editor.root(), more, count + (replace ? 0 : 1));
    }

    private void storeTree(long newRoot, long moreBytes, long newCount) {
        tx.storeTree(key, newRoot, moreBytes, newCount);
        changedTree(newRoot, newCount);
    }

    @Override
    public Appender append() {
        open();
        return new RowAppender();
    }

    @Override
    public boolean remove(byte[] row) {
        tx.steps.add(1);
        open();
        if (hasTree) {
            if (!editor.find(root, row, row.length)) {
                return false;
            }
            removeFromTree();
        } else {
            int i = findPacked(row);
            if (i < 0) {
                return false;
            }
            removePacked(i);
        }
        tx.wroteRows(key, TreeEditor.MAX_LEAF_BYTES);
        return true;
    }

    @Override
    public void removeAt(long rank) {
        tx.steps.add(1);
        open();
        checkRank(rank, count - 1);
        int copied = copiedAt(rank);
        if (hasTree) {
            editor.at(root, rank, count);
            removeFromTree();
        } else {
            removePacked((int) rank);
        }
        tx.wroteRows(key, copied);
    }

    private void removePacked(int i) {
        tx.steps.change();
        int row = Page.row(array, page, i);
        int keyLength = Page.keyLength(array, row);
        long bytes = LogicalBytes.ofRow(keyLength, Page.valueLength(array, page, i));
        copyPacked();
        Page.close(packed, 0, i);
        tx.storePacked(key, Page.length(packed, 0), -bytes);
    }

    private void removeFromTree() {
        tx.steps.change();
        long bytes = LogicalBytes.ofRow(editor.keyLength(), editor.valueLength());
        editor.remove();
        storeTree(editor.root(), -bytes, count - 1);
    }

    /** Builds whole pages while the rows are in order. Each row is counted at once, so that a limit ends the same writes as without it. */
    private final class RowAppender implements Appender {
        /** Null if the rows are stored singly. */
        private @Nullable TreeBuilder builder;

        private byte[] lastRow = NO_KEY;
        private long rows;
        private long bytes;

        RowAppender() {
            if (count == 0) {
                builder = new TreeBuilder(tx.pages);
                builder.begin(type != Type.LIST);
            }
        }

        @Override
        public void add(byte[] row, byte[] value) {
            if (type != Type.LIST && rows > 0 && Arrays.compareUnsigned(lastRow, row) >= 0) {
                close();
            }
            if (builder != null) {
                build(builder, row, value);
            } else if (type == Type.LIST) {
                insert(size(), value);
            } else {
                put(row, value);
            }
        }

        private void build(TreeBuilder tree, byte[] row, byte[] value) {
            tx.steps.addRow((long) row.length + value.length);
            int at = tree.add(row, value.length);
            System.arraycopy(value, 0, tree.array(), at, value.length);
            long more = LogicalBytes.ofRow(row.length, value.length);
            int copied = type == Type.LIST ? 0 : TreeEditor.MAX_LEAF_BYTES;
            lastRow = row;
            lastRank = rows++;
            bytes += more;
            tx.builtRow(key, more, copied + more, bytes);
        }

        @Override
        public void close() {
            TreeBuilder tree = builder;
            builder = null;
            if (tree == null || rows == 0) {
                return;
            }
            tx.forgetBuilt(bytes);
            if (tree.isLeafWithin(MAX_PACKED_BYTES)) {
                int length = Page.length(tree.array(), 0);
                System.arraycopy(tree.array(), 0, packed, 0, length);
                tx.storePacked(key, length, bytes);
            } else {
                storeTree(tree.finish(), bytes, rows);
            }
        }
    }
}

package io.raftkv.kvserver.engine;

import java.util.Arrays;

/**
 * Finds rows in trees of {@link Page pages}, by key or by rank, and stands at the row that was found last. The row must be used before the
 * tree changes.
 *
 * <p>Threads: one; a reader of a frozen state needs a reader of its own.
 */
final class TreeReader {
    private static final byte[] NO_ARRAY = {};

    private final Pages pages;
    private final PageSearch search;
    private byte[] array = NO_ARRAY;
    private int page;
    private int index;

    /** The page above the leaf and the index of the leaf in it. */
    private long parent = Pages.NONE;

    private int inParent;

    // The parts of the row.
    private int keyLength;
    private int keyRestAt;
    private int valueAt;
    private int valueLength;

    TreeReader(Pages pages) {
        this(pages, new PageSearch());
    }

    /** @param search is used only within a call, so the readers of one thread can share it */
    TreeReader(Pages pages, PageSearch search) {
        this.search = search;
        this.pages = pages;
    }

    /** Finds a row by its key. Returns whether it exists. */
    boolean find(long root, byte[] key, int length) {
        search.begin(key, length);
        return find(root);
    }

    /** Finds a row in the tree of keys. Returns whether it exists. */
    boolean find(long root, Key key, KeyPaths paths) {
        paths.begin(search, key);
        boolean isFound = find(root);
        paths.end(search, key);
        return isFound;
    }

    private boolean find(long root) {
        if (root == Pages.NONE) {
            return false;
        }
        long above = Pages.NONE;
        int child = 0;
        long place = root;
        byte[] a = pages.array(place);
        while (Page.level(a, Pages.offset(place)) > 0) {
            above = place;
            child = search.findChild(a, Pages.offset(place));
            place = Page.child(a, Pages.offset(place), child);
            a = pages.array(place);
        }
        enter(a, Pages.offset(place));
        parent = above;
        inParent = child;
        return findInLeaf();
    }

    /** Goes to the first row whose key is not below {@code key}. Returns whether there is one. */
    boolean seek(long root, byte[] key) {
        if (find(root, key, key.length)) {
            return true;
        }
        long rank = rank(root, key, key.length);
        if (rank == count(root)) {
            return false;
        }
        at(root, rank);
        return true;
    }

    /** Finds a row of a single page by its key. Returns whether it exists. */
    boolean find(byte[] newArray, int newPage, byte[] key) {
        enter(newArray, newPage);
        search.begin(key, key.length);
        return findInLeaf();
    }

    private boolean findInLeaf() {
        return goToIfFound(search.find(array, page));
    }

    private boolean goToIfFound(int i) {
        if (i >= 0) {
            goTo(i);
        }
        return i >= 0;
    }

    private void goTo(int i) {
        int row = Page.row(array, page, i);
        index = i;
        keyLength = Page.keyLength(array, row);
        keyRestAt = Page.keyRestAt(array, row);
        valueAt = keyRestAt + Math.max(0, keyLength - Page.KEY_HEAD_BYTES);
        valueLength = row + Page.rowBytes(array, page, i, i + 1) - valueAt;
    }

    /** Returns the number of rows in a tree. */
    long count(long root) {
        return root == Pages.NONE ? 0 : Page.total(pages.array(root), Pages.offset(root));
    }

    /** Returns the number of rows whose keys are below {@code key}. */
    long rank(long root, byte[] key, int length) {
        if (root == Pages.NONE) {
            return 0;
        }
        long rank = 0;
        search.begin(key, length);
        enter(root);
        while (Page.level(array, page) > 0) {
            int child = search.findChild(array, page);
            rank += Page.childCounts(array, page, child);
            enter(Page.child(array, page, child));
        }
        int i = search.find(array, page);
        return rank + (i >= 0 ? i : -1 - i);
    }

    /** Goes to the row with this rank, which must exist. */
    void at(long root, long rank) {
        long rest = rank;
        long place = root;
        enter(root);
        while (Page.level(array, page) > 0) {
            int child = 0;
            for (long count = Page.childCount(array, page, 0);
                    rest >= count;
                    count = Page.childCount(array, page, child)) {
                rest -= count;
                child++;
            }
            long above = place;
            place = Page.child(array, page, child);
            enterChild(above, child, place);
        }
        goTo((int) rest);
    }

    /** Goes to a row of a single page. */
    void at(byte[] newArray, int newPage, int newIndex) {
        enter(newArray, newPage);
        goTo(newIndex);
    }

    /** Goes to another row. Returns false, and stays, unless the row is in the same leaf, or is the next one below the same page. */
    boolean move(int by) {
        int i = index + by;
        if (i < 0 || i >= Page.count(array, page)) {
            return Math.abs(by) == 1 && moveToNeighbour(inParent + by);
        }
        goTo(i);
        return true;
    }

    /** Saves a search from the root. One by rank would sum up the rows of all earlier leaves. */
    private boolean moveToNeighbour(int child) {
        if (parent == Pages.NONE) {
            return false;
        }
        byte[] a = pages.array(parent);
        int above = Pages.offset(parent);
        if (child < 0 || child == Page.count(a, above) || Page.childCount(a, above, child) == 0) {
            return false;
        }
        boolean isNext = child > inParent;
        enterChild(parent, child, Page.child(a, above, child));
        goTo(isNext ? 0 : Page.count(array, page) - 1);
        return true;
    }

    /** Returns the number of rows from here to the end of the leaf. */
    int rowsLeft() {
        return Page.count(array, page) - index;
    }

    /** Returns the bytes of this row and the next ones in the leaf, without the heads of their keys. */
    int rowBytes(int rows) {
        return Page.rowBytes(array, page, index, index + rows);
    }

    /** Goes to the next row of the leaf whose key continues with {@code rest} behind its head. Returns false, and stays, if there is none. */
    boolean findRest(byte[] rest) {
        return goToIfFound(Page.findRest(array, page, index, rest));
    }

    private void enter(long place) {
        enter(pages.array(place), Pages.offset(place));
    }

    private void enter(byte[] newArray, int newPage) {
        array = newArray;
        page = newPage;
        parent = Pages.NONE;
    }

    private void enterChild(long above, int child, long place) {
        enter(place);
        parent = above;
        inParent = child;
    }

    /** Returns the array that contains the row. */
    byte[] array() {
        return array;
    }

    /** Returns the first eight bytes of the key as a big-endian number. */
    long keyHead() {
        return Page.keyHead(array, page, index);
    }

    int keyLength() {
        return keyLength;
    }

    /** Returns where the key continues after its first eight bytes. */
    int keyRestAt() {
        return keyRestAt;
    }

    int valueAt() {
        return valueAt;
    }

    int valueLength() {
        return valueLength;
    }

    byte[] key() {
        return key(0);
    }

    /** Returns a copy of the key without its first bytes, which are at most eight. */
    byte[] key(int from) {
        return Page.key(keyLength == 0 ? 0 : keyHead(), array, keyRestAt, from, keyLength);
    }

    byte[] value() {
        return Arrays.copyOfRange(array, valueAt, valueAt + valueLength);
    }
}

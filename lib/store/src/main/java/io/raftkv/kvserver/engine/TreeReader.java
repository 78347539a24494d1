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
        enter(root);
        while (Page.level(array, page) > 0) {
            enter(Page.child(array, page, search.findChild(array, page)));
        }
        index = search.find(array, page);
        return index >= 0;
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
        enter(root);
        while (Page.level(array, page) > 0) {
            int child = 0;
            for (long count = Page.childCount(array, page, 0);
                    rest >= count;
                    count = Page.childCount(array, page, child)) {
                rest -= count;
                child++;
            }
            enter(Page.child(array, page, child));
        }
        index = (int) rest;
    }

    /** Goes to a row of a single page. */
    void at(byte[] newArray, int newPage, int newIndex) {
        array = newArray;
        page = newPage;
        index = newIndex;
    }

    /** Goes to another row of the same leaf. Returns whether the leaf has this row. */
    boolean move(int by) {
        int i = index + by;
        if (i < 0 || i >= Page.count(array, page)) {
            return false;
        }
        index = i;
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
        int found = Page.findRest(array, page, index, rest);
        index = Math.max(index, found);
        return found >= 0;
    }

    private void enter(long place) {
        array = pages.array(place);
        page = Pages.offset(place);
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
        return Page.keyLength(array, Page.row(array, page, index));
    }

    /** Returns where the key continues after its first eight bytes. */
    int keyRestAt() {
        return Page.keyRestAt(array, Page.row(array, page, index));
    }

    int valueAt() {
        return Page.valueAt(array, Page.row(array, page, index));
    }

    int valueLength() {
        return Page.valueLength(array, page, index);
    }

    byte[] key() {
        return Page.key(array, page, index);
    }

    byte[] value() {
        int at = valueAt();
        return Arrays.copyOfRange(array, at, at + valueLength());
    }
}

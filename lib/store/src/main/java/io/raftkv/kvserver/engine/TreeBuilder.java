package io.raftkv.kvserver.engine;

import java.util.ArrayList;
import java.util.List;

/**
 * Builds a tree from rows that arrive in order. Each page is filled in a buffer, and then stored once, so no row needs a search or a
 * split. The pages have the limits of {@link TreeEditor}.
 *
 * <p>Threads: the one that may change the pages.
 */
final class TreeBuilder {
    /** The key of each row in a tree without keys. */
    static final byte[] NO_KEY = {};

    private final Pages pages;

    /** The last page of each level, from the leaf upwards. The buffers serve one tree after the other. */
    private final List<OpenPage> open = new ArrayList<>();

    /** The levels of {@link #open} that the present tree uses. */
    private int height;

    private int format;
    private byte[] lastKey = NO_KEY;
    private byte[] array = {};

    TreeBuilder(Pages pages) {
        this.pages = pages;
    }

    /** Begins an empty tree. */
    void begin(boolean hasKeys) {
        format = hasKeys ? Page.KEYED : 0;
        height = 0;
        lastKey = NO_KEY;
        array = page(0).bytes;
    }

    /**
     * Adds a row behind all others. The caller writes the value before any further change of the pages.
     *
     * @param key above all earlier keys; the caller must not change the array
     * @return where the value is in {@link #array}
     */
    int add(byte[] key, int valueLength) {
        pages.relieve();
        OpenPage leaf = page(0);
        int rowBytes = Page.rowLength(key.length, valueLength);
        byte[] previous = lastKey;
        lastKey = key;
        if (leaf.isEmpty() || !leaf.hasRoom(rowBytes)) {
            if (!leaf.isEmpty()) {
                close(leaf);
            }
            leaf.separator = height == 1 ? NO_KEY : TreeEditor.separator(previous, key);
            if (!leaf.hasRoom(rowBytes)) {
                return addAlone(leaf.separator, key, valueLength);
            }
        }
        array = leaf.bytes;
        return leaf.add(key, valueLength);
    }

    /** Returns the array that contains the last row. */
    byte[] array() {
        return array;
    }

    /** Returns whether the tree is one leaf of at most this length. The leaf then begins {@link #array}, and needs no {@link #finish}. */
    boolean isLeafWithin(int maxBytes) {
        return height == 1 && Page.length(array, 0) <= maxBytes;
    }

    /** Stores the remaining pages, and returns the root. */
    long finish() {
        for (int level = 0; level < height - 1; level++) {
            if (!page(level).isEmpty()) {
                close(page(level));
            }
        }
        OpenPage top = page(height - 1);
        if (top.isEmpty()) {
            return Pages.NONE;
        }
        return top.level > 0 && Page.count(top.bytes, 0) == 1 ? Page.child(top.bytes, 0, 0) : store(top);
    }

    /** Adds a row that is longer than the buffer of a leaf. */
    private int addAlone(byte[] separator, byte[] key, int valueLength) {
        int rowBytes = Page.rowLength(key.length, valueLength);
        int ownFormat = Page.format(format, rowBytes);
        long place = pages.reserve(Page.length(ownFormat, 1, rowBytes));
        array = pages.array(place);
        Page.init(array, Pages.offset(place), 0, ownFormat);
        addChild(page(1), separator, place, 1);
        return Page.open(array, Pages.offset(place), 0, key, key.length, valueLength);
    }

    /** Stores a page as a child of the next level, and empties its buffer. */
    private void close(OpenPage page) {
        addChild(page(page.level + 1), page.separator, store(page), Page.total(page.bytes, 0));
        page.clear(format);
    }

    private void addChild(OpenPage parent, byte[] separator, long place, long rows) {
        if (Page.count(parent.bytes, 0) >= TreeEditor.MIN_CHILDREN
                && !parent.hasRoom(Page.rowLength(separator.length, Page.CHILD_BYTES))) {
            close(parent);
            parent.separator = separator;
        }
        int index = Page.count(parent.bytes, 0);
        parent.add(separator, Page.CHILD_BYTES);
        Page.setChild(parent.bytes, 0, index, place);
        Page.setChildCount(parent.bytes, 0, index, rows);
    }

    private long store(OpenPage page) {
        int length = Page.length(page.bytes, 0);
        long place = pages.reserve(length);
        System.arraycopy(page.bytes, 0, pages.array(place), Pages.offset(place), length);
        return place;
    }

    /** Returns the last page of a level. The level above the present ones begins with an empty page. */
    private OpenPage page(int level) {
        if (level == open.size()) {
            open.add(new OpenPage(level));
        }
        OpenPage page = open.get(level);
        if (level == height) {
            height++;
            page.clear(format);
        }
        return page;
    }

    /** A page that may get further rows. */
    private static final class OpenPage {
        final int level;

        /** The page begins at index 0. */
        byte[] bytes;

        /** The key of this page in its parent. */
        byte[] separator = NO_KEY;

        OpenPage(int level) {
            this.level = level;
            bytes = new byte[TreeEditor.maxBytes(level > 0)];
        }

        void clear(int format) {
            Page.init(bytes, 0, level, level == 0 ? format : format | Page.INNER);
            separator = NO_KEY;
        }

        boolean isEmpty() {
            return Page.count(bytes, 0) == 0;
        }

        boolean hasRoom(int rowBytes) {
            return rowBytes <= bytes.length && lengthWith(rowBytes) <= TreeEditor.maxBytes(level > 0);
        }

        private int formatWith(int rowBytes) {
            return Page.format(Page.format(bytes, 0), Page.rowBytes(bytes, 0) + rowBytes);
        }

        private int lengthWith(int rowBytes) {
            return Page.length(formatWith(rowBytes), Page.count(bytes, 0) + 1, Page.rowBytes(bytes, 0) + rowBytes);
        }

        /** Returns where the value is. */
        int add(byte[] key, int valueLength) {
            int count = Page.count(bytes, 0);
            int rowBytes = Page.rowLength(key.length, valueLength);
            if (level > 0 && !hasRoom(rowBytes)) {
                // The first children of an inner page may have keys of any length.
                byte[] longer = new byte[lengthWith(rowBytes)];
                Page.init(longer, 0, level, formatWith(rowBytes));
                Page.append(bytes, 0, 0, count, longer, 0);
                bytes = longer;
            }
            return Page.open(bytes, 0, count, key, key.length, valueLength);
        }
    }
}

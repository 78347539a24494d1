package io.raftkv.kvserver.engine;

import java.util.Arrays;

/**
 * Changes trees of {@link Page pages}. A call of {@code find} goes to a row, or to the gap where the row belongs. Then one method may change
 * the tree there, and {@link #root} is the new root.
 *
 * <p>Pages have at most {@link #MAX_LEAF_BYTES} or {@link #MAX_INNER_BYTES}, except a leaf with a single row, and an inner page with few children. A page that falls
 * below {@link #minBytes} is merged with a neighbour if both fit into one page.
 *
 * <p>Threads: the loop of the shard.
 */
final class TreeEditor {
    /** A leaf and the head of its slot take 2 KiB. */
    static final int MAX_LEAF_BYTES = 2048 - Slabs.HEAD_BYTES;
    /** An inner page and the head of its slot take 16 KiB. So a tree with millions of keys has two levels above its leaves. */
    static final int MAX_INNER_BYTES = 16384 - Slabs.HEAD_BYTES;

    /** An inner page may have so many children whatever the length of their keys, so that the height of a tree is logarithmic. */
    static final int MIN_CHILDREN = 4;

    private static final int MAX_HEIGHT = 64;
    private static final byte[] NO_KEY = {};

    private final Pages pages;
    private final PageSearch search;
    /** The pages from the root to the leaf. */
    private final long[] places = new long[MAX_HEIGHT];
    /** The indexes of the children on the way, and of the row in the leaf. */
    private final int[] indexes = new int[MAX_HEIGHT];
    /** The depth of the leaf, or -1 in an empty tree. */
    private int leaf;

    private long root;

    static int maxBytes(boolean inner) {
        return inner ? MAX_INNER_BYTES : MAX_LEAF_BYTES;
    }

    static int minBytes(boolean inner) {
        return maxBytes(inner) / 4;
    }

    TreeEditor(Pages pages) {
        this(pages, new PageSearch());
    }

    /** @param search see {@link TreeReader#TreeReader(Pages, PageSearch)} */
    TreeEditor(Pages pages, PageSearch search) {
        this.search = search;
        this.pages = pages;
    }

    long root() {
        return root;
    }

    /** Goes to a key. Returns whether the tree contains it. */
    boolean find(long newRoot, byte[] key, int length) {
        search.begin(key, length);
        return find(newRoot);
    }

    /** Goes to a key in the tree of keys. Returns whether the tree contains it. */
    boolean find(long newRoot, Key key, KeyPaths paths) {
        paths.begin(search, key);
        boolean isFound = find(newRoot);
        paths.end(search, key);
        return isFound;
    }

    private boolean find(long newRoot) {
        root = newRoot;
        leaf = -1;
        if (newRoot == Pages.NONE) {
            return false;
        }
        long place = newRoot;
        while (true) {
            byte[] a = pages.array(place);
            int page = Pages.offset(place);
            places[++leaf] = place;
            if (Page.level(a, page) == 0) {
                int i = search.find(a, page);
                indexes[leaf] = i >= 0 ? i : -1 - i;
                return i >= 0;
            }
            int child = search.findChild(a, page);
            indexes[leaf] = child;
            place = Page.child(a, page, child);
        }
    }

    /** Goes to the row with this rank, or behind the last row. */
    void at(long newRoot, long rank) {
        at(newRoot, rank, Long.MAX_VALUE);
    }

    /** Like {@link #at(long, long)} in a tree with {@code size} rows. Searches each page from the nearer end. */
    void at(long newRoot, long rank, long size) {
        root = newRoot;
        leaf = -1;
        if (newRoot == Pages.NONE) {
            return;
        }
        long place = newRoot;
        long rest = rank;
        long rows = size;
        while (true) {
            byte[] a = pages.array(place);
            int page = Pages.offset(place);
            places[++leaf] = place;
            if (Page.level(a, page) == 0) {
                indexes[leaf] = (int) rest;
                return;
            }
            int child;
            if (rest > rows / 2) {
                child = Page.count(a, page);
                rest -= rows;
                do {
                    rest += Page.childCount(a, page, --child);
                } while (rest < 0);
            } else {
                int last = Page.count(a, page) - 1;
                for (child = 0; child < last && rest >= Page.childCount(a, page, child); child++) {
                    rest -= Page.childCount(a, page, child);
                }
            }
            rows = Page.childCount(a, page, child);
            indexes[leaf] = child;
            place = Page.child(a, page, child);
        }
    }

    /** Returns the array that contains the row. The array may change after each change of the tree. */
    byte[] array() {
        return pages.array(places[leaf]);
    }

    int keyLength() {
        byte[] a = array();
        return Page.keyLength(a, row(a));
    }

    int valueAt() {
        byte[] a = array();
        return Page.valueAt(a, row(a));
    }

    int valueLength() {
        return Page.valueLength(array(), Pages.offset(places[leaf]), indexes[leaf]);
    }

    private int row(byte[] a) {
        return Page.row(a, Pages.offset(places[leaf]), indexes[leaf]);
    }

    /** Prepares the row for changes of its value in place. */
    void edit() {
        if (!pages.needsEdit()) {
            return;
        }
        for (int depth = 0; depth <= leaf; depth++) {
            if (pages.isHeld(places[depth])) {
                duplicate(depth);
            } else {
                pages.edit(places[depth]);
            }
        }
    }

    /** Inserts a row with a key. The caller writes the value. */
    void insert(byte[] key, int keyLength, int valueLength) {
        insertRow(Page.KEYED, key, keyLength, valueLength);
    }

    /** Inserts a row into a tree whose rows have no keys. The caller writes the value. */
    void insert(int valueLength) {
        insertRow(0, NO_KEY, 0, valueLength);
    }

    private void insertRow(int format, byte[] key, int keyLength, int valueLength) {
        edit();
        if (leaf < 0) {
            begin(format, key, keyLength, valueLength);
            return;
        }
        insert(leaf, key, keyLength, valueLength);
        addCount(leaf, 1);
        long place = places[leaf];
        if (leaf > 0 && Page.count(pages.array(place), Pages.offset(place)) == 1 && !isAtEnd() && !isAtStart()) {
            // The row is between two large rows, or beside one.
            long rank = rank();
            settle(leaf);
            at(root, rank);
        }
    }

    /** Changes the length of the value. The caller writes the new value. The value keeps its first bytes. */
    void resize(int valueLength) {
        edit();
        int oldLength = valueLength();
        int by = valueLength - oldLength;
        if (by == 0) {
            return;
        }
        byte[] a = array();
        int page = Pages.offset(places[leaf]);
        int length = Page.length(a, page) + by;
        boolean splits = Page.count(a, page) > 1 && length > MAX_LEAF_BYTES;
        boolean merges = by < 0 && leaf > 0 && length < minBytes(false);
        if (splits || merges) {
            byte[] key = Page.key(a, page, indexes[leaf]);
            byte[] start = Arrays.copyOfRange(a, valueAt(), valueAt() + Math.min(oldLength, valueLength));
            long rank = rank();
            remove();
            int format = Page.format(a, page) & Page.KEYED;
            if (format == Page.KEYED) {
                find(root, key, key.length);
            } else {
                at(root, rank);
            }
            insertRow(format, key, key.length, valueLength);
            System.arraycopy(start, 0, array(), valueAt(), start.length);
        } else if (by > 0) {
            ensure(leaf, 0, by);
            Page.resize(array(), Pages.offset(places[leaf]), indexes[leaf], by);
        } else {
            Page.resize(a, page, indexes[leaf], by);
            fit(leaf, length - by);
        }
    }

    /** Removes the row. */
    void remove() {
        edit();
        addCount(leaf, -1);
        close(leaf);
        settle(leaf);
    }

    /** Moves the pages on the way out of slabs that are mostly empty. Returns the number of rows from this one to the end of the leaf. */
    long compact() {
        for (int depth = 0; depth <= leaf; depth++) {
            if (pages.isSparse(places[depth])) {
                move(depth, 0, 0);
            }
        }
        return (long) Page.count(array(), Pages.offset(places[leaf])) - indexes[leaf];
    }

    /** Goes to the next row of the leaf, or behind the last one. */
    void next() {
        indexes[leaf]++;
    }

    /** Returns the rank of the row. */
    private long rank() {
        long rank = indexes[leaf];
        for (int depth = 0; depth < leaf; depth++) {
            byte[] a = pages.array(places[depth]);
            for (int i = 0; i < indexes[depth]; i++) {
                rank += Page.childCount(a, Pages.offset(places[depth]), i);
            }
        }
        return rank;
    }

    /** Adds to the counts of rows below a page, in all pages above it. */
    private void addCount(int depth, long more) {
        for (int above = depth - 1; above >= 0; above--) {
            long place = places[above];
            Page.addChildCount(pages.array(place), Pages.offset(place), indexes[above], more);
        }
    }

    /** Creates a tree with a single row. */
    private void begin(int format, byte[] key, int keyLength, int valueLength) {
        int rowBytes = Page.rowLength(keyLength, valueLength);
        int ownFormat = Page.format(format, rowBytes);
        root = pages.reserve(Page.length(ownFormat, 1, rowBytes));
        leaf = 0;
        places[0] = root;
        indexes[0] = 0;
        Page.init(array(), Pages.offset(root), 0, ownFormat);
        Page.open(array(), Pages.offset(root), 0, key, keyLength, valueLength);
    }

    /** Replaces the page at this depth on the way. */
    private void replace(int depth, long place) {
        places[depth] = place;
        if (depth == 0) {
            root = place;
        } else {
            long parent = places[depth - 1];
            Page.setChild(pages.array(parent), Pages.offset(parent), indexes[depth - 1], place);
        }
    }

    /** Replaces a page by an equal one, and releases the old page. */
    private void duplicate(int depth) {
        long old = places[depth];
        byte[] a = pages.array(old);
        int length = Page.length(a, Pages.offset(old));
        long place = pages.reserve(length);
        System.arraycopy(a, Pages.offset(old), pages.array(place), Pages.offset(place), length);
        pages.release(old);
        replace(depth, place);
    }

    /** Copies a page to a slot with room for more rows, and releases the old page. */
    private void move(int depth, int moreRows, int moreBytes) {
        long old = places[depth];
        byte[] a = pages.array(old);
        int page = Pages.offset(old);
        long place = copy(a, page, 0, Page.count(a, page), moreRows, moreBytes);
        pages.release(old);
        replace(depth, place);
    }

    /** Returns a new page with the rows {@code [from, to)} of a page, and room for more. */
    private long copy(byte[] a, int page, int from, int to, int moreRows, int moreBytes) {
        int rowBytes = Page.rowBytes(a, page, from, to) + moreBytes;
        int format = Page.format(Page.format(a, page), rowBytes);
        long place = pages.reserve(Page.length(format, to - from + moreRows, rowBytes));
        byte[] target = pages.array(place);
        if (to - from == Page.count(a, page) && format == Page.format(a, page)) {
            System.arraycopy(a, page, target, Pages.offset(place), Page.length(a, page));
        } else {
            Page.init(target, Pages.offset(place), Page.level(a, page), format);
            Page.append(a, page, from, to, target, Pages.offset(place));
        }
        return place;
    }

    /** Makes room for more rows in the page at this depth. */
    private void ensure(int depth, int moreRows, int moreBytes) {
        long place = places[depth];
        byte[] a = pages.array(place);
        int page = Pages.offset(place);
        int rowBytes = Page.rowBytes(a, page);
        int format = Page.format(Page.format(a, page), rowBytes + moreBytes);
        int length = Page.length(format, Page.count(a, page) + moreRows, rowBytes + moreBytes);
        if (Page.format(a, page) != format || !Slabs.sameSlot(Page.length(a, page), length)) {
            move(depth, moreRows, moreBytes);
        }
    }

    /** Moves a page that has become shorter to a smaller slot. */
    private void fit(int depth, int oldLength) {
        long place = places[depth];
        byte[] a = pages.array(place);
        int page = Pages.offset(place);
        if (Page.format(a, page) != Page.format(Page.format(a, page), Page.rowBytes(a, page))
                || !Slabs.sameSlot(oldLength, Page.length(a, page))) {
            move(depth, 0, 0);
        }
    }

    /** Removes the row at this depth from its page, which may become too small. */
    private void close(int depth) {
        long place = places[depth];
        byte[] a = pages.array(place);
        int page = Pages.offset(place);
        int length = Page.length(a, page);
        Page.close(a, page, indexes[depth]);
        fit(depth, length);
    }

    /** Inserts a row into the page at this depth, which is split if necessary. Afterwards the way leads to the new row. */
    private void insert(int depth, byte[] key, int keyLength, int valueLength) {
        int rowBytes = Page.rowLength(keyLength, valueLength);
        int at = depth;
        byte[] a = pages.array(places[at]);
        int length = Page.length(a, Pages.offset(places[at]));
        int longer = length + Page.indexBytes(Page.format(a, Pages.offset(places[at]))) + rowBytes;
        if (longer > maxBytes(at != leaf) || !Slabs.sameSlot(length, longer)) {
            while (!hasRoom(at, rowBytes)) {
                int height = leaf;
                split(at, rowBytes, key, keyLength);
                at += leaf - height;
            }
            ensure(at, 1, rowBytes);
            a = pages.array(places[at]);
        }
        Page.open(a, Pages.offset(places[at]), indexes[at], key, keyLength, valueLength);
    }

    private boolean hasRoom(int depth, int rowBytes) {
        byte[] a = pages.array(places[depth]);
        int page = Pages.offset(places[depth]);
        int count = Page.count(a, page);
        int newBytes = Page.rowBytes(a, page) + rowBytes;
        return count < (depth == leaf ? 1 : MIN_CHILDREN)
                || Page.length(Page.format(Page.format(a, page), newBytes), count + 1, newBytes)
                        <= maxBytes(depth != leaf);
    }

    /**
     * Splits the page at this depth, where a row is to be inserted. Afterwards the way leads to the part where the row belongs. The tree may
     * have become higher.
     */
    private void split(int depth, int rowBytes, byte[] key, int keyLength) {
        long old = places[depth];
        byte[] a = pages.array(old);
        int page = Pages.offset(old);
        int count = Page.count(a, page);
        int i = indexes[depth];
        int middle = depth == leaf ? leafSplit(a, page, i, rowBytes) : innerSplit(a, page, i);
        // A new row between both parts goes to the left one, unless all present rows are there.
        boolean right = i > middle || i == middle && middle == count;
        byte[] first = middle == count ? Arrays.copyOf(key, keyLength) : Page.key(a, page, middle);
        byte[] separator = first;
        if (depth == leaf) {
            byte[] last = i == middle && !right ? Arrays.copyOf(key, keyLength) : Page.key(a, page, middle - 1);
            separator = separator(last, first);
        }

        int at = depth;
        if (at == 0) {
            grow();
            at = 1;
        }
        long leftPlace = middle == count ? old : copy(a, page, 0, middle, 0, 0);
        long rightPlace = middle == 0 ? old : copy(a, page, middle, count, 0, 0);
        if (middle > 0 && middle < count) {
            pages.release(old);
        }
        byte[] r = pages.array(rightPlace);
        long moved = Page.total(r, Pages.offset(rightPlace));
        replace(at, leftPlace);
        addCount(at, -moved);
        indexes[at - 1]++;
        int height = leaf;
        insert(at - 1, separator, separator.length, Page.CHILD_BYTES);
        at += leaf - height;
        long parent = places[at - 1];
        byte[] p = pages.array(parent);
        Page.setChild(p, Pages.offset(parent), indexes[at - 1], rightPlace);
        Page.setChildCount(p, Pages.offset(parent), indexes[at - 1], moved);
        addCount(at - 1, moved);
        if (right) {
            places[at] = rightPlace;
            indexes[at] = i - middle;
        } else {
            // An inner page never begins with a new child, so that the left part is in the same page.
            indexes[at - 1]--;
            places[at] = leftPlace;
        }
    }

    /** Returns the shortest beginning of {@code high} that is above {@code low}. In a tree without keys, all three are empty. */
    static byte[] separator(byte[] low, byte[] high) {
        return Arrays.copyOf(high, Arrays.mismatch(low, high) + 1);
    }

    /** Adds a level above the root. */
    private void grow() {
        byte[] a = pages.array(root);
        int page = Pages.offset(root);
        long total = Page.total(a, page);
        int rowBytes = Page.rowLength(0, Page.CHILD_BYTES);
        int format = Page.format(a, page) & Page.KEYED | Page.INNER;
        long place = pages.reserve(Page.length(format, 1, rowBytes));
        byte[] top = pages.array(place);
        Page.init(top, Pages.offset(place), Page.level(a, page) + 1, format);
        Page.open(top, Pages.offset(place), 0, NO_KEY, 0, Page.CHILD_BYTES);
        Page.setChild(top, Pages.offset(place), 0, root);
        Page.setChildCount(top, Pages.offset(place), 0, total);
        System.arraycopy(places, 0, places, 1, leaf + 1);
        System.arraycopy(indexes, 0, indexes, 1, leaf + 1);
        leaf++;
        places[0] = place;
        indexes[0] = 0;
        root = place;
    }

    /** Returns the number of rows of a leaf that stay in the left part. */
    private int leafSplit(byte[] a, int page, int i, int rowBytes) {
        int count = Page.count(a, page);
        boolean alone = count == 1 || Page.length(Page.format(a, page), 1, rowBytes) > MAX_LEAF_BYTES;
        // Rows that arrive in order leave full pages behind.
        if (alone || i == count && isAtEnd() || i == 0 && isAtStart()) {
            return i;
        }
        return Math.max(1, Page.middle(a, page));
    }

    private static int innerSplit(byte[] a, int page, int i) {
        int count = Page.count(a, page);
        return i == count ? count - 1 : Math.max(2, Math.min(count - 2, Page.middle(a, page)));
    }

    private boolean isAtEnd() {
        for (int depth = 0; depth < leaf; depth++) {
            if (indexes[depth] < Page.count(pages.array(places[depth]), Pages.offset(places[depth])) - 1) {
                return false;
            }
        }
        return true;
    }

    private boolean isAtStart() {
        for (int depth = 0; depth < leaf; depth++) {
            if (indexes[depth] > 0) {
                return false;
            }
        }
        return true;
    }

    /** Merges or removes pages after a row was removed from the page at this depth. */
    private void settle(int depth) {
        long place = places[depth];
        byte[] a = pages.array(place);
        int page = Pages.offset(place);
        int count = Page.count(a, page);
        if (depth == 0) {
            lower();
        } else if (count == 0) {
            pages.release(place);
            close(depth - 1);
            // Both neighbours of the removed page may be small.
            if (!merge(depth - 1, indexes[depth - 1] - 1)) {
                settle(depth - 1);
            }
        } else if (Page.length(a, page) < minBytes(Page.level(a, page) > 0)
                && !merge(depth - 1, indexes[depth - 1] - 1)) {
            merge(depth - 1, indexes[depth - 1]);
        }
    }

    /** Removes the root while it is empty or has a single child. */
    private void lower() {
        while (true) {
            byte[] a = pages.array(root);
            int page = Pages.offset(root);
            int count = Page.count(a, page);
            if (count > 1 || count == 1 && Page.level(a, page) == 0) {
                return;
            }
            long old = root;
            root = count == 0 ? Pages.NONE : Page.child(a, page, 0);
            pages.release(old);
            if (root == Pages.NONE) {
                return;
            }
        }
    }

    /** Merges two neighbours below the page at this depth, if one of them is small. Returns whether this happened. */
    private boolean merge(int depth, int left) {
        long place = places[depth];
        byte[] a = pages.array(place);
        int page = Pages.offset(place);
        if (left < 0 || left + 1 >= Page.count(a, page)) {
            return false;
        }
        long leftPlace = Page.child(a, page, left);
        long rightPlace = Page.child(a, page, left + 1);
        byte[] l = pages.array(leftPlace);
        byte[] r = pages.array(rightPlace);
        int leftPage = Pages.offset(leftPlace);
        int rightPage = Pages.offset(rightPlace);
        int leftLength = Page.length(l, leftPage);
        int rightLength = Page.length(r, rightPage);
        boolean inner = Page.level(l, leftPage) > 0;
        byte[] separator = inner ? Page.key(a, page, left + 1) : NO_KEY;
        // A merged page has room for more rows, which would split it again.
        if (Math.min(leftLength, rightLength) >= minBytes(inner)
                || leftLength + rightLength + separator.length > maxBytes(inner) * 3 / 4) {
            return false;
        }
        int rightCount = Page.count(r, rightPage);
        int rightBytes = inner
                ? Page.rowLength(separator.length, Page.CHILD_BYTES) + Page.rowBytes(r, rightPage, 1, rightCount)
                : Page.rowBytes(r, rightPage);
        long merged = copy(l, leftPage, 0, Page.count(l, leftPage), rightCount, rightBytes);
        byte[] m = pages.array(merged);
        if (!inner) {
            Page.append(r, rightPage, 0, rightCount, m, Pages.offset(merged));
        } else {
            // The first key of an inner page has no meaning; it is now the one from the page above.
            int count = Page.count(m, Pages.offset(merged));
            Page.open(m, Pages.offset(merged), count, separator, separator.length, Page.CHILD_BYTES);
            Page.setChild(m, Pages.offset(merged), count, Page.child(r, rightPage, 0));
            Page.setChildCount(m, Pages.offset(merged), count, Page.childCount(r, rightPage, 0));
            Page.append(r, rightPage, 1, rightCount, m, Pages.offset(merged));
        }
        pages.release(leftPlace);
        pages.release(rightPlace);
        Page.setChild(a, page, left, merged);
        Page.addChildCount(a, page, left, Page.childCount(a, page, left + 1));
        indexes[depth] = left + 1;
        close(depth);
        settle(depth);
        return true;
    }
}

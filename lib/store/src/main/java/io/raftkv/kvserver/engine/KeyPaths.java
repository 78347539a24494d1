package io.raftkv.kvserver.engine;

import java.util.Arrays;

/**
 * Remembers the paths to some keys: the index in each page from the root to the leaf. A path is only a guess. {@link PageSearch} tests it in
 * each page by two comparisons, and searches if it is wrong. So a path may be old, or belong to another key or database.
 *
 * <p>Most of the time of a search is spent waiting for memory. {@link #lookAhead} takes each step for several keys in turn. Their loads do not
 * depend on each other, so the processor waits for all of them at once.
 *
 * <p>Threads: one.
 */
final class KeyPaths {
    /** Few of the keys of one {@link #lookAhead} share a place in the table. */
    private static final int PLACES = 8 * View.KEYS_AHEAD;

    private static final int CACHE_LINE_BYTES = 64;

    private final Pages pages;
    private final long[] paths = new long[PLACES];
    private long searches;

    /** The sum of the bytes that were loaded in advance. Without it, the compiler would remove the loads. */
    @SuppressWarnings("UnusedVariable")
    private int loaded;

    KeyPaths(Pages pages) {
        this.pages = pages;
    }

    private static int placeOf(long position) {
        return (int) position & PLACES - 1; // The lower bits of a position are a hash.
    }

    /** Begins a search in the tree of keys. */
    void begin(PageSearch search, Key key) {
        search.begin(key, paths[placeOf(key.position())]);
    }

    /** Notes where a search has ended. */
    void end(PageSearch search, Key key) {
        searches += paths[placeOf(key.position())] == search.path() ? 0 : 1;
        paths[placeOf(key.position())] = search.path();
    }

    /** Returns how often a path was not known. */
    long searches() {
        return searches;
    }

    /** Finds the paths to some positions in a tree of keys, and loads their rows. All pages must be in memory. */
    void lookAhead(long root, long[] positions, int count) {
        if (root == Pages.NONE) {
            return;
        }
        Walk walk = new Walk(root, positions, count);
        for (int level = Page.level(pages.array(root), Pages.offset(root)); level >= 0; level--) {
            walk.search(level);
            walk.leave(level);
        }
        for (int i = 0; i < count; i++) {
            paths[placeOf(positions[i])] = walk.found[i];
        }
    }

    /** Several searches, which are all on the same level. */
    private final class Walk {
        private final long[] positions;
        private final long[] found;
        private final long[] places;
        private final byte[][] arrays;

        // Where the heads of each page are, and the range of them that is left.
        private final int[] heads;
        private final int[] from;
        private final int[] left;

        Walk(long root, long[] positions, int count) {
            this.positions = positions;
            found = new long[count];
            places = new long[count];
            arrays = new byte[count][];
            heads = new int[count];
            from = new int[count];
            left = new int[count];
            Arrays.fill(places, root);
        }

        /** Finds in each page the first head that is not below the position. */
        void search(int level) {
            int first = level == 0 ? 0 : 1;
            int width = level == 0 ? Page.KEY_HEAD_BYTES : Page.INNER_FIXED_BYTES;
            int most = 0;
            for (int i = 0; i < places.length; i++) {
                byte[] a = pages.array(places[i]);
                arrays[i] = a;
                heads[i] = Page.fixed(a, Pages.offset(places[i]));
                from[i] = first;
                left[i] = Page.count(a, Pages.offset(places[i])) - first;
                most |= left[i];
            }
            for (; most > 0; most >>= 1) {
                for (int i = 0; i < places.length; i++) {
                    int half = left[i] + 1 >>> 1;
                    long head = Page.headAt(arrays[i], heads[i], width, from[i] + half - 1) ^ Long.MIN_VALUE;
                    from[i] += half & (int) (head - positions[i] >> 63); // A branch would be mispredicted.
                    left[i] -= half;
                }
            }
        }

        /** Goes on to the children, or loads the rows of the leaves. */
        void leave(int level) {
            int sum = 0;
            for (int i = 0; i < places.length; i++) {
                byte[] a = arrays[i];
                int page = Pages.offset(places[i]);
                found[i] |= PageSearch.step(level, from[i]);
                if (level > 0) {
                    places[i] = Page.child(a, page, from[i] - 1);
                } else {
                    sum += load(a, Page.row(a, page, from[i]));
                }
            }
            loaded += sum;
        }
    }

    /** Loads three cache lines, as far as the array has them. */
    private static int load(byte[] a, int at) {
        int last = a.length - 1;
        return a[Math.min(at, last)]
                + a[Math.min(at + CACHE_LINE_BYTES, last)]
                + a[Math.min(at + 2 * CACHE_LINE_BYTES, last)];
    }
}

package io.raftkv.kvserver.engine;

/**
 * Finds keys in the tree of keys, and remembers their leaves. So a command that asks for the size of a value, and then for the value, goes
 * through the tree once.
 *
 * <p>Most of the time of a search is spent waiting for memory. {@link #lookAhead} searches several keys together, one level after the other.
 * No load of a pass depends on another one, so the processor waits for all of them at once.
 *
 * <p>Threads: one.
 */
final class KeyFinder {
    private static final int CACHE_LINE_BYTES = 64;

    private final Pages pages;
    private final TreeReader reader;
    private final PageSearch search = new PageSearch();

    // The keys whose leaves are known. During a walk, the places are those of the present level.
    private final long[] positions = new long[View.KEYS_AHEAD];
    private final long[] places = new long[View.KEYS_AHEAD];
    private int count;

    /** The bounds of the heads in each page of the present level. */
    private final long[] bounds = new long[2 * View.KEYS_AHEAD];

    /** The index of the key that was used last. Commands ask for it again, or for the next one. */
    private int last;

    // The leaves belong to this tree, as long as no page is reserved or released.
    private long root = Pages.NONE;
    private long pageChanges;

    private long searches;

    /** The sum of the loaded bytes. Without it, the compiler would remove the loads. */
    @SuppressWarnings("UnusedVariable")
    private int loaded;

    /** @param reader stands at the key that was found */
    KeyFinder(Pages pages, TreeReader reader) {
        this.pages = pages;
        this.reader = reader;
    }

    /** Returns how many keys were searched from the root, without those of {@link #lookAhead}. */
    long searches() {
        return searches;
    }

    /** Returns whether the tree contains a key. */
    boolean find(long ofTree, Key key) {
        if (ofTree == Pages.NONE) {
            return false;
        } else if (ofTree != root || pages.changes() != pageChanges) {
            forget(ofTree);
        }
        int known = indexOf(key.position());
        if (known >= 0) {
            boolean isFound = reader.find(places[known], key);
            // Another key with the same position may have led to a neighbour of its leaf.
            if (isFound || reader.isBetweenRows()) {
                return isFound;
            }
        }
        searches++;
        boolean isFound = reader.find(root, key);
        if (known < 0) {
            remember(key.position(), reader.place());
        }
        return isFound;
    }

    private void forget(long ofTree) {
        root = ofTree;
        pageChanges = pages.changes();
        count = 0;
        last = 0;
    }

    private int indexOf(long position) {
        for (int tried = 0, i = last; tried < count; tried++, i = i + 1 == count ? 0 : i + 1) {
            if (positions[i] == position) {
                last = i;
                return i;
            }
        }
        return -1;
    }

    /** Takes the place of the key that was used last, so the list stays short. */
    private void remember(long position, long leaf) {
        positions[last] = position;
        places[last] = leaf;
        count = Math.max(count, 1);
    }

    /** See {@link View#lookAhead}. All pages must be in memory. */
    void lookAhead(long ofTree, long[] wanted, int wantedCount) {
        forget(ofTree);
        if (root == Pages.NONE) {
            return;
        }
        count = wantedCount;
        for (int i = 0; i < count; i++) {
            positions[i] = wanted[i];
            places[i] = root;
            search.begin(wanted[i]);
            search.saveBounds(bounds, i);
        }
        for (int level = Page.level(pages.array(root), Pages.offset(root)); level > 0; level--) {
            loadHeads();
            descend();
            loadPages();
        }
        loadHeads();
        loadRows();
    }

    private void loadPages() {
        int sum = 0;
        for (int i = 0; i < count; i++) {
            sum += load(pages.array(places[i]), Pages.offset(places[i]));
        }
        loaded += sum;
    }

    private void loadHeads() {
        int sum = 0;
        for (int i = 0; i < count; i++) {
            byte[] a = pages.array(places[i]);
            search.resume(positions[i], bounds, i);
            sum += load(a, search.likelyHeadsAt(a, Pages.offset(places[i])));
        }
        loaded += sum;
    }

    private void descend() {
        for (int i = 0; i < count; i++) {
            byte[] a = pages.array(places[i]);
            int page = Pages.offset(places[i]);
            search.resume(positions[i], bounds, i);
            places[i] = Page.child(a, page, search.findChild(a, page));
            search.saveBounds(bounds, i);
        }
    }

    private void loadRows() {
        int sum = 0;
        for (int i = 0; i < count; i++) {
            byte[] a = pages.array(places[i]);
            int page = Pages.offset(places[i]);
            search.resume(positions[i], bounds, i);
            sum += load(a, Page.row(a, page, search.findHead(a, page, 0)));
        }
        loaded += sum;
    }

    /** Loads three cache lines, as far as the array has them. */
    private static int load(byte[] a, int at) {
        int end = a.length - 1;
        return a[Math.min(at, end)]
                + a[Math.min(at + CACHE_LINE_BYTES, end)]
                + a[Math.min(at + 2 * CACHE_LINE_BYTES, end)];
    }
}

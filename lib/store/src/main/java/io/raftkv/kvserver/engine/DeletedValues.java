package io.raftkv.kvserver.engine;

import java.util.stream.LongStream;

/**
 * Trees that are no longer in use. Their pages are freed in small steps.
 *
 * <p>Threads: the loop of the shard.
 */
final class DeletedValues {
    /** Marks a page whose leaves contain keys, so that their values have to be freed too. Places are never negative. */
    private static final long OF_KEYS = Long.MIN_VALUE;
    /** Marks a leaf without keys. It contains nothing to be freed, so it is not read. No place has this bit either. */
    private static final long LEAF = 1L << 62;

    private static final int UNDONE_AT_ONCE = 1_000;

    private final Pages pages;
    private PlaceList places = new PlaceList();

    DeletedValues(Pages pages) {
        this.pages = pages;
    }

    /** Adds a tree that contains no other trees. */
    void add(long root) {
        if (root != Pages.NONE) {
            places.add(root);
        }
    }

    /** Adds a tree of keys with all values. */
    void addKeys(long root) {
        if (root != Pages.NONE) {
            places.add(root | OF_KEYS);
        }
    }

    /** Returns all trees, as {@link #restore} takes them. */
    long[] toArray() {
        LongStream.Builder all = LongStream.builder();
        places.forEach(all);
        return all.build().toArray();
    }

    void restore(long[] trees) {
        for (long tree : trees) {
            places.add(tree);
        }
    }

    /** Returns the number of trees. A large one falls into several while it is freed. */
    long size() {
        return places.size();
    }

    boolean isEmpty() {
        return places.isEmpty();
    }

    /** Removes all trees, until {@link #takeBack}. */
    PlaceList setAside() {
        PlaceList aside = places;
        places = new PlaceList();
        return aside;
    }

    void takeBack(PlaceList aside) {
        places.forEach(aside::add);
        places = aside;
    }

    /** Frees all pages that are newer than the savepoint, and forgets the others. An old page refers only to old pages. */
    void freeUnheld() {
        while (!places.isEmpty()) {
            tidy(UNDONE_AT_ONCE, true);
            pages.settle();
        }
    }

    /** Frees pages. Returns the steps that are left. */
    int tidy(int maxSteps) {
        return tidy(maxSteps, false);
    }

    private int tidy(int maxSteps, boolean skipsHeld) {
        int steps = maxSteps;
        while (steps > 0 && !places.isEmpty()) {
            long next = places.remove();
            if (skipsHeld && pages.isHeld(next & ~(OF_KEYS | LEAF))) {
                continue;
            } else if ((next & ~OF_KEYS) >= LEAF) {
                pages.release(next & ~LEAF);
                steps--;
                continue;
            }
            long place = next & ~OF_KEYS;
            byte[] a = pages.array(place);
            int page = Pages.offset(place);
            int count = Page.count(a, page);
            if (Page.level(a, page) > 0) {
                long mark = next < 0 ? OF_KEYS : Page.level(a, page) == 1 ? LEAF : 0;
                for (int i = 0; i < count; i++) {
                    places.add(Page.child(a, page, i) | mark);
                }
                steps -= count;
            } else if (next < 0) {
                for (int i = 0; i < count; i++) {
                    addValue(a, Page.valueAt(a, Page.row(a, page, i)));
                }
                steps -= count;
            }
            pages.release(place);
            steps--;
        }
        return steps;
    }

    /** Adds the tree of a {@link StoredValue}, if it has one. A string of one piece is a leaf, which a shard on disk then need not read. */
    void addValue(byte[] a, int at) {
        long head = StoredValue.number(a, at);
        long root = StoredValue.hasTree(head) ? StoredValue.number(a, at + StoredValue.HEAD_BYTES) : Pages.NONE;
        if (root != Pages.NONE) {
            boolean isLeaf = StoredValue.type(head) == Type.STRING
                    && StoredValue.number(a, at + StoredValue.HEAD_BYTES + Long.BYTES) <= LongStrings.PIECE_BYTES;
            places.add(isLeaf ? root | LEAF : root);
        }
    }
}

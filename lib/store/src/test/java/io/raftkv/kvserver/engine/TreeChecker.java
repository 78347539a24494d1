package io.raftkv.kvserver.engine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;

/** Checks the invariants of a tree: order, counts, levels, and the length of pages. */
final class TreeChecker {
    private final Pages pages;
    /** Whether rows have keys. */
    private final boolean ordered;

    private int pageCount;
    private long heapBytes;

    TreeChecker(Pages pages, boolean ordered) {
        this.pages = pages;
        this.ordered = ordered;
    }

    int pageCount() {
        return pageCount;
    }

    /** Returns the bytes of all pages that were checked. */
    long pageBytes() {
        return heapBytes;
    }

    /** Returns the number of rows. */
    long check(long root) {
        return root == Pages.NONE ? 0 : check(root, -1, null, null);
    }

    private long check(long place, int level, byte[] low, byte[] high) {
        byte[] a = pages.array(place);
        int page = Pages.offset(place);
        int count = Page.count(a, page);
        int length = Page.length(a, page);
        pageCount++;
        heapBytes += length;
        assertThat(count).as("rows of a page").isPositive();
        if (level >= 0) {
            assertThat(Page.level(a, page)).as("level").isEqualTo(level);
        }
        assertThat(Page.format(a, page))
                .isEqualTo(Page.format(
                        (ordered ? Page.KEYED : 0) | (Page.level(a, page) > 0 ? Page.INNER : 0),
                        Page.rowBytes(a, page)));
        boolean inner = Page.level(a, page) > 0;
        assertThat(length <= TreeEditor.maxBytes(inner) || count <= (inner ? TreeEditor.MIN_CHILDREN : 1))
                .as("length %d of a page with %d rows", length, count)
                .isTrue();
        if (level < 0 && inner) {
            assertThat(count).as("children of the root").isGreaterThan(1);
        }
        for (int i = inner ? 1 : 0; ordered && i < count; i++) {
            byte[] key = Page.key(a, page, i);
            if (low != null) {
                assertThat(Arrays.compareUnsigned(low, key)).isLessThanOrEqualTo(0);
            }
            if (high != null) {
                assertThat(Arrays.compareUnsigned(key, high)).isLessThan(0);
            }
            if (i > (inner ? 1 : 0)) {
                assertThat(Arrays.compareUnsigned(Page.key(a, page, i - 1), key))
                        .isLessThan(0);
            }
        }
        if (!inner) {
            return count;
        }
        long total = 0;
        for (int i = 0; i < count; i++) {
            long below = check(
                    Page.child(a, page, i),
                    Page.level(a, page) - 1,
                    i == 0 ? low : Page.key(a, page, i),
                    i == count - 1 ? high : Page.key(a, page, i + 1));
            assertThat(Page.childCount(a, page, i)).as("rows below a page").isEqualTo(below);
            total += below;
        }
        return total;
    }
}

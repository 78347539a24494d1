package io.raftkv.kvserver.engine;

/**
 * Searches a key in the pages on the way from the root to a leaf.
 *
 * <p>Most keys begin with a hash. So their heads are distributed evenly between the heads around a page, and the search can estimate where
 * the key is. It then reads few cache lines of a page. If the estimate is wrong, the search compares more heads.
 */
final class PageSearch {
    /** Pages with fewer rows are searched without an estimate. */
    private static final int MIN_ESTIMATED = 24;
    /** The distance from the estimate in which most keys are. */
    private static final int MAX_DISTANCE = 8;

    /** A path has so many bits for each of the lowest levels. */
    private static final int STEP_BITS = Character.SIZE;

    private static final byte[] NO_KEY = {};

    /** Contains the key without its head, from {@link #restAt} on. */
    private byte[] rest = NO_KEY;

    private int restAt;
    /** The length of the key with its head. */
    private int length;

    private long head;
    /** All heads in the next page are between these two. */
    private long low;

    private long high;

    /** See {@link KeyPaths}: the path that is tried first, and the one that was taken. */
    private long guess;

    private long path;

    /** Begins at the root of a tree of rows. Tries the last path first: commands often use a row again, or its neighbour. */
    void begin(byte[] key, int newLength) {
        rest = key;
        restAt = Page.KEY_HEAD_BYTES;
        length = newLength;
        head = Page.head(key, newLength);
        low = Long.MIN_VALUE;
        high = Long.MAX_VALUE;
        guess = path;
        path = 0;
    }

    /** Begins at the root of a tree of keys, where the position is the head. */
    void begin(Key key, long likelyPath) {
        guess = likelyPath;
        path = 0;
        rest = key.bytes();
        restAt = 0;
        length = Page.KEY_HEAD_BYTES + rest.length;
        head = key.position() ^ Long.MIN_VALUE;
        low = Long.MIN_VALUE;
        high = Position.END ^ Long.MIN_VALUE;
    }

    /** Returns the path from the root until here. */
    long path() {
        return path;
    }

    /** Returns the part of a path for one page, in which {@code index} is the first row whose head is not below that of the key. */
    static long step(int level, int index) {
        return level < Long.SIZE / STEP_BITS ? (long) index << STEP_BITS * level : 0;
    }

    /** Returns the index of the child that may contain the key. */
    int findChild(byte[] a, int page) {
        int count = Page.count(a, page);
        int heads = Page.fixed(a, page);
        int i = find(a, page, heads, Page.INNER_FIXED_BYTES, 1, count);
        int child = i >= 0 ? i : -2 - i;
        if (child > 0) {
            low = Page.headAt(a, heads, Page.INNER_FIXED_BYTES, child);
        }
        if (child + 1 < count) {
            high = Page.headAt(a, heads, Page.INNER_FIXED_BYTES, child + 1);
        }
        return child;
    }

    /** Returns the index of the key in a leaf, or {@code -1 - index} of the row before which the key belongs. */
    int find(byte[] a, int page) {
        return find(a, page, Page.fixed(a, page), Page.KEY_HEAD_BYTES, 0, Page.count(a, page));
    }

    /** Searches the rows {@code [first, count)}, whose heads begin at {@code heads} and are {@code width} bytes apart. */
    private int find(byte[] a, int page, int heads, int width, int first, int count) {
        int level = Page.level(a, page);
        int from = (char) (guess >>> STEP_BITS * level);
        boolean isRight = from >= first
                && from <= count
                && (from == first || Page.headAt(a, heads, width, from - 1) < head)
                && (from == count || Page.headAt(a, heads, width, from) >= head);
        if (!isRight) {
            from = findHead(a, heads, width, first, count);
        }
        path |= step(level, from);
        return from == count || Page.headAt(a, heads, width, from) != head
                ? -1 - from
                : findRest(a, page, heads, width, from, count);
    }

    /** Returns the index of the first row from {@code first} on whose head is not below that of the key. */
    private int findHead(byte[] a, int heads, int width, int first, int count) {
        int from = first;
        int to = count;
        if (count > MIN_ESTIMATED) {
            int estimate = estimate(count);
            int near = Math.max(first, estimate - MAX_DISTANCE);
            int far = Math.min(count, estimate + MAX_DISTANCE);
            if (near > first && Page.headAt(a, heads, width, near - 1) >= head) {
                to = near - 1;
            } else if (far < count && Page.headAt(a, heads, width, far) < head) {
                from = far + 1;
            } else {
                from = near;
                to = far;
            }
        }
        // The processor can execute this loop without predicting the result of each comparison.
        for (int left = to - from; left > 0; ) {
            int half = left + 1 >>> 1;
            from += Page.headAt(a, heads, width, from + half - 1) < head ? half : 0;
            left -= half;
        }
        return from;
    }

    /** Searches the rows from {@code from} on that have the same head. */
    private int findRest(byte[] a, int page, int heads, int width, int from, int count) {
        int low = from;
        int high = count - 1;
        while (low <= high) {
            int middle = low == from ? from : (low + high) >>> 1;
            int order = Page.headAt(a, heads, width, middle) == head ? compareRest(a, Page.row(a, page, middle)) : 1;
            if (order < 0) {
                low = middle + 1;
            } else if (order > 0) {
                high = middle - 1;
            } else {
                return middle;
            }
        }
        return -1 - low;
    }

    private int compareRest(byte[] a, int row) {
        int presentLength = Page.keyLength(a, row);
        if (Math.min(presentLength, length) <= Page.KEY_HEAD_BYTES) {
            return presentLength - length;
        }
        int at = Page.keyRestAt(a, row);
        int end = at + presentLength - Page.KEY_HEAD_BYTES;
        int i = restAt;
        int restEnd = restAt + length - Page.KEY_HEAD_BYTES;
        for (; at + Long.BYTES <= end && i + Long.BYTES <= restEnd; at += Long.BYTES, i += Long.BYTES) {
            long part = Page.bigEndian(a, at);
            long other = Page.bigEndian(rest, i);
            if (part != other) {
                return Long.compareUnsigned(part, other);
            }
        }
        for (; at < end && i < restEnd; at++, i++) {
            if (a[at] != rest[i]) {
                return Byte.compareUnsigned(a[at], rest[i]);
            }
        }
        return presentLength - length;
    }

    private int estimate(int count) {
        double part = (double) ((head >> 1) - (low >> 1)) / ((high >> 1) - (low >> 1));
        return (int) (part * count);
    }
}

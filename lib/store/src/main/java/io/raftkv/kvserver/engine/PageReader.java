package io.raftkv.kvserver.engine;

import java.util.Arrays;

/**
 * Reads the pages of a frozen state that are in a {@link PageStore}. Keeps the pages that were used last.
 *
 * <p>Threads: one.
 */
final class PageReader extends Pages {
    /** Enough for the pages above the leaves that a reader passes again and again. */
    private static final int KEPT = 256;
    /** The usual memory of these pages. */
    static final int KEPT_BYTES = KEPT * 4096;

    private final PageWriter writer;
    private final long[] numbers = new long[KEPT];
    private final byte[][] pages = new byte[KEPT][];
    /** The last leaf with a large row. Only one is kept, because a row can have many megabytes. */
    private byte[] large = {};

    private long largeNumber = NONE;

    PageReader(PageWriter writer) {
        this.writer = writer;
        Arrays.fill(numbers, NONE);
    }

    @Override
    byte[] array(long place) {
        long number = Slabs.numberOf(place);
        int i = (int) number & KEPT - 1;
        if (numbers[i] == number) {
            return pages[i];
        } else if (largeNumber == number) {
            return large;
        }
        byte[] page = writer.read(number);
        if (page.length > TreeEditor.MAX_INNER_BYTES) {
            large = page;
            largeNumber = number;
        } else {
            pages[i] = page;
            numbers[i] = number;
        }
        return page;
    }

    @Override
    Pages reader() {
        return this;
    }

    @Override
    long usedBytes() {
        return large.length
                + Arrays.stream(pages)
                        .mapToLong(page -> page == null ? 0 : page.length)
                        .sum();
    }

    @Override
    long freeBytes() {
        return 0;
    }

    @Override
    long add(int length) {
        throw readOnly();
    }

    @Override
    long generationOf(long place) {
        throw readOnly();
    }

    @Override
    long endGeneration() {
        throw readOnly();
    }

    @Override
    void free(long place) {
        throw readOnly();
    }

    private static IllegalStateException readOnly() {
        return new IllegalStateException("a frozen state cannot be changed");
    }
}

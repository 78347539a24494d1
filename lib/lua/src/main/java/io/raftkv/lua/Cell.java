package io.raftkv.lua;

import org.jspecify.annotations.Nullable;

/**
 * The value of a local variable that an inner function uses too.
 *
 * <p>Threads: one at a time.
 */
final class Cell extends Counted {
    static final int BYTES = 16;
    private static final int HEAP_BYTES = 24;

    @Nullable
    Object value;

    Cell(@Nullable Object value) {
        this.value = value;
    }

    @Override
    void addTo(Census census) {
        census.addBytes(HEAP_BYTES);
        census.add(value);
    }
}

package io.raftkv.lua;

/**
 * Stands for objects that a {@link Census} cannot look into.
 *
 * <p>Threads: one at a time.
 */
final class Ballast extends Counted {
    private final long bytes;

    Ballast(long bytes) {
        this.bytes = bytes;
    }

    @Override
    void addTo(Census census) {
        census.addBytes(bytes);
    }
}

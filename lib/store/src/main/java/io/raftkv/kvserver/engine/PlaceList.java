package io.raftkv.kvserver.engine;

import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** A stack of places that grows in small steps, because a copy of millions of places would take too long. */
final class PlaceList {
    private static final int FIRST_PLACES = 16;
    private static final int MAX_PART_PLACES = 1_024;

    private @Nullable Part last;
    private long size;

    private static final class Part {
        final long[] places;
        int used;
        final @Nullable Part previous;

        Part(@Nullable Part previous) {
            this.previous = previous;
            places = new long[previous == null ? FIRST_PLACES : Math.min(2 * previous.places.length, MAX_PART_PLACES)];
        }
    }

    boolean isEmpty() {
        return size == 0;
    }

    long size() {
        return size;
    }

    void add(long place) {
        Part part = last;
        if (part == null || part.used == part.places.length) {
            part = new Part(part);
            last = part;
        }
        part.places[part.used++] = place;
        size++;
    }

    void forEach(LongConsumer visitor) {
        for (Part part = last; part != null; part = part.previous) {
            for (int i = 0; i < part.used; i++) {
                visitor.accept(part.places[i]);
            }
        }
    }

    /** Removes the place that was added last, and returns it. */
    long remove() {
        Part part = last;
        if (part == null) {
            throw new IllegalStateException("there is no place");
        }
        long place = part.places[--part.used];
        if (part.used == 0) {
            last = part.previous;
        }
        size--;
        return place;
    }
}

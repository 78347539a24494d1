package io.raftkv.kvserver.engine;

import java.util.function.LongConsumer;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/** A stack of places that grows in small steps, because a copy of millions of places would take too long. */
final class PlaceList {
    private static final int FIRST_PLACES = 16;
    private static final int MAX_PART_PLACES = 1_024;

    private @Nullable Part last;
    private long size;

    /** {@link #removeSome} continues below this index of this part. */
    private @Nullable Part checked;

    private int checkedFrom;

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

    /** Checks up to {@code count} places, and removes those that match. The next call continues there. The order of the places changes. */
    void removeSome(int count, LongPredicate matches, LongConsumer removed) {
        for (long left = Math.min(count, size); left > 0; left--) {
            Part part = checked;
            while (part == null || Math.min(checkedFrom, part.used) == 0) {
                part = part == null ? last : part.previous;
                checkedFrom = MAX_PART_PLACES;
            }
            checked = part;
            checkedFrom = Math.min(checkedFrom, part.used) - 1;
            long place = part.places[checkedFrom];
            if (matches.test(place)) {
                part.places[checkedFrom] = remove();
                removed.accept(place);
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

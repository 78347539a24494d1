package io.raftkv.kvserver.engine;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * The places of pages that the store still contains, but not the state: a frozen state or the previous checkpoint holds them. After a crash nothing
 * holds them, so the next start deletes them.
 *
 * <p>A backup can hold millions of these pages. So each checkpoint stores only new places: most of them in parts, which are pages of their own, and the
 * rest in the {@link StateRoot}. Places whose pages were deleted meanwhile are still listed. That does no harm, because no place is used again.
 *
 * <p>Threads: the loop of the shard.
 */
final class ReleasedPages {
    private static final int PART_PLACES = 2_000;
    /** Marks the place of a part among those of released pages. Places are never negative. */
    private static final long PART = Long.MIN_VALUE;

    /** The places of the parts. */
    private final List<Long> parts = new ArrayList<>();
    /** The places that are in no part. */
    private PlaceList rest = new PlaceList();

    /**
     * A part that the next checkpoint has to store.
     *
     * <p>Threads: immutable, if nobody changes the array.
     */
    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    record Part(long place, long[] places) {
        void writeTo(PageStore store) throws IOException {
            ByteBuffer bytes = ByteBuffer.allocate(places.length * Long.BYTES);
            bytes.asLongBuffer().put(places);
            store.put(Slabs.numberOf(place), bytes.array(), bytes.capacity());
        }
    }

    /** Returns whether an element of {@link #toArray} is the place of a part. */
    static boolean isPart(long element) {
        return element < 0;
    }

    static long placeOfPart(long element) {
        return element & ~PART;
    }

    /** Returns the places in a part that {@link Part#writeTo} has stored. */
    static long[] read(byte[] part) {
        long[] places = new long[part.length / Long.BYTES];
        ByteBuffer.wrap(part).asLongBuffer().get(places);
        return places;
    }

    void add(long place) {
        rest.add(place);
    }

    long size() {
        return (long) parts.size() * PART_PLACES + rest.size();
    }

    /** Removes everything. Returns the places of the parts, whose pages are no longer in use. */
    List<Long> clear() {
        List<Long> old = List.copyOf(parts);
        parts.clear();
        rest = new PlaceList();
        return old;
    }

    /**
     * Moves places to new parts, so that few are left.
     *
     * @param newPlaces returns a new place at each call
     */
    List<Part> split(LongSupplier newPlaces) {
        List<Part> added = new ArrayList<>();
        while (rest.size() >= PART_PLACES) {
            long[] places = new long[PART_PLACES];
            for (int i = 0; i < places.length; i++) {
                places[i] = rest.remove();
            }
            Part part = new Part(newPlaces.getAsLong(), places);
            parts.add(part.place);
            added.add(part);
        }
        return added;
    }

    /** Returns the places of all parts, with a mark, and the other places. */
    long[] toArray() {
        long[] all = new long[parts.size() + (int) rest.size()];
        int[] next = {0};
        parts.forEach(part -> all[next[0]++] = part | PART);
        rest.forEach(place -> all[next[0]++] = place);
        return all;
    }
}

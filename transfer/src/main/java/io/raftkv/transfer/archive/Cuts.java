package io.raftkv.transfer.archive;

import io.raftkv.kvserver.apply.TransactionId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Decides where the replay of each shard ends. At first, a shard ends before its first entry that is later than the wanted time. But the clocks
 * of shards differ, so that may include a step without its cause in another shard:
 *
 * <pre>
 * all locks of a transaction  &lt;  its commit at the home  &lt;  its completion in each other shard
 * DETACH in the source        &lt;  ATTACH in the target    &lt;  DROP in the source
 * </pre>
 *
 * Then the shard ends before that step. Only entries that have really followed a later time are lost so. They all lie in the window of
 * {@link Catalog.Plan}, and so do the causes that are missing. A cause that the window lacks lies before it.
 *
 * <p>Threads: one.
 */
final class Cuts {
    /** A step that has taken effect. */
    sealed interface Step {}

    record Lock(TransactionId id, int shard) implements Step {}

    record Commit(TransactionId id) implements Step {}

    /** A migration and the first slot name a batch. */
    record Detach(long migration, int slot) implements Step {}

    record Attach(long migration, int slot) implements Step {}

    private record Place(int shard, long index) {}

    private record Need(Place place, Step cause) {}

    /** The index of the last entry, by shard. */
    private final long[] ends;

    private final Map<Step, Place> places = new HashMap<>();
    private final List<Need> needs = new ArrayList<>();

    Cuts(int shards) {
        ends = new long[shards];
    }

    /** Extends the replay of a shard up to an entry. */
    void include(int shard, long index) {
        ends[shard] = index;
    }

    /** Notes a step. Of several attempts to lock, the last one counts. */
    void happened(Step step, int shard, long index) {
        places.put(step, new Place(shard, index));
    }

    /** Notes that an entry must not be replayed without a step of another shard. */
    void needs(Step cause, int shard, long index) {
        if (index <= ends[shard]) {
            needs.add(new Need(new Place(shard, index), cause));
        }
    }

    /** Moves the ends back until each step has its causes. */
    void settle() {
        for (boolean hasMoved = true; hasMoved; ) {
            hasMoved = false;
            for (Need need : needs) {
                Place cause = places.get(need.cause);
                if (cause != null && !includes(cause) && includes(need.place)) {
                    ends[need.place.shard] = need.place.index - 1;
                    hasMoved = true;
                }
            }
        }
    }

    private boolean includes(Place place) {
        return place.index <= ends[place.shard];
    }

    /** Returns whether a step was noted, and is replayed. */
    boolean includes(Step step) {
        Place place = places.get(step);
        return place != null && includes(place);
    }

    long endOf(int shard) {
        return ends[shard];
    }
}

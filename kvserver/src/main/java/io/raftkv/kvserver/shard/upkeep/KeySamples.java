package io.raftkv.kvserver.shard.upkeep;

import io.raftkv.kvserver.command.PlainDatabases;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.Position;
import io.raftkv.kvserver.engine.View;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;

/**
 * Draws keys of the databases of one shard, for eviction.
 *
 * <p>Threads: the loop of the shard.
 */
final class KeySamples {
    /** For each wanted key, so many draws may meet a hash that has only fields with deadlines. */
    private static final int DRAWS = 4;
    /** So many draws look for a first key among such hashes. They take a few ms. */
    private static final int MAX_DRAWS = 8_000;

    private final SplittableRandom random = new SplittableRandom(0);
    /** For each database, where the next sample begins. Keys lie in the order of their hashes, so neighbours are a random sample. */
    private final long[] positions = new long[PlainDatabases.COUNT + 1];
    /** For each database, the rank among the due keys at which a key with a deadline was found last. */
    private final long[] found = new long[positions.length];

    /** Returns about {@code count} of all keys. */
    Collection<Key> ofAll(View view, int count) {
        List<Key> keys = new ArrayList<>(count);
        int database = view.database();
        long from = count >= view.size() ? 0 : positions[database];
        long before = view.count(from, Position.END);
        long next = view.scan(from, Position.END, count, keys::add);
        if (next == Position.END) {
            next = from == 0 ? 0 : view.scan(0, from, (int) Math.max(1, count - before), keys::add);
        }
        positions[database] = next;
        return keys;
    }

    /**
     * Returns at most {@code count} keys with a deadline.
     *
     * @param takesFirst whether they should be those that expire next. Otherwise they are random, because neighbours have a similar age
     */
    Collection<Key> ofExpiring(View view, int count, boolean takesFirst) {
        long due = view.dueCount();
        Set<Key> keys = new TreeSet<>();
        for (long i = 0; i < Math.min(due, count); i++) {
            take(view, takesFirst || due <= count ? i : random.nextLong(due), keys);
        }
        // Hashes whose fields have deadlines stand among these keys. If they are most, a key is likelier beside the
        // last one found.
        boolean areRare = due > count && keys.size() < count / DRAWS;
        for (int i = 0; areRare && keys.size() < count && i < (keys.isEmpty() ? MAX_DRAWS : DRAWS * count); i++) {
            long near = found[view.database()] + random.nextLong(-count, takesFirst ? count / 2 : count);
            take(view, i % 2 == 0 ? Math.max(0, Math.min(due - 1, near)) : random.nextLong(due), keys);
        }
        return keys;
    }

    private void take(View view, long rank, Set<Key> keys) {
        Key key = view.dueKeyAt(rank);
        if (view.deadlineMs(key) != View.NO_DEADLINE && keys.add(key)) {
            found[view.database()] = rank;
        }
    }
}

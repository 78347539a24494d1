package io.raftkv.kvserver.shard.upkeep;

import io.raftkv.config.EvictionPolicy;
import io.raftkv.kvserver.apply.Evictions;
import io.raftkv.kvserver.command.PlainDatabases;
import io.raftkv.kvserver.engine.Engine;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.KeyUsage;
import io.raftkv.kvserver.engine.Position;
import io.raftkv.kvserver.engine.View;
import io.raftkv.kvserver.resources.CacheBudget;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * Chooses the keys to evict: it looks at some keys of a database, and takes the worst of them by the policy.
 *
 * <p>Threads: the loop of the shard.
 */
final class Victims {
    /** For each evicted key, so many are looked at. With fewer, the hit rate falls below that of Redis. */
    private static final int SAMPLES = 8;

    private static final int MIN_SAMPLES = 64;
    /** Of one entry. They take a few ms. */
    private static final int MAX_KEYS = 500;

    private static final int MAX_KEY_BYTES = 1 << 20;

    private final SplittableRandom random = new SplittableRandom(0);
    /** For each database, where the next sample begins. Keys lie in the order of their hashes, so neighbours are a random sample. */
    private final long[] positions = new long[PlainDatabases.COUNT + 1];

    private record Candidate(Key key, long worth) {}

    /** Returns the number of keys that a policy allows to evict. Threads: any. */
    static long count(Engine engine, int database, EvictionPolicy policy) {
        return policy == EvictionPolicy.NOEVICTION
                ? 0
                : policy.isVolatile() ? engine.expiringKeys(database) : engine.size(database);
    }

    /** Returns a random database, each by its number of candidates; -1 if there are none. */
    int database(Engine engine, CacheBudget budget) {
        long[] counts = new long[positions.length];
        Arrays.setAll(counts, database -> count(engine, database, budget.policyOf(database)));
        long total = Arrays.stream(counts).sum();
        long rank = total == 0 ? 0 : random.nextLong(total);
        for (int database = 0; database < counts.length; database++) {
            rank -= counts[database];
            if (rank < 0) {
                return database;
            }
        }
        return -1;
    }

    /**
     * Returns keys with about so many logical bytes, or as many as one entry takes.
     *
     * @param expected about the number of these keys
     */
    List<Evictions.Victim> choose(View view, EvictionPolicy policy, KeyUsage usage, long bytes, long expected) {
        int samples = (int) Math.max(MIN_SAMPLES, SAMPLES * Math.min(expected, MAX_KEYS));
        List<Candidate> candidates = new ArrayList<>(samples);
        Consumer<Key> sample = key -> candidates.add(new Candidate(key, worthOf(key, view, policy, usage)));
        if (policy.isVolatile()) {
            sampleExpiring(view, policy == EvictionPolicy.VOLATILE_TTL, samples, sample);
        } else {
            sampleAll(view, samples, sample);
        }
        candidates.sort(Comparator.comparingLong(Candidate::worth));

        List<Evictions.Victim> victims = new ArrayList<>();
        int most = Math.max(1, candidates.size() / SAMPLES);
        long left = bytes;
        long keyBytes = 0;
        for (int i = 0; i < Math.min(most, candidates.size()) && left > 0 && keyBytes < MAX_KEY_BYTES; i++) {
            Key key = candidates.get(i).key;
            victims.add(new Evictions.Victim(key, view.version(key)));
            left -= view.bytes(key);
            keyBytes += key.bytes().length;
        }
        return victims;
    }

    private void sampleAll(View view, int samples, Consumer<Key> sample) {
        int database = view.database();
        long from = samples >= view.size() ? 0 : positions[database];
        long before = view.count(from, Position.END);
        long next = view.scan(from, Position.END, samples, sample);
        if (next == Position.END) {
            next = from == 0 ? 0 : view.scan(0, from, (int) Math.max(1, samples - before), sample);
        }
        positions[database] = next;
    }

    /** Neighbours in the order of the deadlines have a similar age, so only {@code VOLATILE_TTL} can use them. */
    private void sampleExpiring(View view, boolean takesFirst, int samples, Consumer<Key> sample) {
        long due = view.dueCount();
        Set<Key> seen = new TreeSet<>();
        // Hashes whose fields have deadlines stand among these keys. If they are many,
        // random keys are the better guess.
        for (long i = 0; i < Math.min(due, samples) || seen.isEmpty() && i < Math.min(due, MAX_KEYS) * SAMPLES; i++) {
            Key key = view.dueKeyAt(
                    i < Math.min(due, samples) && (takesFirst || due <= samples) ? i : random.nextLong(due));
            if (view.deadlineMs(key) != View.NO_DEADLINE && seen.add(key)) {
                sample.accept(key);
            }
        }
    }

    /** The key with the lowest result is evicted first. */
    private long worthOf(Key key, View view, EvictionPolicy policy, KeyUsage usage) {
        return switch (policy) {
            case ALLKEYS_LRU, VOLATILE_LRU -> usage.lastUseMs(view.database(), key);
            case ALLKEYS_LFU, VOLATILE_LFU ->
                (long) usage.frequency(view.database(), key, view.timeMs()) << 48
                        | usage.lastUseMs(view.database(), key);
            case ALLKEYS_LRM, VOLATILE_LRM -> view.version(key);
            case VOLATILE_TTL -> view.deadlineMs(key);
            case ALLKEYS_RANDOM, VOLATILE_RANDOM, NOEVICTION -> random.nextLong();
        };
    }
}

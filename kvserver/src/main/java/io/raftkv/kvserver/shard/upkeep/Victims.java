package io.raftkv.kvserver.shard.upkeep;

import io.raftkv.config.EvictionPolicy;
import io.raftkv.kvserver.apply.Evictions;
import io.raftkv.kvserver.apply.Evictions.Scale;
import io.raftkv.kvserver.command.PlainDatabases;
import io.raftkv.kvserver.engine.Engine;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.KeyUsage;
import io.raftkv.kvserver.engine.View;
import io.raftkv.kvserver.resources.CacheBudget;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the keys of a shard to evict. The <em>score</em> of a database is the worth below which the worst eighth of a sample lies. A key is
 * evicted only if it is not above the score of any database, or of any other shard.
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
    /** After this time a database is sampled again, however good its keys were. It may have got worse ones. */
    private static final long SCORE_MS = 500;

    /** The size of the keys with a deadline is sampled in this interval. */
    private static final long MEASURE_MS = 1_000;

    private static final int DATABASES = PlainDatabases.COUNT + 1;

    private final CacheBudget budget;
    private final SplittableRandom random = new SplittableRandom(0);
    private final KeySamples samples = new KeySamples();
    private final ChangeTimes changes = new ChangeTimes();
    private final @Nullable Scored[] scores = new Scored[DATABASES];
    /** For each database, the mean logical bytes of a key with a deadline; 0 if that is not known. */
    private final AtomicLongArray expiringBytes = new AtomicLongArray(DATABASES);

    private long measuredMs;

    private record Candidate(Key key, long worth) {}

    /** The score of a database. It says nothing once the policy is another one. */
    private record Scored(EvictionPolicy policy, long worth, long timeMs) {}

    /**
     * @param victims empty if other shards have worse keys
     * @param worth the lowest score of the databases with this scale
     */
    record Choice(int database, List<Evictions.Victim> victims, Scale scale, long worth) {}

    Victims(CacheBudget budget) {
        this.budget = budget;
    }

    /** Returns the number of keys that the policy of a database allows to evict. Threads: any. */
    long count(Engine engine, int database) {
        EvictionPolicy policy = budget.policyOf(database);
        return policy == EvictionPolicy.NOEVICTION
                ? 0
                : policy.isVolatile() ? engine.expiringKeys(database) : engine.size(database);
    }

    /** Returns the logical bytes of the keys that may be evicted. With a volatile policy, that is an estimate. Threads: any. */
    long bytes(Engine engine) {
        long bytes = 0;
        for (int database = 0; database < DATABASES; database++) {
            long count = count(engine, database);
            if (count > 0) {
                long all = engine.bytes(database);
                bytes += count >= engine.size(database)
                        ? all
                        : Math.min(all, count * Math.max(1, expiringBytes.get(database)));
            }
        }
        return bytes;
    }

    /** Returns the databases with keys that may be evicted. Threads: any. */
    IntStream databases(Engine engine, Scale scale) {
        return IntStream.range(0, DATABASES)
                .filter(database -> Scale.of(budget.policyOf(database)) == scale && count(engine, database) > 0);
    }

    /** Notes how far the log is, and how large the keys with a deadline are. */
    void note(Engine engine, long index, long nowMs) {
        changes.note(index, nowMs);
        boolean isDue = Math.abs(nowMs - measuredMs) >= MEASURE_MS;
        measuredMs = isDue ? nowMs : measuredMs;
        for (int database = 0; database < DATABASES; database++) {
            long count = count(engine, database);
            if (count == 0 || count == engine.size(database)) {
                expiringBytes.set(database, 0);
            } else if (isDue || expiringBytes.get(database) == 0) {
                View view = engine.readAll(database, nowMs);
                double mean = samples.ofExpiring(view, MIN_SAMPLES, false).stream()
                        .mapToLong(view::bytes)
                        .average()
                        .orElse(1);
                expiringBytes.set(database, Math.round(mean));
            }
        }
    }

    /**
     * Returns keys with about so many logical bytes, or as many as one entry takes; null if no key may be evicted.
     *
     * @param bar returns the lowest score of the other shards
     */
    @Nullable
    Choice choose(Engine engine, KeyUsage usage, long nowMs, long bytes, ToLongFunction<Scale> bar) {
        int drawn = draw(engine);
        if (drawn < 0) {
            return null;
        }
        // Policies with different scales give way by their numbers of keys.
        Scale scale = Scale.of(budget.policyOf(drawn));
        int[] rivals = scale == Scale.NONE
                ? new int[] {drawn}
                : databases(engine, scale).toArray();
        long candidates = IntStream.of(rivals)
                .mapToLong(database -> count(engine, database))
                .sum();
        long expected = 1 + (long) Math.min(candidates, (double) bytes * candidates / Math.max(1, bytes(engine)));
        int count = (int) Math.max(MIN_SAMPLES, SAMPLES * Math.min(expected, MAX_KEYS));

        Map<Integer, List<Candidate>> sampled = new HashMap<>();
        while (true) {
            int database = lowest(rivals, drawn, nowMs);
            View view = engine.readAll(database, nowMs);
            List<Candidate> worst = sampled.get(database);
            if (worst != null) {
                return new Choice(database, take(view, worst, bytes, bar.applyAsLong(scale)), scale, best(worst));
            }
            worst = worstOf(view, usage, count);
            sampled.put(database, worst);
            scores[database] = new Scored(budget.policyOf(database), best(worst), nowMs);
        }
    }

    private static long best(List<Candidate> worst) {
        return worst.isEmpty() ? Long.MAX_VALUE : worst.get(worst.size() - 1).worth;
    }

    /** Returns a random database, each by its number of candidates; -1 if there are none. */
    private int draw(Engine engine) {
        long[] counts = new long[DATABASES];
        Arrays.setAll(counts, database -> count(engine, database));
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

    /** Returns the database with the lowest score. Among equal scores {@code drawn} wins, so that size decides. */
    private int lowest(int[] rivals, int drawn, long nowMs) {
        int lowest = drawn;
        for (int database : rivals) {
            lowest = scoreOf(database, nowMs) < scoreOf(lowest, nowMs) ? database : lowest;
        }
        return lowest;
    }

    private long scoreOf(int database, long nowMs) {
        Scored score = scores[database];
        return score != null && score.policy == budget.policyOf(database) && Math.abs(nowMs - score.timeMs) < SCORE_MS
                ? score.worth
                : Long.MIN_VALUE;
    }

    /** Returns the worst eighth of a sample, from the worst key on. */
    private List<Candidate> worstOf(View view, KeyUsage usage, int count) {
        EvictionPolicy policy = budget.policyOf(view.database());
        Collection<Key> keys = policy.isVolatile()
                ? samples.ofExpiring(view, count, policy == EvictionPolicy.VOLATILE_TTL)
                : samples.ofAll(view, count);
        return keys.stream()
                .map(key -> new Candidate(key, worthOf(key, view, policy, usage)))
                .sorted(Comparator.comparingLong(Candidate::worth))
                .limit(Math.max(1, keys.size() / SAMPLES))
                .toList();
    }

    private static List<Evictions.Victim> take(View view, List<Candidate> worst, long bytes, long bar) {
        List<Evictions.Victim> victims = new ArrayList<>();
        long left = bytes;
        long keyBytes = 0;
        for (Candidate candidate : worst) {
            if (candidate.worth > bar || left <= 0 || keyBytes >= MAX_KEY_BYTES) {
                break;
            }
            victims.add(new Evictions.Victim(candidate.key, view.version(candidate.key)));
            left -= view.bytes(candidate.key);
            keyBytes += candidate.key.bytes().length;
        }
        return victims;
    }

    /** The key with the lowest result is evicted first. Results on one {@link Scale} are comparable between shards. */
    private long worthOf(Key key, View view, EvictionPolicy policy, KeyUsage usage) {
        return switch (policy) {
            case ALLKEYS_LRU, VOLATILE_LRU -> usage.lastUseMs(view.database(), key);
            case ALLKEYS_LFU, VOLATILE_LFU ->
                (long) usage.frequency(view.database(), key, view.timeMs()) << 48
                        | usage.lastUseMs(view.database(), key);
            case ALLKEYS_LRM, VOLATILE_LRM -> changes.timeMs(view.version(key));
            case VOLATILE_TTL -> view.deadlineMs(key);
            case ALLKEYS_RANDOM, VOLATILE_RANDOM, NOEVICTION -> random.nextLong();
        };
    }
}

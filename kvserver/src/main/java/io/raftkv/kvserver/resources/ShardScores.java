package io.raftkv.kvserver.resources;

import io.raftkv.kvserver.apply.Evictions.Scale;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * What the leaders of the shards on one server have last said about their worst keys. A shard without a score may have the worst keys of all.
 * An old time of last use still counts, because keys only get later ones. An old frequency or deadline does not: a new key may have a lower one.
 *
 * <p>A shard that others await in vain is slow, has no leader, or cannot evict. To pass it over costs better keys, so that is done late, unless
 * a write waits. It counts again with its next score.
 *
 * <p>Threads: any.
 */
final class ShardScores {
    /** For so long a shard is awaited. */
    static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(5);
    /** The same, for a leader whose writes wait for room. */
    static final long PATIENCE_OF_WRITES_NANOS = TimeUnit.SECONDS.toNanos(1);
    /** Leaders that wait try more often. In a longer gap nobody has waited, or the machine has stood still. */
    static final long LONGEST_STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
    /** A frequency or deadline counts in the shortages that begin within this time. */
    static final long FRESH_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Map<CacheShare, Map<Scale, Said>> scores = new HashMap<>();

    private static final class Said {
        final long worth;
        final long nanos;
        /** For how long leaders have waited for the next score, and when one last did. */
        long awaitedNanos;

        long lastWaitNanos;

        Said(long worth, long nanos) {
            this.worth = worth;
            this.nanos = nanos;
            this.lastWaitNanos = nanos;
        }

        long worthIn(Shortage shortage, Scale scale) {
            if (awaitedNanos > (shortage.holdsWrites() ? PATIENCE_OF_WRITES_NANOS : PATIENCE_NANOS)) {
                return Long.MAX_VALUE;
            }
            return scale == Scale.AGE || shortage.sinceNanos() - nanos <= FRESH_NANOS ? worth : Long.MIN_VALUE;
        }
    }

    /** The shard with the worst keys. */
    record Lowest(CacheShare share, long worth) {}

    synchronized void add(CacheShare share) {
        scores.put(share, new EnumMap<>(Scale.class));
    }

    synchronized void remove(CacheShare share) {
        scores.remove(share);
    }

    synchronized void put(CacheShare share, Scale scale, long worth, long nowNanos) {
        Map<Scale, Said> ofShare = scores.get(share);
        if (ofShare != null) {
            ofShare.put(scale, new Said(worth, nowNanos));
        }
    }

    /** Notes that a leader waits for all shards whose keys are worth less than its own. */
    synchronized void await(Shortage shortage, Scale scale, long worth, long nowNanos) {
        scores.forEach((share, ofShare) -> {
            Said said = ofShare.computeIfAbsent(scale, none -> new Said(Long.MIN_VALUE, nowNanos));
            if (said.worthIn(shortage, scale) < worth && competes(share, shortage, scale)) {
                said.awaitedNanos += Math.max(0, Math.min(nowNanos - said.lastWaitNanos, LONGEST_STEP_NANOS));
                said.lastWaitNanos = nowNanos;
            }
        });
    }

    /** Returns null if no other shard competes on this scale. */
    synchronized @Nullable Lowest lowest(Shortage shortage, Scale scale) {
        Lowest lowest = null;
        for (Map.Entry<CacheShare, Map<Scale, Said>> entry : scores.entrySet()) {
            Said said = entry.getValue().get(scale);
            long worth = said == null ? Long.MIN_VALUE : said.worthIn(shortage, scale);
            if (worth < (lowest == null ? Long.MAX_VALUE : lowest.worth) && competes(entry.getKey(), shortage, scale)) {
                lowest = new Lowest(entry.getKey(), worth);
            }
        }
        return lowest;
    }

    private static boolean competes(CacheShare share, Shortage shortage, Scale scale) {
        return !share.equals(shortage.share()) && share.hasCandidates(scale);
    }
}
